#include "tools/operations/data/import_line.hpp"

#include <algorithm>
#include <format>
#include <new>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "base/base64.hpp"
#include "base/nesting.hpp"
#include "base/plain_text.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::subtrees {

namespace {

using json = nlohmann::json;  // ordered_json takes quadratic time for an object with many keys

/// Each missing parent is planned with its whole path, so the work grows with the square of the depth.
constexpr std::ptrdiff_t max_path_levels = 10'000;
/// The highest value of `max-request-size`.
constexpr std::size_t max_data_mib = 60;

void require_within_limits(const zkclient::znode_line& znode) {
  if (const auto levels = std::ranges::count(znode.path, '/'); levels > max_path_levels)
    throw std::runtime_error("the path has " + std::to_string(levels) + " levels, and the limit is " +
                             std::to_string(max_path_levels));
  if (znode.data && znode.data->size() > (max_data_mib << 20))
    throw std::runtime_error("the data of " + znode.path + " has " + std::to_string(znode.data->size()) +
                             " bytes, and the limit is " + std::to_string(max_data_mib) + " MiB");
}

std::string decoded_data(const std::string& text) {
  auto data = from_base64(text);
  if (!data) throw std::runtime_error("the value of \"base64\" is not valid base64");
  return std::move(*data);
}

std::int32_t permissions_of(const std::string& text) {
  std::int32_t out = 0;
  for (const char letter : text) {
    const auto bit = zk::parse_permission(letter);
    if (!bit) throw std::runtime_error("perms has '" + std::string(1, letter) + "'; the valid letters are cdrwa");
    out |= *bit;
  }
  return out;
}

session_id expiry_of(const json& line) {
  if (line.contains("container") && !line.at("container").is_boolean())
    throw std::runtime_error("container must be true or false, without quotes");
  const bool is_container = line.value("container", false);
  if (!line.contains("ttl")) return is_container ? container_owner : 0;
  if (is_container) throw std::runtime_error("a container has no ttl: leave one of them out");
  const auto& ttl = line.at("ttl");
  const auto ms = ttl.is_number_integer() ? ttl.get<std::int64_t>() : 0;
  if (ms < 1 || ms > max_ttl_ms)
    throw std::runtime_error("ttl must be milliseconds, from 1 to " + std::to_string(max_ttl_ms));
  return ttl_owner(ms);
}

std::int32_t sequence_of(const json& line) {
  if (!line.contains("sequence")) return 0;
  const auto& sequence = line.at("sequence");
  const auto number = sequence.is_number_integer() ? sequence.get<std::int64_t>() : -1;
  if (number < 0 || number > INT32_MAX)
    throw std::runtime_error("sequence must be a whole number from 0 to " + std::to_string(INT32_MAX));
  return static_cast<std::int32_t>(number);
}

using key_list = std::initializer_list<std::string_view>;

/// A misspelled "acl" would leave the znode without its protection.
void check_keys(const json& object, key_list used, key_list ignored) {
  for (const auto& item : object.items())
    if (!std::ranges::contains(used, item.key()) && !std::ranges::contains(ignored, item.key()))
      throw std::runtime_error(
          std::format(R"(the key "{}" is unknown; the keys are {})", printable(item.key()), joined(used, ", ")));
}

std::string text_at(const json& object, const char* key) {
  if (!object.contains(key)) throw std::runtime_error(std::format(R"(the key "{}" is missing)", key));
  if (!object.at(key).is_string())
    throw std::runtime_error(std::format(R"(the value of "{}" must be text in double quotes)", key));
  return object.at(key).get<std::string>();
}

std::optional<std::string> data_of_line(const json& line) {
  if (line.contains("base64") && line.contains("data"))
    throw std::runtime_error(R"(has both "data" and "base64": leave one of them out)");
  if (line.contains("base64")) return decoded_data(text_at(line, "base64"));
  if (line.contains("data") && line.at("data").is_null()) return std::nullopt;
  return text_at(line, "data");
}

zk::acl_list acl_of_line(const json& line) {
  if (!line.contains("acl")) return {};
  const auto& entries = line.at("acl");
  if (!entries.is_array() || !std::ranges::all_of(entries, &json::is_object))
    throw std::runtime_error(
        R"("acl" must be a list of entries such as [{"scheme":"sasl","id":"ann","perms":"cdrwa"}], or be left out)");
  zk::acl_list acl;
  for (const auto& entry : entries) {
    check_keys(entry, {"scheme", "id", "perms"}, {});
    const auto scheme = text_at(entry, "scheme");
    // Only the server knows all schemes, because ZooKeeper may have custom ones.
    if (scheme.empty() || scheme.contains(' ') || scheme != lower_case(scheme))
      throw std::runtime_error(std::format(
          R"(the ACL scheme "{}" is unknown; write a scheme in lower case, such as world, digest, sasl, x509 or ip)",
          printable(scheme)));
    acl.push_back({permissions_of(text_at(entry, "perms")), {scheme, text_at(entry, "id")}});
  }
  return acl;
}

/// Each key is followed by one colon outside the strings.
std::size_t count_written_keys(std::string_view text) {
  std::size_t count = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') in_string = !in_string;
    if (text[at] == ':' && !in_string) ++count;
    if (text[at] == '\\') ++at;
  }
  return count;
}

