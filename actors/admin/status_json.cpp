#include "actors/admin/status_json.hpp"

#include <nlohmann/json.hpp>

#include "actors/admin/node_stats.hpp"
#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/printable.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/links.hpp"

namespace troupe::admin {

namespace {

using status_value = nlohmann::ordered_json;

status_value null_unless(bool known, status_value value) { return known ? std::move(value) : status_value(); }

status_value null_if_zero(std::int64_t number) { return null_unless(number != 0, number); }

status_value null_if_empty(const std::string& text) { return null_unless(!text.empty(), text); }

status_value address_value(const endpoint& address) { return null_unless(address.port != 0, address.text()); }

const char* health_name(health::state state) {
  if (state == health::state::critical) return "critical";
  return state == health::state::warning ? "warning" : "ok";
}

status_value links_value(const status::node_report& report) {
  auto links = status_value::array();
  for (const auto& link : report.links) {
    links.push_back({{"node", link.peer},
                     {"state", name_of(state_of(link))},
                     {"round_trip_us", null_if_zero(link.round_trip_us)},
                     {"loss_percent", link.loss_percent},
                     {"problem", null_if_empty(link.problem)}});
  }
  return null_unless(report.sent_us != 0, std::move(links));
}

status_value extensions_value(const status::node_report& report) {
  auto list = status_value::array();
  for (const auto& one : report.extensions.value_or(std::vector<status::extension_report>{}))
    list.push_back({{"kind", name_of(one.kind)},
                    {"name", one.name},
                    {"state", name_of(one.state)},
                    {"build", null_unless(!one.build.empty(), one.build)}});
  return null_unless(report.extensions.has_value(), std::move(list));
}

void add_reported_values(status_value& to, const status::node_entry& node) {
  const auto report = node.report.value_or(status::node_report{});
  const auto add = [&](const char* key, status_value value) {
    to[key] = null_unless(report.is_complete(), std::move(value));
  };
  to["epoch"] = null_unless(node.report.has_value(), report.epoch);
  to["sessions"] = null_unless(node.report && report.known_level != 0, report.sessions);
  to["feature_level"] = null_unless(node.report && report.known_level != 0, report.ensemble_level);
  add("release", report.release);
  add("report_age_ms", node.report_age_ms);
  add("http_address", address_value(report.http_address));
  add("http_tls", report.http_tls);
  add("uptime_ms", report.uptime_ms);
  add("connections", report.connections);
  add("znodes", report.znodes);
  add("watches", report.watches);
  add("outstanding", report.outstanding);
  add("requests_per_s", report.rates.requests_per_s);
  add("latency_us", report.rates.latency_us);
  add("fsync_us", report.rates.fsync_us);
  add("disk_free_bytes", null_unless(knows_disk_space(report), report.health.disk_free_bytes));
  add("disk_space", health_name(report.health.disk_space));
  add("disk_speed", health_name(report.health.disk_speed));
  add("memory", health_name(report.health.memory));
  add("memory_used_bytes", report.health.memory_used_bytes);
  add("memory_limit_bytes", report.health.memory_limit_bytes);
  add("peer_connections", links_value(report));
  add("extensions", extensions_value(report));
  add("certificate_expires_ms", null_if_zero(report.certificate_expires_s * 1000));
  add("client_certificates_expiring", report.tls.expiring_clients);
}

status_value node_value(const status::ensemble_view& view, const status::node_entry& node) {
  const auto* member = view.members.find(node.id);
  const auto sync = view.sync_of(node.id);
  const auto zxid = view.zxid_of(node.id);
  const auto lag = view.lag_of(node.id);
  status_value to;
  to["id"] = node.id;
  to["member"] = member == nullptr ? "none" : member->observer ? "observer" : "voter";
  to["peer_address"] = address_value(member != nullptr ? member->address : endpoint{});
  to["client_address"] = address_value(view.client_address_of(node));
  to["connected"] = node.connected;
  to["connection_problem"] = null_if_empty(node.connection_problem);
  to["changed_ms"] = null_if_zero(node.changed_ms);
  to["reports"] = node.report && node.report->is_complete();
  to["role"] = !node.report && view.is_down(node.id) ? "down" : status::name_of(view.role_of(node.id));
  to["sync"] = null_unless(sync != status::sync_state::unknown, status::name_of(sync));
  to["zxid"] = null_unless(zxid.has_value(), to_hex(zxid.value_or(0)));
  to["lag"] = null_unless(lag.has_value(), lag.value_or(0));
  const auto standby_lag_ms = node.report ? node.report->standby_lag_ms : -1;
  to["standby_lag_ms"] = null_unless(standby_lag_ms >= 0, standby_lag_ms);
  to["known_level"] = null_if_zero(node.known_level);
  add_reported_values(to, node);
  auto verdict = status::safe_to_stop(view, node.id);
  if (status::is_in_sync(view, node.id)) verdict = status::with_restart_check(verdict, view, node.id);
  to["safe_to_stop"] = verdict.safe;
  return to;
}

status_value backups_value(const backup::status& state) {
  const auto& archive = state.archive;
  status_value to;
  to["healthy"] = state.healthy;
  to["worker"] = null_if_zero(state.worker);
  to["recovery_point"] = null_unless(archive.restorable(), to_hex(archive.archived));
  to["recovery_point_ms"] = null_unless(archive.restorable(), archive.archived_ms);
  to["lag_ms"] = state.lag_ms;
  to["base_backup_ms"] = null_if_zero(archive.base_ms);
  to["verified_ms"] = null_if_zero(archive.verified_ms);
  to["gaps"] = archive.gaps;
  return to;
}

status_value finding_value(const status::finding& found) {
  status_value to;
  to["id"] = found.id;
  to["severity"] = status::name_of(found.level);
  to["node"] = null_if_zero(found.node);
  to["summary"] = found.summary;
  to["since_ms"] = found.since_ms;
  auto& remedies = to["remedies"] = status_value::array();
  for (const auto& one : found.remedies)
    remedies.push_back({{"text", one.text}, {"command", null_if_empty(one.command)}, {"loses_data", one.loses_data}});
  return to;
}

}  // namespace

std::string status_json(const status::ensemble_status& now) {
  const auto& view = now.view;
  const bool serving = view.is_serving() || status::quorum_serves(view);
  status_value to;
  to["ensemble"] = null_if_empty(view.name);
  to["node"] = null_if_zero(view.self);
  to["now_ms"] = view.now_ms;
  to["state"] = status::state_name(now);
  to["serving"] = serving;
  to["leader"] = null_if_zero(view.leader());
  to["nodes"] = status_value::array();
  for (const auto& node : view.nodes) to["nodes"].push_back(node_value(view, node));
  const auto* backups = view.backups();
  to["backups"] = backups != nullptr ? backups_value(*backups) : status_value();
  to["findings"] = findings_json(now);
  return printable_json(to.dump(-1, ' ', false, status_value::error_handler_t::replace));
}

nlohmann::ordered_json findings_json(const status::ensemble_status& now) {
  auto list = status_value::array();
  for (const auto& found : now.findings) list.push_back(finding_value(found));
  return list;
}

std::string encoded_status(status::ensemble_status now, const node_stats& stats) {
  if (auto* own = now.view.find(now.view.self); own != nullptr && own->report && own->report->has_leader()) {
    own->report->zxid = stats.zxid;
    own->report->sessions = stats.sessions;
  }
  return to_base64(status::encode(now).view());
}

}  // namespace troupe::admin
