/// Findings about the speed of the disk, the checkpoint and the certificates of each node.

#include <optional>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

/// The time until the expiry of the certificate that draws a warning, if one does.
std::optional<std::int64_t> certificate_left_ms(const node_report& report, std::int64_t now_ms) {
  if (report.certificate_expires_s == 0) return std::nullopt;
  const auto first_left_ms = report.certificate_expires_s * 1000 - now_ms;
  if (first_left_ms <= 0) return first_left_ms;
  if (report.certificate_warning_from_s == 0 || now_ms < report.certificate_warning_from_s * 1000) return std::nullopt;
  return report.warned_certificate_expires_s * 1000 - now_ms;
}

finding slow_disk(const ensemble_view& view, const node_report& report) {
  finding found{"disk-slow", severity::warning, report.id,
                "the disk of " + node_text(report.id) + " is slow: writes of the transaction log have often waited " +
                    "longer than `slow-disk`. The latest completed syncs took " +
                    std::to_string(report.rates.fsync_us / 1000) + " ms on average"};
  found.remedies.push_back(repair_slow_disk(view, report.id));
  return found;
}

finding stalled_checkpoint(const ensemble_view& view, const node_report& report) {
  finding found{"checkpoint-stalled", severity::warning, report.id,
                "the checkpoint of " + node_text(report.id) +
                    " has not responded for longer than `init-timeout`, so its transaction log grows, and no node can "
                    "copy its data"};
  found.remedies.push_back(repair_checkpoint_volume(view, report.id));
  return found;
}

finding running_checkpoint(const node_report& report) {
  finding found{
      "checkpoint-running", severity::info, report.id,
      node_text(report.id) + " is writing its checkpoint: " + std::to_string(report.checkpoint_percent) + " % done"};
  found.remedies.push_back(
      {"No action is needed. A node that needs a copy of this checkpoint waits until it is written.",
       "",
       {action::wait}});
  return found;
}

/// `troupe certs --dir=DIR NAME` for the file DIR/NAME.pem.
std::string renewal_command(const std::string& file) {
  const auto name_at = file.rfind('/') + 1;
  const auto name = file.substr(name_at, file.rfind(".pem") - name_at);
  return "troupe certs --dir=" + shell_word(file.substr(0, name_at)) + " " + shell_word(name);
}

std::string expiry_text(std::int64_t left_ms) {
  return left_ms > 0 ? " expires in " + duration_text(left_ms) : " expired " + duration_text(-left_ms) + " ago";
}

finding expiring_certificate(const node_report& report, const node_commands& node, std::int64_t left_ms) {
  finding found{"certificate-expiring", left_ms > 0 ? severity::warning : severity::critical, report.id,
                "a certificate of " + node_text(report.id) + expiry_text(left_ms)};
  if (!report.tls.needed_ca.empty()) {
    found.summary += ": " + report.tls.needed_ca;
    found.remedies.push_back(
        {"Put the renewed CA certificate into that file, or rotate the CA. The node loads the file without a restart.",
         "",
         {action::renew_certificate, {report.id}}});
    return found;
  }
  std::vector<std::string> commands;
  commands.reserve(report.deployed.issued_certificates.size());
  for (const auto& file : report.deployed.issued_certificates) commands.push_back(renewal_command(file));
  found.remedies.push_back(
      {"Renew it; the server log names the file. The node loads the new file without a restart.",
       commands.empty() ? "troupe certs --dir=CA_DIR --server-auth NAME" : node.on_node(joined(commands, " && ")),
       {action::renew_certificate, {report.id}}});
  return found;
}

finding expiring_ca(const node_report& report, std::int64_t now_ms) {
  const auto& tls = report.tls;
  finding found{"ca-expiring", tls.other_ca_was_used ? severity::warning : severity::info, report.id,
                node_text(report.id) + " trusts " + tls.other_ca + ", which" +
                    expiry_text(tls.other_ca_expires_s * 1000 - now_ms) + "; " +
                    (tls.other_ca_was_used ? "clients or peers have" : "no client or peer has") +
                    " used that CA since the node started"};
  found.remedies.push_back(
      {"Give the remaining users of that CA certificates of another CA, and then remove it from "
       "the file. The node's own certificate does not depend on it.",
       "",
       {action::decide}});
  return found;
}

