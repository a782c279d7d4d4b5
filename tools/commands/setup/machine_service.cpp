#include "tools/commands/setup/machine_service.hpp"

#include <chrono>
#include <thread>

#include "base/base64.hpp"
#include "base/clock.hpp"
#include "base/programs.hpp"
#include "base/secret_file.hpp"
#include "base/text.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/wording.hpp"
#include "server/config/service_paths.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"

namespace troupe::tools::setup {

namespace {

status::ensemble_status status_of_service() {
  ensemble_options options;
  options.node.config_file = service_paths::node_conf;
  return survey_ensemble(options).now;
}

std::string service_property(const std::string& name) {
  return secret_text(output_of_program({"systemctl", "show", "--value", "--property=" + name, "troupe"}));
}

pid_t service_process() { return parse_integer<pid_t>(service_property("MainPID")).value_or(0); }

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
  const auto state = service_property("ActiveState");
  return state == "active" || state == "reloading" ? service_property("InvocationID") : "";
}

void control_service(const std::string& verb) {
  if (run_program({"systemctl", "--quiet", verb, "troupe"}).status != 0)
    throw std::runtime_error("`systemctl " + verb + " troupe` has failed; `journalctl -u troupe` shows the cause");
}

std::optional<actors::running_settings> settings_of_service() {
  return actors::read_running_settings(service_process());
}

std::optional<status::node_report> report_of_service() {
  const auto bytes = from_base64(actors::read_local_status(service_process()).value_or(""));
  if (!bytes || bytes->empty()) return std::nullopt;
  const auto view = status::decode_status(shared_bytes::copy_of(*bytes)).view;
  const auto* own = view.report_of(view.self);
  return own != nullptr ? std::optional(*own) : std::nullopt;
}

deployment::node_observation observe_node(int id) try {
  const auto now = status_of_service();
  const auto node = static_cast<node_id>(id);
  deployment::node_observation found{
      .is_in_sync = now.view.self == node && now.view.is_serving() && status::is_in_sync(now.view, node),
      .obstacle = now.findings.empty() ? "the node has not caught up yet" : now.findings.front().summary};
  if (const auto* report = now.view.report_of(node)) found.write_refusal = write_refusal_of(report->health);
  for (const auto& one : now.findings)
    if (one.level != status::severity::info) found.findings[one.id + " " + std::to_string(one.node)] = one.summary;
  return found;
} catch (const std::runtime_error& e) {
  return {.obstacle = e.what()};
}

void describe_ensemble(int id, deployment::machine_report& report) {
  try {
    const auto view = status_of_service().view;
    const auto node = static_cast<node_id>(id);
    report.has_quorum = status::quorum_serves(view);
    report.is_in_sync = status::is_in_sync(view, node);
    if (const auto* own = view.report_of(node); own != nullptr && own->is_complete()) report.release = own->release;
    report.is_leader = view.leader() == node;
    const auto verdict = status::safe_to_stop(view, node);
    if (!verdict.safe && !verdict.is_transient) report.stop_obstacle = verdict.reason;
    for (const auto voter : view.voters_in_sync()) report.voters_in_sync.insert(voter);
    for (const auto& one : view.members.members) report.members[std::to_string(one.id)] = one.address.text();
  } catch (const std::runtime_error& e) {
    report.warnings.push_back(std::string("the node's status is unknown: ") + e.what());
  }
}

std::string await_safe_stop(int id, int timeout_s, const std::function<void()>& on_turn) {
  const auto survey_after = [](int pause_ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
    return status_of_service().view;
  };
  const auto obstacle = [&]() -> std::string {
    try {
      // The node's own restart check would judge the files that are about to be replaced.
      const auto verdict =
          operations::confirm_safe_to_stop(survey_after(0), static_cast<node_id>(id), survey_after, false);
      return verdict.safe ? std::string() : verdict.reason;
    } catch (const std::runtime_error& e) {
      return e.what();
    }
  };
  const auto deadline_ms = steady_clock_ms() + std::int64_t{timeout_s} * 1000;
  for (wait_notice notice;; std::this_thread::sleep_for(std::chrono::milliseconds(300))) {
    on_turn();
    if (service_invocation().empty()) return {};  // The node has stopped by itself.
    auto why = obstacle();
    if (why.empty() || steady_clock_ms() > deadline_ms) return why;
    notice.print_if_due(why);
  }
}

void wait_notice::print_if_due(const std::string& obstacle) {
  if (steady_clock_ms() < due_ms_) return;
  complain("waiting: " + obstacle);
  due_ms_ += 30'000;
}

}  // namespace troupe::tools::setup