std::size_t count_parsed_keys(const json& value) {
  if (!value.is_structured()) return 0;
  std::size_t count = value.is_object() ? value.size() : 0;
  for (const auto& inner : value) count += count_parsed_keys(inner);
  return count;
}

/// `byte` is the one at which the parser has stopped, from 1.
std::string json_syntax_error(std::string_view text, std::size_t byte) {
  if (!is_utf8(text)) return "has letters that are not UTF-8: save the file as UTF-8";
  if (byte > text.size()) return "ends before its znode is complete: write each znode on one line, with its closing }";
  return std::format(
      R"(is not valid JSON at column {}: write one znode on each line, as in {{"path":"/a","data":"text"}}, )"
      "with double quotes, and with commas only between its keys",
      byte);
}

json parse_object(std::string_view text) {
  if (is_nested_too_deeply(text)) throw std::runtime_error(nesting_refusal);
  if (const auto first = text.find_first_not_of(" \t"); first == std::string_view::npos || text[first] != '{')
    throw std::runtime_error(
        R"(does not begin with {: write one znode on each line, as in {"path":"/a","data":"text"}, without a list around them)");
  // The library would take a zero byte for the end of its input.
  if (const auto refusal = zero_byte_refusal(text)) throw std::runtime_error(*refusal);
  try {
    auto object = json::parse(text);
    // The library keeps the last value of a repeated key.
    if (count_parsed_keys(object) != count_written_keys(text))
      throw std::runtime_error("has the same key twice: keep one of them, and write each znode on its own line");
    return object;
  } catch (const json::parse_error& e) {
    throw std::runtime_error(json_syntax_error(text, e.byte));
  } catch (const json::out_of_range&) {
    throw std::runtime_error("has a number that is too large");
  }
}

}  // namespace

zkclient::znode_line parse_znode(std::string_view text) try {
  const auto in = parse_object(text);
  // The ignored keys are the Stat, which `troupe tree --json` prints.
  check_keys(in, {"path", "data", "base64", "acl", "container", "ttl", "sequence"},
             {"czxid", "mzxid", "pzxid", "ctime", "mtime", "version", "cversion", "aversion", "owner", "children"});
  zkclient::znode_line out;
  out.path = text_at(in, "path");
  if (!tree::valid_path(out.path)) throw std::runtime_error("'" + out.path + "' is not a valid path");
  out.data = data_of_line(in);
  out.acl = acl_of_line(in);
  out.states_acl = !out.acl.empty();
  out.acl = zkclient::without_open_acl(std::move(out.acl));
  out.expiry = expiry_of(in);
  out.sequence = sequence_of(in);
  require_within_limits(out);
  return out;
} catch (const std::bad_alloc&) {
  throw std::runtime_error("has " + std::to_string(text.size()) + " bytes, which do not fit into the free memory");
}

}  // namespace troupe::subtrees
