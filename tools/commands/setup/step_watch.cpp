#include "tools/commands/setup/step_watch.hpp"

#include <sys/wait.h>

#include <chrono>
#include <sstream>
#include <thread>
#include <utility>

#include "base/clock.hpp"
#include "base/programs.hpp"
#include "tools/commands/setup/machine_service.hpp"

namespace troupe::tools::setup {

step_watch::step_watch(int id, int timeout_s)
    : id_(id), started_s_(system_clock_ms() / 1000), deadline_ms_(steady_clock_ms() + std::int64_t{timeout_s} * 1000) {}

step_watch step_watch::restart(int id, int timeout_s) {
  step_watch watch(id, timeout_s);
  watch.is_restart_ = true;
  // The unit gives a start unlimited time.
  const auto limit = std::to_string(timeout_s);
  const int code = run_program({"timeout", "--foreground", limit, "systemctl", "--quiet", "restart", "troupe"}).status;
  constexpr int timed_out = 124;
  watch.invocation_ = service_invocation();
  if (WIFEXITED(code) && WEXITSTATUS(code) == timed_out)
    watch.failure_ = "has not started within " + limit + " seconds";
  else if (code != 0 || watch.invocation_.empty())
    watch.failure_ = "has failed to start";
  return watch;
}

step_watch step_watch::reload(int id, int timeout_s) {
  step_watch watch(id, timeout_s);
  watch.invocation_ = service_invocation();
  const auto before = settings_of_service();
  control_service("reload");
  // systemctl only sends the signal.
  auto now = settings_of_service();
  for (; before && now && now->reloads == before->reloads; now = settings_of_service()) {
    if (steady_clock_ms() > watch.deadline_ms_) {
      watch.failure_ = "has not reloaded its files within " + std::to_string(timeout_s) + " seconds";
      return watch;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
  if (now && now->has_reload_failed) watch.failure_ = "has failed to reload its files";
  return watch;
}

deployment::node_observation step_watch::observe() const {
  if (!failure_.empty()) return {.failure = failure_};
  if (service_invocation() != invocation_) return {.failure = "has exited"};
  return observe_node(id_);
}

deployment::step_verdict step_watch::await_verdict(deployment::judged_step step) {
  constexpr std::int64_t restart_settle_ms = 2'000;
  step.settle_ms = is_restart_ ? restart_settle_ms : 0;
  auto stable_since_ms = steady_clock_ms();
  for (wait_notice notice;; std::this_thread::sleep_for(std::chrono::milliseconds(300))) {
    const auto earlier = std::exchange(last_, observe());
    const auto now_ms = steady_clock_ms();
    if (!earlier.is_in_sync || earlier.write_refusal.empty() != last_.write_refusal.empty()) stable_since_ms = now_ms;
    auto verdict = deployment::judge_step(step, last_, now_ms - stable_since_ms, now_ms > deadline_ms_);
    if (verdict.outcome != deployment::step_outcome::wait) return verdict;
    if (!last_.is_in_sync) notice.print_if_due(last_.obstacle);
  }
}

std::string step_watch::logged_errors() const {
  run_program({"journalctl", "--sync"});
  std::istringstream lines(run_program({"journalctl", "--quiet", "--output=cat", "--priority=err", "--lines=10",
                                        "--since=@" + std::to_string(started_s_), "_SYSTEMD_UNIT=troupe.service"})
                               .output);
  std::string text;
  for (std::string line; std::getline(lines, line);)
    if (text.find(line) == std::string::npos) text += "\n  " + line;
  return text;
}

}  // namespace troupe::tools::setup
