#include "server/node/reloader.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <exception>
#include <iterator>
#include <utility>

#include "server/config/key.hpp"

namespace troupe {

reloader::reloader(const reload_source& source)
    : source_(source),
      running_({effective_settings(source.at_start, source.caf_at_start), source.flags.settings,
                source.at_start.data_dir.string()}),
      thread_([this] { run(); }) {}

reloader::~reloader() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  thread_.join();
}

void reloader::add(std::string what, hook apply) { hooks_.push_back({std::move(what), std::move(apply)}); }

void reloader::request() {
  {
    const std::lock_guard lock(mutex_);
    requested_ = true;
  }
  changed_.notify_one();
}

void reloader::inspect(hook look) {
  {
    const std::lock_guard lock(mutex_);
    inspection_ = std::move(look);
  }
  changed_.notify_one();
}

void reloader::run() {
  for (;;) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return requested_ || inspection_ || stopping_; });
    if (stopping_) return;
    const bool is_requested = std::exchange(requested_, false);
    const auto look = is_requested ? hook() : std::exchange(inspection_, nullptr);
    lock.unlock();
    std::optional<setting_map> applied;
    try {
      if (is_requested)
        applied = reload();
      else if (const auto fresh = source_.load(); fresh.errors.empty())
        look(fresh.config);
    } catch (const std::exception& e) {
      spdlog::error(fmt::format("{} failed: {}", is_requested ? "reload" : "reading the configuration", e.what()));
    }
    if (is_requested) running_.record_reload(applied);
  }
}

std::optional<setting_map> reloader::reload() {
  const auto fresh = source_.load();
  if (!fresh.errors.empty()) {
    for (const auto& error : fresh.errors) spdlog::error("reload: " + error);
    spdlog::error("reload failed: the configuration has errors, so nothing was changed");
    return std::nullopt;
  }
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
  if (source_.load_caf) warn_of_changes_for_caf(source_.load_caf());
  if (failures != 0) {
    spdlog::error(fmt::format("reload failed for {} of {} parts; the others were applied", failures, hooks_.size()));
    return std::nullopt;
  }
  if (on_current_access_ && !needs_restart_to_narrow(fresh.config)) on_current_access_(fresh.config);
  spdlog::info("reload complete");
  return effective_settings(fresh.config, {});
}

bool reloader::needs_restart_to_narrow(const node_config& fresh) const {
  return std::ranges::any_of(keys::node_keys(), [&](const auto& row) {
    const auto before = row.print(source_.at_start);
    const auto after = row.print(fresh);
    return keys::needs_restart(row.name, before, after) && keys::narrows_access(row, before, after);
  });
}

void reloader::warn_of_other_changes(const node_config& fresh) const {
  for (const auto& row : keys::node_keys()) {
    const auto before = row.print(source_.at_start);
    const auto after = row.print(fresh);
    if (keys::needs_restart(row.name, before, after))
      spdlog::warn(fmt::format("reload: '{}' has changed, which needs a restart", row.name));
    if (row.name == "members" && before != after && !fresh.members_from_file)
      spdlog::info("reload: 'members' is read at the next start; only `troupe member` changes a running ensemble");
  }
}

void reloader::warn_of_changes_for_caf(const caf_settings& fresh) const {
  caf_settings changed;
  std::ranges::set_symmetric_difference(fresh, source_.caf_at_start, std::inserter(changed, changed.end()));
  for (const auto& [key, value] : changed) {
    const auto* consequence = key.starts_with("logger.") ? "has no effect; use 'log-level'" : "needs a restart";
    spdlog::warn(fmt::format("reload: '{}' has changed, which {}", key, consequence));
  }
}

}  // namespace troupe
