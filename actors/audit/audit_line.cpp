#include "actors/audit/audit_line.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "base/printable.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::audit {
namespace {

/// Of an identity what may be told: behind the colon of a digest stands what was made of the password.
std::string_view told(const zk::id& who) {
  const auto name = std::string_view(who.name);
  return who.scheme == "digest" ? name.substr(0, name.find(':')) : name;
}

std::string users_of(const tree::credentials& who) {
  std::string text;
  for (const auto& one : who) {
    if (one.scheme == "super") continue;
    text += text.empty() ? "" : ",";
    text += told(one);
  }
  return text;
}

std::string address_of(const tree::credentials& who) {
  const auto found = std::find_if(who.begin(), who.end(), [](const zk::id& one) { return one.scheme == "ip"; });
  return found == who.end() ? "" : found->name;
}

std::string text_of(const zk::acl_list& acl) {
  std::string text;
  for (const auto& one : acl)
    text += fmt::format("{}{}:{}:{}", text.empty() ? "" : ",", one.who.scheme, told(one.who),
                        zk::permissions_text(one.perms));
  return text;
}

using pairs = std::vector<std::pair<std::string_view, std::string>>;

pairs keys_of(const audited& a, const std::string& user) {
  pairs all;
  const auto add = [&](std::string_view key, std::string value) {
    if (!value.empty()) all.emplace_back(key, std::move(value));
  };
  if (a.session != 0) add("session", fmt::format("{:#x}", static_cast<std::uint64_t>(a.session)));
  add("user", a.who ? users_of(*a.who) : user);
  if (a.who) add("ip", address_of(*a.who));
  add("operation", std::string(a.operation));
  add("znode", a.path);
  add("znode_type", std::string(a.znode_type));
  add("acl", text_of(a.acl));
  add("scheme", a.scheme);
  add("reason", a.why);
  const bool good = a.error == zk::err::ok && a.why.empty();
  add("result", a.operation == "serverStop" ? "invoked" : good ? "success" : "failure");
  return all;
}

/// Names and paths are what clients say: nothing in them ends the line, or looks like the next key.
void append_harmless(std::string& to, const std::string& value) {
  auto text = value;
  std::replace_if(
      text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }, '?');
  to += printable(text);
}

std::string utc(std::int64_t wall_ms) {
  const auto seconds = static_cast<std::time_t>(wall_ms / 1000);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(seconds), wall_ms % 1000);
}

}  // namespace

std::string line_of(const audited& a, form f, const std::string& user, std::int64_t wall_ms) {
  const auto all = keys_of(a, user);
  if (f == form::json) {
    nlohmann::ordered_json line = {{"time", utc(wall_ms)}};
    for (const auto& [key, value] : all) line[std::string(key)] = value;
    if (a.error != zk::err::ok) line["code"] = static_cast<std::int32_t>(a.error);
    return printable_json(line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
  }
  std::string line;
  for (const auto& [key, value] : all) {
    line += line.empty() ? "" : "\t";
    line += key;
    line += '=';
    append_harmless(line, value);
  }
  return line;
}

}  // namespace troupe::audit
