#include "server/config/value_types.hpp"

#include "base/base64.hpp"
#include "base/text.hpp"

namespace troupe::keys {
namespace {

constexpr std::int64_t ns_per_ms = 1'000'000;

/// A node would create a folder of that very name, and serve an empty tree beside the real data.
problem refusal_of_path(std::string_view path) {
  bool has_variable = path.contains("${") || path.contains("$(");
  for (const auto& name : split(path, '/')) has_variable |= name.size() > 1 && name.starts_with('$');
  if (has_variable || path.starts_with('~'))
    return "a path that is written out, because ~ and variables are not expanded";
  if (path.starts_with(' ') || path.ends_with(' ')) return "a path without blanks around it";
  return {};
}

}  // namespace

problem byte_size::parse(const caf::config_value& value, std::size_t& to) const {
  const auto* text = caf::get_if<std::string>(&value);
  const auto bytes = text != nullptr ? parse_size(*text) : std::nullopt;
  if (!bytes || *bytes < low || *bytes > high)
    return "a size from " + print(low) + " to " + print(high) + ", a string with the unit B, KiB, MiB, GiB or TiB";
  to = *bytes;
  return {};
}

std::string byte_size::print(std::size_t bytes) const { return bytes < low ? "" : troupe::quoted(size_text(bytes)); }

problem duration::parse(const caf::config_value& value, std::int64_t& ms) const {
  const auto given_ms = parse_duration_ms(value);
  if (!given_ms || *given_ms < low_ms || *given_ms > high_ms) {
    return "a duration in whole milliseconds from " + print_for_manual(low_ms) + " to " + print_for_manual(high_ms) +
           ", with the unit ms, s, min, h, d or w";
  }
  ms = *given_ms;
  return {};
}

std::string duration::print(std::int64_t ms) { return duration_text(ms * ns_per_ms); }

std::string duration::print_for_manual(std::int64_t ms) {
  return ms != 0 && ms % hour_ms == 0 ? std::to_string(ms / hour_ms) + "h" : print(ms);
}

problem boolean::parse(const caf::config_value& value, bool& to) {
  const auto* flag = caf::get_if<bool>(&value);
  if (flag == nullptr) return "true or false";
  to = *flag;
  return {};
}

problem boolean::parse(const caf::config_value& value, std::optional<bool>& to) { return parse(value, to.emplace()); }

std::string boolean::print(std::optional<bool> flag) {
  if (!flag) return {};
  return *flag ? "true" : "false";
}

bool is_not_empty(std::string_view text) { return !text.empty(); }

problem string_value::parse(const caf::config_value& value, std::string& to) const {
  const auto* text = caf::get_if<std::string>(&value);
  if (text == nullptr || !accepts(*text)) return expected;
  to = *text;
  return {};
}

std::string string_value::print(const std::string& text) { return text.empty() ? "" : troupe::quoted(text); }

problem string_list::parse(const caf::config_value& value, std::vector<std::string>& to) const {
  const auto* list = caf::get_if<caf::config_value::list>(&value);
  if (list == nullptr) return expected;
  to.clear();
  for (const auto& entry : *list) {
    const auto* text = caf::get_if<std::string>(&entry);
    if (text == nullptr || !accepts(*text)) return std::string(expected) + "; one entry is " + value_text(entry);
    to.push_back(*text);
  }
  return {};
}

std::string string_list::print(const std::vector<std::string>& list) {
  const auto result = joined(list, ", ", [](const auto& entry) { return troupe::quoted(entry); });
  return "[" + result + "]";
}

problem host_and_port::parse(const caf::config_value& value, std::optional<endpoint>& to) {
  const auto* text = caf::get_if<std::string>(&value);
  to = text != nullptr ? parse_endpoint(*text) : std::nullopt;
  if (!to) return "host:port, a string such as \"0.0.0.0:3181\"";
  return {};
}

std::string host_and_port::print(const std::optional<endpoint>& address) {
  return address ? troupe::quoted(address->text()) : "";
}

problem super_digest::parse(const caf::config_value& value, std::string& to) {
  constexpr std::string_view scheme = "digest:";
  constexpr std::size_t shortest_hash_bytes = 16;
  const auto* text = caf::get_if<std::string>(&value);
  auto digest = text != nullptr ? std::string_view(*text) : std::string_view{};
  if (digest.starts_with(scheme) && digest.rfind(':') >= scheme.size()) digest.remove_prefix(scheme.size());
  const auto colon = digest.find(':');
  if (colon == std::string_view::npos ||
      from_base64(digest.substr(colon + 1)).value_or("").size() < shortest_hash_bytes)
    return "\"super:\" and the base64 of the hash of \"super:PASSWORD\", or the same for another user";
  to = digest;
  return {};
}

problem file_path::parse(const caf::config_value& value, std::filesystem::path& to) const {
  std::string text;
  if (auto wrong = string_value{expected}.parse(value, text)) return wrong;
  if (auto wrong = refusal_of_path(text)) return wrong;
  to = text;
  return {};
}

std::string file_path::print(const std::filesystem::path& path) { return string_value::print(path.string()); }

void file_path::make_absolute(std::filesystem::path& path, const std::filesystem::path& directory) const {
  if (!path.empty() && path != keyword) path = std::filesystem::absolute(directory / path).lexically_normal();
}

problem path_list::parse(const caf::config_value& value, std::vector<std::filesystem::path>& to) const {
  std::vector<std::string> texts;
  if (auto wrong = string_list{expected}.parse(value, texts)) return wrong;
  for (const auto& text : texts)
    if (const auto wrong = refusal_of_path(text)) return "a list in which each entry is " + *wrong;
  to.assign(texts.begin(), texts.end());
  return {};
}

std::string path_list::print(const std::vector<std::filesystem::path>& paths) {
  return string_list::print(std::vector<std::string>(paths.begin(), paths.end()));
}

void path_list::make_absolute(std::vector<std::filesystem::path>& paths, const std::filesystem::path& directory) {
  for (auto& path : paths) file_path{}.make_absolute(path, directory);
}

}  // namespace troupe::keys
