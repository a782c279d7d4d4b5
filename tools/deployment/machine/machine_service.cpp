#include "tools/deployment/machine/machine_service.hpp"

#include <chrono>
#include <thread>

#include "base/base64.hpp"
#include "base/clock.hpp"
#include "base/programs.hpp"
#include "base/systemd_units.hpp"
#include "base/text.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/wording.hpp"
#include "server/node/local_status.hpp"
#include "tools/common/complaint.hpp"
#include "tools/operations/status/status_survey.hpp"

namespace troupe::tools::deployment {

namespace {

constexpr auto no_status_text = "the node does not report its status";

/// A node that hangs leaves its last status behind.
std::optional<status::ensemble_status> status_of_service() {
  constexpr std::int64_t max_age_ms = 3'000;
  const auto bytes = from_base64(actors::read_local_status(service_process()).value_or(""));
  if (!bytes || bytes->empty()) return std::nullopt;
  auto now = status::decode_status(shared_bytes::copy_of(*bytes));
  if (now.view.report_of(now.view.self) == nullptr || system_clock_ms() - now.view.now_ms > max_age_ms)
    return std::nullopt;
  // The encoding has the findings without their texts.
  now.findings = status::diagnose(now.view, now.findings);
  return now;
}

/// Empty if the node has room for writes.
std::string write_refusal_of(const health::node_health& health) {
  if (health.memory == health::state::critical || health.tree.bytes > health.tree_limit_bytes)
    return "it uses " + status::size_text(health.memory_used_bytes) + " of its " +
           status::size_text(health.memory_limit_bytes) + " of memory; raise `memory`";
  if (health.disk_space == health::state::critical)
    return "its disk has only " + status::size_text(health.disk_free_bytes) + " free; see `min-free-space`";
  return {};
}

}  // namespace

std::string service_invocation() {
  const auto state = unit_property("troupe.service", "ActiveState");
  return state == "active" || state == "reloading" ? unit_property("troupe.service", "InvocationID") : "";
}

pid_t service_process() { return parse_integer<pid_t>(unit_property("troupe.service", "MainPID")).value_or(0); }

void control_service(const std::string& verb) {
  if (run_program({"systemctl", "--quiet", verb, "troupe"}).status != 0)
    throw std::runtime_error("`systemctl " + verb + " troupe` has failed; `journalctl -u troupe` shows the cause");
}

std::optional<status::node_report> report_of_service() {
  return status_of_service().transform([](const auto& now) { return *now.view.report_of(now.view.self); });
}

node_observation observe_node() {
  const auto now = status_of_service();
  if (!now) return {.obstacle = no_status_text};
  const auto& view = now->view;
  node_observation found{
      .is_in_sync = view.is_serving() && status::is_in_sync(view, view.self),
      .obstacle = now->findings.empty() ? "the node has not caught up yet" : now->findings.front().summary,
      .write_refusal = write_refusal_of(view.report_of(view.self)->health)};
  for (const auto& one : now->findings)
    if (one.level != status::severity::info) found.findings[one.id + " " + std::to_string(one.node)] = one.summary;
  return found;
}

void describe_ensemble(machine_report& report) {
  constexpr std::int64_t first_status_ms = 3'000;
  std::optional<status::ensemble_status> now;
  await_no_obstacle(first_status_ms, [&] {
    now = status_of_service();
    return now ? "" : no_status_text;
  });
  if (!now) return report.warnings.push_back(no_status_text);
  const auto& view = now->view;
  report.has_status = true;
  report.refuses_writes = !write_refusal_of(view.report_of(view.self)->health).empty();
  report.has_quorum = status::quorum_serves(view);
  report.is_in_sync = status::is_in_sync(view, view.self);
  report.release = view.report_of(view.self)->release;
  report.is_leader = view.leader() == view.self;
  const auto verdict = status::safe_to_stop(view, view.self);
  if (!verdict.safe && !verdict.is_transient) report.stop_obstacle = verdict.reason;
  for (const auto voter : view.voters_in_sync()) report.voters_in_sync.insert(voter);
  report.members = addresses_of(view.members);
  report.roles = roles_of(view.members);
}

std::string await_no_obstacle(std::int64_t timeout_ms, const std::function<std::string()>& obstacle) {
  const auto deadline_ms = steady_clock_ms() + timeout_ms;
  for (auto notice_ms = steady_clock_ms() + 15'000;; std::this_thread::sleep_for(std::chrono::milliseconds(250))) {
    auto why = obstacle();
    if (why.empty() || steady_clock_ms() > deadline_ms) return why;
    if (steady_clock_ms() < notice_ms) continue;
    complain("waiting: " + why);
    notice_ms += 30'000;
  }
}

std::string stop_obstacle() {
  if (service_invocation().empty()) return {};
  const auto first = status_of_service();
  if (!first) return no_status_text;
  const auto view_after = [](int pause_ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
    return status_of_service().value_or(status::ensemble_status{}).view;
  };
  // The node's own restart check would judge the files that are about to be replaced.
  const auto verdict = operations::confirm_safe_to_stop(first->view, first->view.self, view_after, false);
  return verdict.safe ? "" : verdict.reason;
}

}  // namespace troupe::tools::deployment
