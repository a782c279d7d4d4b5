#include "client/named/logic/announcement.hpp"

#include <sstream>

namespace troupe::named {

std::string to_text(const announcement& given) {
  auto text = "address=" + given.address.text() + "\nactor=" + given.actor + "\n";
  if (given.tls) text += "tls=1\n";
  if (!given.name.empty()) text += "name=" + given.name + "\n";
  for (const auto& signature : given.accepts) text += "accepts=" + signature + "\n";
  text += "layouts=1\n";
  for (const auto& [type, fingerprint] : given.layouts) text += "layout=" + fingerprint + " " + type + "\n";
  return text;
}

std::optional<announcement> parse_announcement(std::string_view text) {
  announcement found;
  bool has_layouts = false;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with('\r')) line.pop_back();
    const auto equals = line.find('=');
    if (equals == line.npos) continue;
    const auto key = line.substr(0, equals);
    const auto value = line.substr(equals + 1);
    if (key == "address") found.address = parse_endpoint(value).value_or(endpoint{});
    if (key == "actor") found.actor = value;
    if (key == "tls") found.tls = value == "1";
    if (key == "name") found.name = value;
    if (key == "accepts") found.accepts.insert(value);
    if (key == "layouts") has_layouts = true;
    if (const auto space = value.find(' '); key == "layout" && space != value.npos)
      found.layouts.emplace(value.substr(space + 1), value.substr(0, space));
  }
  if (found.address.port == 0 || found.actor.empty() || !has_layouts) return std::nullopt;
  return found;
}

}  // namespace troupe::named
