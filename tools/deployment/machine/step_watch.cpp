#include "tools/deployment/machine/step_watch.hpp"

#include <sys/wait.h>

#include <sstream>
#include <utility>

#include "base/programs.hpp"
#include "server/node/running_settings.hpp"
#include "tools/deployment/package.hpp"

namespace troupe::tools::deployment {

step_watch step_watch::restart(int timeout_s, const std::filesystem::path& package) {
  step_watch watch(timeout_s);
  watch.is_restart_ = true;
  if (!package.empty() && !install_package(package, timeout_s)) {
    watch.failure_ = "has not taken the package, because its installation has failed";
    return watch;
  }
  const auto former = std::exchange(watch.invocation_, service_invocation());
  if (!package.empty() && !watch.invocation_.empty() && watch.invocation_ != former) return watch;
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

step_watch step_watch::reload(int timeout_s) {
  step_watch watch(timeout_s);
  const auto process = service_process();
  const auto before = actors::read_running_settings(process);
  control_service("reload");
  // systemctl only sends the signal.
  auto now = before;
  const auto obstacle = await_no_obstacle(watch.timeout_ms_, [&] {
    now = actors::read_running_settings(process);
    return before && now && now->reloads == before->reloads ? "the node reloads its files" : "";
  });
  if (!obstacle.empty())
    watch.failure_ = "has not reloaded its files within " + std::to_string(timeout_s) + " seconds";
  else if (now && now->has_reload_failed)
    watch.failure_ = "has failed to reload its files";
  return watch;
}

node_observation step_watch::observe() const {
  if (!failure_.empty()) return {.failure = failure_};
  if (service_invocation() != invocation_) return {.failure = "has exited"};
  return observe_node();
}

step_verdict step_watch::await_verdict(judged_step step) {
  constexpr std::int64_t restart_settle_ms = 2'000;
  step.settle_ms = is_restart_ ? restart_settle_ms : 0;
  auto stable_since_ms = steady_clock_ms();
  const auto verdict = [&](bool is_late) {
    return judge_step(step, last_, steady_clock_ms() - stable_since_ms, is_late);
  };
  const auto obstacle = await_no_obstacle(timeout_ms_, [&] {
    const auto earlier = std::exchange(last_, observe());
    if (!earlier.is_in_sync || earlier.write_refusal.empty() != last_.write_refusal.empty())
      stable_since_ms = steady_clock_ms();
    if (verdict(false).outcome != step_outcome::wait) return std::string();
    return last_.is_in_sync ? std::string("the node has only just caught up") : last_.obstacle;
  });
  return verdict(!obstacle.empty());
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

}  // namespace troupe::tools::deployment
