#include "tools/commands/ensemble/status_text.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/links.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::tools {

namespace {

// Programs parse the first table: its rows, and no other lines, begin with "node-".
constexpr const char* role_row_format = "{:<9} {:<21} {:>8} {:<12} {:>6} {:>12} {:>9}  {}\n";
constexpr const char* health_row_format = "{:<4} {:<11} {:>12} {:>8} {:>8} {:>9} {:>10} {:>9}  {:<8} {}\n";
constexpr const char* extension_row_format = "{:<18} {:<28} {}\n";

std::string level_cell(const status::node_report& report) {
  const auto level = std::to_string(report.ensemble_level);
  return report.ensemble_level == report.known_level ? level : fmt::format("{} (knows {})", level, report.known_level);
}

std::string role_row(const surveyed_ensemble& surveyed, const status::node_entry& node) {
  const auto& view = surveyed.now.view;
  const auto name = fmt::format("node-{}", node.id);
  const auto address = node.client_address.port != 0 ? printable(view.client_address_of(node).text()) : "-";
  const auto process = surveyed.pids.find(node.id);
  const bool runs = process != surveyed.pids.end();
  const auto pid = runs ? std::to_string(process->second) : "-";
  const auto role = view.role_of(node.id);
  const bool is_down = !node.report && view.is_down(node.id);
  const bool is_stopped = is_down && !runs && node.process != status::process_state::starting;
  if (is_down || role == status::node_role::looking)
    return fmt::format(role_row_format, name, address, pid, is_stopped ? "down" : "not-serving", "-", "-", "-", "-");
  if (!node.report) {
    const auto zxid = view.zxid_of(node.id);
    return fmt::format(role_row_format, name, address, pid, status::name_of(role), "-", zxid ? to_hex(*zxid) : "-", "-",
                       "-");
  }
  const auto& report = *node.report;
  return fmt::format(role_row_format, name, address, pid, status::name_of(role), report.epoch, to_hex(report.zxid),
                     report.sessions, level_cell(report));
}

std::string health_row(const status::ensemble_view& view, const status::node_entry& node) {
  const auto sync = view.sync_of(node.id);
  const auto* sync_cell = sync == status::sync_state::unknown ? "-" : status::name_of(sync);
  const auto lag = view.lag_of(node.id);
  const auto lag_cell = lag ? std::to_string(*lag) : "-";
  if (!node.report)
    return fmt::format(health_row_format, node.id, sync_cell, "-", lag_cell, "-", "-", "-", "-", "-", "-");
  const auto& report = *node.report;
  const auto left_ms = report.certificate_expires_s * 1000 - view.now_ms;
  const auto certificate = report.certificate_expires_s == 0 ? "-"
                           : left_ms <= 0                    ? "expired"
                                                             : status::duration_text(left_ms);
  return fmt::format(health_row_format, node.id, sync_cell, to_hex(report.last_logged), lag_cell, report.connections,
                     fmt::format("{:.1f} ms", static_cast<double>(report.rates.fsync_us) / 1000),
                     knows_disk_space(report) ? status::size_text(report.health.disk_free_bytes) : "-",
                     status::size_text(report.health.memory_used_bytes), printable(report.release), certificate);
}

std::string link_cell(const status::link_report* link) {
  if (link == nullptr) return "-";
  const auto state = state_of(*link);
  if (state == status::link_state::lossy) return fmt::format("{} % loss", link->loss_percent);
  if ((state != status::link_state::up && state != status::link_state::slow) || link->round_trip_us == 0)
    return name_of(state);
  return fmt::format("{:.1f} ms", static_cast<double>(link->round_trip_us) / 1000);
}

std::string links_text(const status::ensemble_view& view) {
  std::string rows;
  for (const auto& node : view.nodes) {
    if (!node.report || node.report->links.empty()) continue;
    rows += fmt::format("from {:<5}", node.id);
    for (const auto& to : view.members.members) rows += fmt::format(" {:>11}", link_cell(view.link_of(node.id, to.id)));
    rows += '\n';
  }
  if (rows.empty()) return {};
  std::string heading = "\nround trip";
  for (const auto& to : view.members.members) heading += fmt::format(" {:>11}", fmt::format("to {}", to.id));
  return heading + "\n" + rows;
}

std::string extensions_text(const status::ensemble_view& view) {
  std::map<std::tuple<status::extension_kind, std::string, std::string>, std::string> nodes_of;
  std::map<std::string, std::set<std::string>> builds_of;
  for (const auto& node : view.nodes) {
    if (!node.report || !node.report->extensions) continue;
    for (const auto& one : *node.report->extensions) {
      const auto state = one.state == status::extension_state::working ? "" : fmt::format(" ({})", name_of(one.state));
      append_item(nodes_of[{one.kind, one.name, one.build}], ", ", std::to_string(node.id) + state);
      if (!one.build.empty()) builds_of[one.name].insert(one.build);
    }
  }
  if (nodes_of.empty()) return {};
  auto text = "\n" + fmt::format(extension_row_format, "extension", "name", "nodes");
  for (const auto& [extension, nodes] : nodes_of) {
    const auto& [kind, name, build] = extension;
    const bool shows_build = !build.empty() && builds_of[name].size() > 1;
    text += fmt::format(extension_row_format, name_of(kind), printable(name),
                        shows_build ? nodes + " (build " + printable(build) + ")" : nodes);
  }
  return text;
}

std::string standby_text(const status::ensemble_view& view) {
  std::string rows;
  for (const auto& node : view.nodes)
    if (node.report && node.report->standby_lag_ms >= 0)
      rows += fmt::format("standby: node {} is at most {:.1f} s behind\n", node.id,
                          static_cast<double>(node.report->standby_lag_ms) / 1000);
  return rows.empty() ? rows : "\n" + rows;
}

std::string backups_text(const backup::status& state, std::int64_t now_ms) {
  const auto& archive = state.archive;
  const auto age = [&](std::int64_t at_ms) { return status::duration_text(now_ms - at_ms) + " ago"; };
  if (archive.base_ms == 0 && (archive.unavailable || archive.checked_ms == 0))
    return "\nbackups: unknown, because the ensemble has not read the repository yet\n";
  auto text =
      fmt::format("\nbackups: {}, {}\n", archive.base_ms == 0 ? "none yet" : "the newest " + age(archive.base_ms),
                  archive.verified_ms == 0 ? "no restore test yet" : "restore test passed " + age(archive.verified_ms));
  if (archive.restorable())
    text += fmt::format("recovery point: {} ({})\n", to_hex(archive.archived), utc_text(archive.archived_ms));
  return text;
}

}  // namespace

