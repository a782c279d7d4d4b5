#include "persistence/backup/operations/replacement_input.hpp"

#include <algorithm>

#include "base/clock.hpp"
#include "cluster/backup/coordinator.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe::backup {

namespace {

/// For an empty repository. On another machine its path differs from the recorded one, and it may not be mounted.
void require_no_backups_expected(environment& env, const std::filesystem::path& data) {
  require_known_repository(env, data);
  const auto name = recorded_backups(env, data).base_name;
  if (name.empty()) return;
  throw persistence::storage_error("it has no base backup, although " + data.string() + " remembers the backup " +
                                   name + "; check its location, and that it is mounted");
}

}  // namespace

orders::node_state state_of_directory(environment& env, const local_node& node) {
  orders::node_state state{.id = node.id, .members = node.listed};
  try {
    const auto files = persistence::read_directory(node.data, env.medium_of(node.data));
    state.data.mark = *files.mark;
    state.fenced_by = files.fenced_by();
    state.members = files.usable_members(node.listed).value_or(node.listed);
  } catch (const std::runtime_error& e) {
    env.warn(e.what());
  }
  return state;
}

repository_view view_repository(environment& env, const std::filesystem::path& configured_data,
                                const std::vector<std::filesystem::path>& data, contents* listing) {
  repository_view view{.named = env.has_repository()};
  if (!view.named) {
    view.remembered = inherit_repository(env, data, false).id != 0;
    return view;
  }
  try {
    auto& from = env.repository();
    member_addresses members;
    for (const auto& directory : data)
      members.append_range(addresses_of(state_of_directory(env, {.data = directory}).members));
    view.lease = read_lease_term(from, members);
    const auto known_archived = known_archived_zxid(env, configured_data);
    auto all = from.list_readable();
    const bool has_head = std::ranges::any_of(data, [&](const auto& one) { return choose_own_head(env, one, all); });
    for (const auto& problem : all.problems) env.warn(problem);
    view.once_held = std::max({known_archived, all.last_listed(), all.last_of_unfinished_successor()});
    if (!all.bases.empty()) view.last_epoch = known_epoch_of(from, all);
    // Files whose manifest is lost still show epochs that the new ensemble must not use again.
    view.last_epoch.epoch = std::max(view.last_epoch.epoch, epoch_of(known_archived_zxid(env, {})));
    for (const auto& [series, state] : all.timelines)
      view.last_epoch.epoch = std::max(view.last_epoch.epoch, epoch_of(state.last));
    if (!has_head) require_one_head(all);
    all.require_newest();
    if (all.bases.empty()) {
      if (!all.problems.empty()) throw corrupted_file(all.problems.back());
      for (const auto& directory : data) require_no_backups_expected(env, directory);
      return view;
    }
    const auto& base = all.bases.back();
    view.end = {base.timeline, base.history, base.epochs, base.epoch, all.end_of(base)};
    if (listing != nullptr) *listing = all;
  } catch (const several_heads& e) {
    view.problem = e.what();
    view.is_forked = true;
  } catch (const std::runtime_error& e) {
    view.problem = e.what();
  }
  return view;
}

void await_lease_expiry(environment& env, lease_term term, std::int64_t surveyed_ms) {
  constexpr std::int64_t pause_ms = 500;
  // A survivor that took the backups goes on for a while without its quorum.
  const auto survivors_end_ms = surveyed_ms + coordinator_settings{}.give_up_ms + 4 * pause_ms;
  // A clock that runs ahead on the holder must not prolong the wait.
  const auto end_of = [](const lease_term& one, std::int64_t seen_ms) {
    return one.expires_ms - std::max<std::int64_t>(one.written_ms - seen_ms, 0);
  };
  auto end_ms = end_of(term, surveyed_ms);
  for (;; env.sleep_ms(pause_ms)) {
    const auto now_ms = env.now_ms();
    const auto latest = read_lease_term(env.repository(), term.watched);
    if (latest.expires_ms != 0 && latest != term) {
      if (std::min(latest.written_ms, now_ms) > survivors_end_ms)
        throw std::runtime_error(
            "the unreachable nodes are alive: they renewed their lease on the backup repository at " +
            utc_text(latest.written_ms) +
            ". Nothing was changed; repair the network, or stop those nodes. --ignore-lease goes on all the same: "
            "both sides then serve until they meet, and the later writes of the other side are lost");
      term = latest;
      end_ms = end_of(term, now_ms);
    }
    if (now_ms >= end_ms) return;
  }
}

}  // namespace troupe::backup
