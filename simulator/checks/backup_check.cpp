#include "simulator/checks/backup_check.hpp"

#include <algorithm>
#include <vector>

#include "persistence/backup/repository/restoring.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "simulator/checks/tree_hash.hpp"
#include "simulator/recovery/oracle.hpp"

namespace troupe::sim {

backup_check::backup_check(world& w, ensemble& e, memory_repository& repository)
    : world_(w), nodes_(e), repository_(repository), chance_(w.chance_of("restored moments")) {}

void backup_check::on_listed(const backup::archive_state& state) {
  const auto end = repository_.end_of_last_log_file(backup::series_of(state.base_name));
  if (!state.restorable() || end <= state.archived) return;
  world_.count("gap in the archive found");
  if (state.gaps == 0 && state.failed_verifications == 0)
    world_.breach("backups_current", "the archived log has a gap between " + persistence::zxid_text(state.archived) +
                                         " and " + persistence::zxid_text(end) + ", and it is not reported");
}

void backup_check::on_test_passed(const backup::contents& tested) {
  const auto& base = tested.bases.back();
  restore(repository_.inspect(), tested, base, tested.end_of(base), true);
}

void backup_check::on_stopped(const backup::node_files& node, zxid_t committed, const backup::archive_state& known) {
  if (repository_.ever_disturbed() || known.base_name.empty()) return;
  auto store = repository_.inspect();
  auto all = store.list(backup::series_of(known.base_name));
  store.read_leases(all.timelines);
  // A node that has not heard of the token cannot tell its own timeline from that of its original.
  const auto& lease = all.timelines[all.series].lease;
  if (known.lease_token == 0 || (lease && lease->token != known.lease_token)) return;
  backup::node_log log(node);
  const auto id = log.lineage_at(committed).history.id;
  if (all.bases.empty() || id == 0 || all.bases.back().history.id != id || log.is_replaced()) return;
  const auto end = all.end_of(all.bases.back());
  if (end >= committed) return world_.count("log archived at a graceful stop");
  // A trimmed record stays on disk until its whole page is trimmed, but the log cannot be read from there.
  if (log.record_at(end) && log.read(end, end, [](const log_record&) { return false; }))
    world_.breach("backups_current", node.data.string() + " has stopped at " + persistence::zxid_text(committed) +
                                         ", and the archive ends at " + persistence::zxid_text(end));
}

void backup_check::restore_reported(const backup::archive_state& state, bool verified) {
  if (!state.restorable()) return;
  auto store = repository_.inspect();
  const auto all = store.list(backup::series_of(state.base_name));
  const bool must_succeed = verified || !repository_.ever_disturbed();
  const auto base = std::find_if(all.bases.begin(), all.bases.end(),
                                 [&](const backup::manifest& m) { return m.name == state.base_name; });
  if (base == all.bases.end()) {
    if (must_succeed) breach("the backup " + state.base_name + " is reported, and is not in the repository");
    return;
  }
  restore(store, all, *base, state.archived, must_succeed);
  std::vector<zxid_t> moments;
  for (const auto& record : nodes_.watch().committed())
    if (state.restorable_from <= record.zxid && record.zxid < state.archived) moments.push_back(record.zxid);
  if (!moments.empty()) restore(store, all, *base, moments[chance_.draw(moments.size())], must_succeed);
  if (repository_.ever_disturbed()) restore_latest(store, all);
}

void backup_check::restore_at_random() {
  constexpr int moments = 3;
  const auto& committed = nodes_.watch().committed();
  auto store = repository_.inspect();
  const auto all = store.list();
  const bool intact = !repository_.ever_disturbed();
  if (intact && !all.problems.empty()) breach(all.problems.front());
  for (const auto& base : all.bases)
    for (const auto end : {base.checkpoint, base.last, all.end_of(base)})
      if (end != 0) restore(store, all, base, end, intact);
  for (int i = 0; i < moments && !committed.empty(); ++i) {
    const auto zxid = committed[chance_.draw(committed.size())].zxid;
    if (const auto base = backup::choose(all, {zxid, {}}))
      restore(store, all, *base, zxid, intact);
    else
      world_.count("moment that no backup reaches");
  }
}

void backup_check::restore(const backup::store& store, const backup::contents& all, const backup::manifest& base,
                           zxid_t zxid, bool must_succeed) {
  const auto moment = "the backup " + base.name + ", restored to " + persistence::zxid_text(zxid) + ", ";
  std::unique_ptr<backup::restored_tree> restored;
  try {
    restored = backup::restore(store, all, base, {zxid, {}});
  } catch (const std::exception& e) {
    if (must_succeed) breach(moment + "fails: " + e.what());
    return world_.count("restore that fails by damage");
  }
  const auto& tree = restored->tree();
  if (tree.zxid() != zxid) return breach(moment + "ends at " + persistence::zxid_text(tree.zxid()));
  if (world_.set.recovery != 0) oracle(world_, nodes_).require_tree(tree, zxid);
  restored_.emplace(zxid, tree_hash(tree));
  world_.count("moment restored");
}

/// Whoever asks for everything gets everything, or an error.
void backup_check::restore_latest(const backup::store& store, const backup::contents& all) {
  zxid_t reached = 0;
  try {
    reached = backup::restore(store, all, all.bases.back(), {})->tree().zxid();
  } catch (const std::exception&) {
    return;
  }
  if (reached < repository_.end_of_last_log_file(all.series))
    breach("a restore silently ends at " + persistence::zxid_text(reached) + ", before the end of the archived log");
}

void backup_check::judge() {
  tree::database history;
  std::vector<tree::applied_change> changes;
  for (const auto& record : nodes_.watch().committed()) {
    persistence::apply_record(history, record, changes);
    const auto [first, last] = restored_.equal_range(record.zxid);
    if (first == last) continue;
    const auto expected = tree_hash(history);
    if (std::any_of(first, last, [&](const auto& entry) { return entry.second != expected; }))
      breach("a backup restored to " + persistence::zxid_text(record.zxid) + " is not the tree of the history");
    restored_.erase(first, last);
  }
  // The oracle has judged the moments that a restore has undone since.
  if (nodes_.lineage() != 0)
    std::erase_if(restored_, [&](const auto& entry) { return nodes_.watch().history_up_to(entry.first).empty(); });
  if (!restored_.empty())
    breach("a backup leads to " + persistence::zxid_text(restored_.begin()->first) + ", which was never committed");
}

}  // namespace troupe::sim
