#include "tools/deployment/machine_report.hpp"

#include <format>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/text.hpp"

namespace troupe::tools::deployment {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(machine_report, differences, errors, peer_refusals, warnings,
                                                restart_keys, has_work, is_new, is_running, certificate, has_quorum,
                                                is_in_sync, is_leader, stop_obstacle, voters_in_sync, members,
                                                locked_out_clients, has_transition, lacks_backup_key, manual_steps,
                                                release, withdraws, can_finish, missing_repository, has_status,
                                                refuses_writes, roles, listed_members, listed_roles)

member_texts addresses_of(const zab::membership& all) {
  member_texts texts;
  for (const auto& one : all.members) texts[std::to_string(one.id)] = one.address.text();
  return texts;
}

member_texts roles_of(const zab::membership& all) {
  member_texts texts;
  for (const auto& one : all.members) {
    const auto weight = one.weight != 1 ? std::format(" of weight {}", one.weight) : "";
    const auto group = one.group != 0 ? std::format(" in group {}", one.group) : "";
    texts[std::to_string(one.id)] = one.observer ? "an observer" : std::format("a voter{}{}", weight, group);
  }
  return texts;
}

std::string mixed_releases(const std::map<std::string, std::string>& releases) {
  std::map<std::string, std::string> hosts;
  for (const auto& [host, release] : releases) append_item(hosts[release], ", ", host);
  if (hosts.size() < 2) return {};
  const auto group_text = [](const auto& group) { return group.first + " on " + group.second; };
  return "The nodes have different releases (" + joined(hosts, "; ", group_text) +
         "). Finish the upgrade before you use a key of the newer release.";
}

std::string report_json(const machine_report& report) {
  return nlohmann::json(report).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
}

std::optional<machine_report> parse_report(const std::string& output) {
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line);) {
    const auto parsed = nlohmann::json::parse(line, nullptr, false);
    if (parsed.is_object() && parsed.contains("has_work")) return parsed.get<machine_report>();
  }
  return std::nullopt;
}

}  // namespace troupe::tools::deployment
