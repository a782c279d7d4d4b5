#include "actors/operations/migration/member_list.hpp"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <stdexcept>

#include "base/hex.hpp"

namespace troupe::migration {

std::size_t member_list::voters() const {
  return static_cast<std::size_t>(std::ranges::count_if(servers, [](const auto& one) { return !one.second.observer; }));
}

member_list parse_member_list(std::string_view text) {
  constexpr std::string_view prefix = "server.";
  member_list out;
  std::istringstream lines{std::string(text)};
  // ZooKeeper generates this text, so it has none of the comments and escapes of a zoo.cfg.
  for (std::string line; std::getline(lines, line);) {
    const auto key = line.substr(0, line.find('='));
    const auto value = line.substr(std::min(key.size() + 1, line.size()));
    if (key == "version") out.version = static_cast<std::int64_t>(parse_hex_digits(value).value_or(0));
    if (key.starts_with("group.")) out.has_groups = true;
    if (!key.starts_with(prefix)) continue;
    std::int64_t id = 0;
    const auto* end = key.data() + key.size();
    const auto parsed = std::from_chars(key.data() + prefix.size(), end, id);
    if (parsed.ec != std::errc{} || parsed.ptr != end)
      throw std::runtime_error("ZooKeeper's member list has the invalid key " + key + "; correct /zookeeper/config");
    server_line unparsed;
    unparsed.observer = value.find(":observer") != std::string::npos;
    out.servers[id] = parse_server_line(value).value_or(unparsed);
  }
  return out;
}

}  // namespace troupe::migration
