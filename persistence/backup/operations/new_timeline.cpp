#include "persistence/backup/operations/new_timeline.hpp"

#include <algorithm>
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/backup/repository/restoring.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/new_history.hpp"
#include "persistence/log/high_water.hpp"

namespace troupe::backup {

static_assert(epochs_ahead >= persistence::epochs_between_histories);

epoch_t first_epoch(const std::vector<known_epoch>& sources, std::int64_t now_ms) {
  std::int64_t first = 0;
  for (const auto& source : sources) {
    const auto age_s = source.time_ms <= 0 ? 0 : std::max<std::int64_t>(now_ms / 1000 - source.time_ms / 1000, 0);
    first = std::max(first, source.epoch + epochs_ahead + age_s);
  }
  if (first > zab::highest_first_epoch)
    throw persistence::storage_error(
        "the new epoch " + std::to_string(first) +
        " is too high; check this machine's clock, or move the tree with `troupe export` and `troupe import`");
  return static_cast<epoch_t>(first);
}

known_epoch known_epoch_of(const store& from, const contents& all) {
  epoch_t epoch = 0;
  for (const auto& base : all.every_base()) epoch = std::max(epoch, base.epoch);
  for (const auto& [series, state] : all.timelines) epoch = std::max(epoch, epoch_of(state.last));
  try {
    return {epoch, std::max(all.bases.back().last_ms, end_time_ms(from, all, coverage_of(all).ranges.back()))};
  } catch (const persistence::storage_error&) {
    // An earlier time only raises the epoch. A restore that needs the file reports the error.
    return {epoch, all.bases.back().last_ms};
  }
}

lineage branch_from(const zab::history_identity& parent, zxid_t branch_zxid, const restore_id& id, epoch_t epoch) {
  auto unique = id;
  unique.epoch = id.epoch.value_or(epoch);
  // An operator may choose the same word for several restores.
  const auto origin = id.epoch ? "" : " " + history_id_text(parent) + " " + std::to_string(branch_zxid);
  return {parent.child(derived_id(unique.text() + origin), branch_zxid), id};
}

void wait_for_next_epoch(environment& env, std::int64_t planned_ms) {
  const auto left_ms = next_epoch_ms(planned_ms) - std::max(planned_ms, env.now_ms());
  if (left_ms > 0) env.sleep_ms(left_ms);
}

inherited_repository inherit_repository(environment& env, const std::vector<std::filesystem::path>& old_data,
                                        bool or_named) {
  for (const auto& data : old_data) {
    const auto recorded = recorded_backups(env, data);
    if (recorded.repository_id != 0) return {recorded.repository_id, recorded.location};
  }
  if (!or_named || !env.has_repository()) return {};
  try {
    return {read_repository_id(env.repository()).value_or(0), env.repository_location()};
  } catch (const persistence::storage_error& e) {
    env.warn(e.what());  // no restore depends on that file
  }
  return {};
}

zab::history_identity parent_in_repository(environment& env, const manifest& base) {
  return parent_identity(base, base.history.id != 0 ? 0 : inherit_repository(env, {}, true).id);
}

epoch_t last_recorded_epoch(environment& env, const std::filesystem::path& data) {
  epoch_t last = 0;
  const auto add = [&](const auto& read) {
    try {
      last = std::max<epoch_t>(last, read(env.medium_of(data)));
    } catch (const std::runtime_error& e) {
      env.warn(std::string("the new epoch is chosen without this file: ") + e.what());
    }
  };
  add([&](persistence::medium& on) { return persistence::read_directory(data, on).mark->epoch.value_or(0); });
  add([&](persistence::medium& on) {
    const auto mark = persistence::high_water::peek(data / "log", on);
    return mark ? mark->accepted_epoch : 0;
  });
  return last;
}

void inherited_repository::record_in(environment& env, const std::filesystem::path& data) const {
  if (id == 0) return;
  try {
    env.record_repository(data, id, location);
  } catch (const persistence::storage_error& e) {
    env.warn(std::string(e.what()) + "; make sure that the backup repository is mounted before this node starts");
  }
}

}  // namespace troupe::backup
