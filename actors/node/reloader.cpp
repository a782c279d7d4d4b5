#include "actors/node/reloader.hpp"

#include <spdlog/spdlog.h>

#include <exception>
#include <utility>

#include "actors/config/key.hpp"

namespace troupe {

reloader::reloader(const reload_source& source, hook on_change)
    : source_(source),
      on_change_(std::move(on_change)),
      follows_file_(source.at_start.members_from_file),
      thread_([this] { run(); }) {}

reloader::~reloader() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void reloader::add(std::string what, hook apply, const std::vector<std::string>& keys) {
  hooks_.push_back({std::move(what), std::move(apply)});
  reloaded_keys_.insert(keys.begin(), keys.end());
}

void reloader::request() {
  {
    const std::lock_guard lock(mutex_);
    requested_ = true;
  }
  changed_.notify_one();
}

void reloader::run() {
  constexpr std::chrono::milliseconds watch_interval{500};
  const auto is_called = [this] { return requested_ || stopping_; };
  for (;;) {
    std::unique_lock lock(mutex_);
    if (follows_file_)
      changed_.wait_for(lock, watch_interval, is_called);
    else
      changed_.wait(lock, is_called);
    if (stopping_) return;
    const bool is_requested = std::exchange(requested_, false);
    lock.unlock();
    try {
      if (is_requested)
        reload();
      else
        watch_file();
    } catch (const std::exception& e) {
      spdlog::error(fmt::format("reload failed: {}", e.what()));
    }
  }
}

void reloader::watch_file() {
  const auto& file = source_.flags.file;
  std::error_code error;
  const std::pair now(std::filesystem::last_write_time(file, error), std::filesystem::file_size(file, error));
  if (error || std::exchange(seen_file_, now) == now) return;
  const auto fresh = source_.load();
  if (!fresh.errors.empty())
    spdlog::warn("the configuration file has changed, but its addresses are not used: " + fresh.errors.front());
  else if (fresh.config.members_from_file)
    on_change_(fresh.config);
}

void reloader::reload() {
  const auto fresh = source_.load();
  if (!fresh.errors.empty()) {
    for (const auto& error : fresh.errors) spdlog::error("reload: " + error);
    spdlog::error("reload failed: the configuration has errors, so nothing was changed");
    return;
  }
  follows_file_ = fresh.config.members_from_file;
  std::size_t failures = 0;
  for (const auto& [what, apply] : hooks_) {
    try {
      apply(fresh.config);
    } catch (const std::exception& e) {
      ++failures;
      spdlog::error(fmt::format("reload: keeping the old values of {}: {}", what, e.what()));
    }
  }
  warn_of_other_changes(fresh.config);
  if (failures == 0) {
    spdlog::info("reload complete");
  } else {
    spdlog::error(fmt::format("reload failed for {} of {} parts; the others were applied", failures, hooks_.size()));
  }
}

void reloader::warn_of_other_changes(const node_config& fresh) const {
  for (const auto& row : keys::node_keys()) {
    if (reloaded_keys_.contains(row.name) || row.print(fresh) == row.print(source_.at_start)) continue;
    if (row.name == "members" && fresh.members_from_file) continue;
    if (row.name == "members")
      spdlog::info("reload: 'members' is read at the next start; only `troupe member` changes a running ensemble");
    else
      spdlog::warn(fmt::format("reload: '{}' has changed, which needs a restart", row.name));
  }
}

}  // namespace troupe