finding outdated_revocation_list(const node_report& report, std::int64_t now_ms) {
  finding found{"revocation-list-outdated", severity::warning, report.id,
                "a revocation list in " + report.tls.crl_file + " on " + node_text(report.id) +
                    " was due for an update " + duration_text(now_ms - report.tls.crl_next_update_s * 1000) +
                    " ago; the node still applies it, but admits certificates that were revoked later"};
  found.remedies.push_back(
      {"Put the current list of the CA into that file. The node loads it without a restart.", "", {action::decide}});
  return found;
}

finding rejected_revocation_list(const node_report& report) {
  finding found{"revocation-list-rejected", severity::warning, report.id,
                node_text(report.id) + " keeps its former revocations until it restarts: " + report.tls.crl_problem};
  found.remedies.push_back(
      {"Put the current list of each CA into that file. The node loads it without a restart. If you want to take those "
       "revocations back, reload the node once without `tls-crl`.",
       "",
       {action::decide}});
  return found;
}

finding expiring_client_certificates(const node_report& report, const node_commands& node) {
  const auto count = report.tls.expiring_clients;
  finding found{"client-certificates-expiring", severity::info, report.id,
                node_text(report.id) + " has " + std::to_string(count) +
                    (count == 1 ? " client connection" : " client connections") +
                    " whose certificate expires soon or has expired"};
  found.remedies.push_back(
      {"Renew those certificates, unless that happens automatically. `troupe top` shows their names to a superuser.",
       node.for_http_port("top"),
       {action::decide}});
  return found;
}

void diagnose_tls(const node_report& report, const node_commands& node, std::int64_t now_ms,
                  std::vector<finding>& out) {
  if (const auto left_ms = certificate_left_ms(report, now_ms))
    out.push_back(expiring_certificate(report, node, *left_ms));
  const auto& tls = report.tls;
  if (!tls.other_ca.empty()) out.push_back(expiring_ca(report, now_ms));
  if (!tls.crl_problem.empty()) out.push_back(rejected_revocation_list(report));
  if (tls.crl_next_update_s != 0 && tls.crl_next_update_s * 1000 < now_ms)
    out.push_back(outdated_revocation_list(report, now_ms));
  if (tls.expiring_clients != 0) out.push_back(expiring_client_certificates(report, node));
}

}  // namespace

severity severity_of(health::state state) {
  return state == health::state::critical ? severity::critical : severity::warning;
}

remedy repair_slow_disk(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  return {"Stop what else uses the disk of " + node_text(id) + ", or move its data directory to a disk of its own.",
          node.on_node("df " + node.data_dir()),
          {action::repair_disk, {id}}};
}

remedy repair_checkpoint_volume(const ensemble_view& view, node_id id) {
  const node_commands node(view, id);
  // A pod may not read the kernel log, but its description names its machine and its volume.
  const bool is_pod = node.deployed().started_by == deployment::kind::kubernetes;
  return {"Repair the volume of " + node.data_dir() + "/state on " + node_text(id) +
              ". The kernel log of its machine names a device that hangs.",
          is_pod ? node.start() : "dmesg | tail",
          {action::repair_checkpoint_volume, {id}}};
}

void diagnose_resources(const ensemble_view& view, std::vector<finding>& out) {
  for (const auto& entry : view.nodes) {
    if (auto found = low_disk(view, entry)) out.push_back(std::move(*found));
    if (!entry.report) continue;
    const auto& report = *entry.report;
    const node_commands node(view, entry.id);
    if (report.health.disk_speed == health::state::critical) out.push_back(slow_disk(view, report));
    if (report.checkpoint_stalled) out.push_back(stalled_checkpoint(view, report));
    if (!report.checkpoint_stalled && report.checkpoint_percent != 0) out.push_back(running_checkpoint(report));
    diagnose_tls(report, node, view.now_ms, out);
  }
}

}  // namespace troupe::status