std::string status_text(const surveyed_ensemble& surveyed, const std::string& after_findings) {
  const auto& view = surveyed.now.view;
  auto text =
      fmt::format(role_row_format, "node", "client address", "pid", "role", "epoch", "zxid", "sessions", "level");
  for (const auto& node : view.nodes) text += role_row(surveyed, node);
  if (std::ranges::any_of(view.nodes, [](const auto& node) { return node.report.has_value(); })) {
    text += '\n';
    text += fmt::format(health_row_format, "id", "replication", "last logged", "lag", "clients", "fsync", "disk free",
                        "memory", "release", "certificate");
    for (const auto& node : view.nodes) text += health_row(view, node);
  }
  text += links_text(view);
  text += extensions_text(view);
  text += standby_text(view);
  if (const auto* backups = view.backups()) text += backups_text(*backups, view.now_ms);
  return text + findings_text(surveyed.now.findings, view.now_ms) + after_findings + "\n" +
         status::verdict_line(surveyed.now) + "\n";
}

std::string findings_text(const std::vector<status::finding>& findings, std::int64_t now_ms) {
  std::string text;
  for (const auto& found : findings) {
    const auto since =
        now_ms - found.since_ms < 1000 ? std::string() : " for " + status::duration_text(now_ms - found.since_ms);
    text += fmt::format("\n{} [{}]{}: {}\n", status::name_of(found.level), found.id, since, printable(found.summary));
    for (const auto& remedy : found.remedies) {
      text += fmt::format("  - {}{}\n", remedy.loses_data ? "LOSES DATA. " : "", printable(remedy.text));
      if (!remedy.command.empty()) text += fmt::format("      {}\n", printable(remedy.command));
    }
  }
  return text;
}

}  // namespace troupe::tools
