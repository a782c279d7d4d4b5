#include "tools/migration/member_list.hpp"

#include <algorithm>
#include <stdexcept>

#include "actors/config/java_properties.hpp"
#include "actors/config/zoo_cfg_translation.hpp"
#include "base/hex.hpp"

namespace troupe::migration {

std::size_t member_list::voters() const {
  return static_cast<std::size_t>(std::ranges::count_if(servers, [](const auto& one) { return !one.second.observer; }));
}

member_list parse_member_list(std::string_view text) {
  constexpr std::string_view prefix = "server.";
  member_list out;
  for (const auto& line : java_properties(text)) {
    if (line.key == "version") out.version = static_cast<std::int64_t>(parse_hex_digits(line.value).value_or(0));
    if (line.key.starts_with("group.")) out.has_groups = true;
    if (!line.key.starts_with(prefix)) continue;
    const auto id = zoo::parse_number(line.key.substr(prefix.size()));
    if (!id)
      throw std::runtime_error("ZooKeeper's member list has the invalid key " + line.key +
                               "; correct /zookeeper/config");
    server_line unparsed;
    unparsed.observer = line.value.find(":observer") != std::string::npos;
    out.servers[*id] = parse_server_line(line.value).value_or(unparsed);
  }
  return out;
}

}  // namespace troupe::migration
