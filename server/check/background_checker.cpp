#include "server/check/background_checker.hpp"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <system_error>
#include <thread>
#include <utility>

#include "server/check/restart_check.hpp"

namespace troupe::actors {

namespace {

/// The status needs no login, so it must not quote an invalid value, which may be a password.
configuration_result without_quoted_values(configuration_result loaded) {
  for (auto& error : loaded.errors) error = error.substr(0, error.find(" (found "));
  return loaded;
}

status::restart_result check_running_node(const reload_source& source, std::vector<std::string>& logged_warnings,
                                          std::stop_token stop) {
  // The backup actor watches the repository, and a node restarts without it.
  const auto result =
      check_restart([&] { return without_quoted_values(source.load()); },
                    {.held = held_ports::of_process(::getpid()), .checks_repository = false, .stop = std::move(stop)});
  status::restart_result reported;
  if (!result.errors.empty()) reported.error = result.errors.front();
  for (const auto& [peer, reason] : result.refusals) reported.refusals.push_back({peer, reason});
  // A failed check is repeated every few seconds, so the warnings are logged only when they change.
  if (std::exchange(logged_warnings, result.certificate_warnings) != result.certificate_warnings)
    for (const auto& warning : result.certificate_warnings) spdlog::warn(warning);
  return reported;
}

}  // namespace

background_checker::background_checker(const reload_source& source, watched_certificates certificates,
                                       std::shared_ptr<std::atomic<int>> threads)
    : source_(source), certificates_(std::move(certificates)), threads_(std::move(threads)) {}

std::uint64_t background_checker::changes() const {
  std::uint64_t total = reloads_;
  for (const auto& one : certificates_) total += one ? one->file_changes() : 0;
  return total;
}

void background_checker::start() {
  std::promise<status::restart_result> result;
  result_ = result.get_future();
  auto run = [&source = source_, logged = logged_warnings_, stop = stop_.get_token(), threads = threads_,
              result = std::move(result)]() mutable {
    result.set_value(check_running_node(source, *logged, stop));
    --*threads;
  };
  ++*threads_;
  try {
    std::thread(std::move(run)).detach();
  } catch (const std::system_error& e) {
    --*threads_;
    spdlog::warn(std::string("the restart check cannot start its thread: ") + e.what());
    std::promise<status::restart_result> nothing_found;
    nothing_found.set_value({});
    result_ = nothing_found.get_future();
  }
}

std::optional<status::restart_result> background_checker::take_result() {
  if (!result_.valid() || result_.wait_for(std::chrono::seconds(0)) != std::future_status::ready) return std::nullopt;
  return result_.get();
}

}  // namespace troupe::actors
