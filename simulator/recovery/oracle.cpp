#include "simulator/recovery/oracle.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "cluster/members/members_record.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/directory/new_history.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "schema/flat_message.hpp"
#include "simulator/checks/tree_hash.hpp"
#include "simulator/disk/memory_store.hpp"

namespace troupe::sim {

std::unique_ptr<tree::database> oracle::tree_at(zxid_t zxid) const {
  auto tree = std::make_unique<tree::database>();
  std::vector<tree::applied_change> changes;
  for (const auto& record : nodes_.history_up_to(zxid)) persistence::apply_record(*tree, record, changes);
  if (tree->zxid() != zxid) wrong_loss("no node has ever logged " + to_hex(zxid));
  return tree;
}

void oracle::require_tree(const tree::database& tree, zxid_t announced) const {
  if (tree.zxid() != announced || tree_hash(tree) != tree_hash(*tree_at(announced)))
    wrong_loss("the tree at " + to_hex(tree.zxid()) + " is not that of the history at " + to_hex(announced));
}

void oracle::require_point(const backup::moment& asked, const backup::restore_point& point,
                           const backup::contents& before) const {
  const auto ends = "a restore ends at " + to_hex(point.zxid);
  if (point.zxid < before.last_listed() && point.left_out_until < before.last_listed())
    wrong_loss(ends + ", and does not announce the loss up to " + to_hex(before.last_listed()));
  if (asked.zxid && point.zxid != *asked.zxid) wrong_loss(ends + " instead of " + to_hex(*asked.zxid));
  if (asked.zxid) return;
  for (const auto& range : backup::coverage_of(before).ranges) {
    if (point.zxid < range.first || point.zxid > range.last) continue;
    for (const auto& record : nodes_.history_up_to(range.last)) {
      if (asked.time_ms && members::read_members(record)) continue;  // No restore keeps the members.
      const auto time_ms = backup::time_of(record);
      if (record.zxid > point.zxid && time_ms != 0 && time_ms <= asked.time_ms.value_or(INT64_MAX))
        wrong_loss(ends + ", without " + to_hex(record.zxid) + " from before the requested time");
    }
  }
}

log_records oracle::require_created(const command_machine& machine, zxid_t announced) const {
  const auto expected = tree_at(announced);
  const auto epoch = machine.created().begin()->second->durable().state().current_epoch;
  persistence::memory_state unused;
  auto history = nodes_.history_up_to(announced);
  history.push_back(persistence::begin_new_history(*expected, epoch, unused));
  for (const auto& [id, device] : machine.created()) {
    const auto settings = small_storage(id);
    persistence::lmdb_state state(settings.directory / "state", settings.map_size_bytes, device->medium());
    if (state.zxid() != expected->zxid() || tree_hash(*state.load()) != tree_hash(*expected))
      wrong_loss("the new directory of node " + std::to_string(id) + " does not have the tree of " + to_hex(announced));
  }
  return history;
}

void oracle::require_deletion(const backup::undelete_plan& plan, const std::string& path, zxid_t last_deleted) const {
  const auto& found = plan.undone.value();
  if (found.last.zxid < last_deleted)
    wrong_loss("undelete undoes " + to_hex(found.last.zxid) + ", but " + path + " was deleted again at " +
               to_hex(last_deleted));
  const auto history = nodes_.history_up_to(found.first.zxid);
  require_tree(plan.earlier->tree(), history.size() < 2 ? 0 : history[history.size() - 2].zxid);
}

std::set<std::string> oracle::changed_since(zxid_t zxid, const std::set<zxid_t>& except) const {
  std::set<std::string> paths;
  for (const auto& record : nodes_.watch().committed()) {
    if (record.zxid <= zxid || except.contains(record.zxid)) continue;
    wire::flat_message message(record.payload);
    for (const auto change : message.get<wire::Transaction>().getChanges())
      if (!change.isCheck()) paths.emplace(wire::view(change.getPath()));
  }
  return paths;
}

void oracle::require_undeleted(const undelete_writes& done) const {
  const auto before = tree_at(nodes_.history_up_to(done.begun_at).empty() ? done.earlier.zxid() : done.begun_at);
  const auto after = tree_at(nodes_.watch().last_committed());
  const auto contested = changed_since(before->zxid(), done.transactions);
  const auto is_there = [&](const tree::database& from, const std::string& path, const tree::znode& node) {
    const auto* found = after->find(path);
    if (found == nullptr) return false;
    const auto wanted = subtrees::line_of(from, path, node);
    const auto now = subtrees::line_of(*after, path, *found);
    return now.data == wanted.data && (now.acl == wanted.acl || done.plan.unknown_acls.contains(path));
  };
  tree::walk(done.earlier, done.top, [&](const std::string& path, const tree::znode& node) {
    if (contested.contains(path) || done.earlier.stat_of(node).ephemeral_owner != 0 || path.starts_with("/zookeeper"))
      return;
    if (!is_there(done.earlier, path, node)) return wrong_loss("undelete has not brought back " + path);
    if (after->creates_of(*after->find(path)) < done.earlier.creates_of(node))
      wrong_loss("after undelete, the sequence numbers below " + path + " would repeat");
  });
  tree::walk(*before, "/", [&](const std::string& path, const tree::znode& node) {
    if (contested.contains(path) || path.starts_with("/zookeeper") || is_there(*before, path, node)) return;
    if (!done.plan.writes.contains(path) && std::ranges::count(done.plan.removals, path) == 0)
      wrong_loss("undelete has changed " + path + ", which is not in its plan");
    if (before->stat_of(node).czxid > done.earlier.zxid() && !done.choices.overwrite && !done.choices.remove_later)
      wrong_loss("undelete has overwritten the newer znode " + path);
  });
}

void oracle::require_new_epoch(const log_records& history, epoch_t shown) const {
  if (epoch_of(history.back().zxid) > shown) return;
  wrong_loss("the new ensemble begins at " + to_hex(history.back().zxid) + ", although its inputs show the epoch " +
             std::to_string(shown));
}

void oracle::require_restorable(backup::store store, bool intact, random_stream& chance) const {
  const auto all = store.list_readable();
  for (const auto& range : backup::intact_coverage_of(all).ranges) {
    auto moments = nodes_.history_up_to(range.last);
    std::erase_if(moments, [&](const auto& record) { return record.zxid < range.first; });
    if (moments.empty()) continue;
    for (const auto zxid : {moments.front().zxid, moments[chance.draw(moments.size())].zxid, range.last}) {
      try {
        const backup::moment when{.zxid = zxid};
        require_tree(backup::restore(store, all, backup::choose_base(all, "", when), when)->tree(), zxid);
      } catch (const persistence::storage_error& e) {
        if (intact) world_.breach("listed_is_restorable", to_hex(zxid) + " is listed as restorable: " + e.what());
      }
    }
  }
}

void oracle::on_failure(const std::string& command, const std::string& error, bool inputs_intact) const {
  if (inputs_intact) world_.breach("intact_inputs_suffice", command + " fails: " + error);
}

bool oracle::is_ambiguous(const backup::moment& when, const std::vector<backup::restorable_range>& earlier) const {
  std::map<zxid_t, log_record> records;
  for (const auto& record : nodes_.watch().committed()) records.emplace(record.zxid, record);
  for (const auto& range : earlier)
    for (const auto& record : nodes_.history_up_to(range.last)) records.emplace(record.zxid, record);
  bool has_passed = false;
  for (const auto& [zxid, record] : records) {
    const auto time_ms = backup::time_of(record);
    if (time_ms > when.time_ms.value_or(INT64_MAX))
      has_passed = true;
    else if (has_passed && time_ms != 0 && !members::read_members(record))
      return true;
  }
  return false;
}

zxid_t oracle::recoverable_from(const std::vector<remains>& all) const {
  zxid_t reached = 0;
  for (const auto& one : all)
    if (one.checkpoint_intact) reached = std::max(reached, one.checkpoint);
  if (std::ranges::none_of(all, &remains::checkpoint_intact)) return 0;
  auto logs = all;
  std::ranges::sort(logs, {}, &remains::log_after);
  for (const auto& one : logs) {
    if (!one.log_intact || one.log_after > reached) continue;
    for (const auto& record : nodes_.history_up_to(one.log_last))
      if (nodes_.watch().is_committed(record.zxid)) reached = std::max(reached, record.zxid);
  }
  return reached;
}

void oracle::require_recovered(zxid_t recovered, zxid_t recoverable) const {
  if (recoverable == 0 ||
      std::ranges::binary_search(nodes_.history_up_to(recovered), recoverable, {}, &log_record::zxid))
    return;
  world_.breach("intact_inputs_suffice",
                "recover ends at " + to_hex(recovered) + ", but intact files lead to " + to_hex(recoverable));
}

void oracle::require_agreement(const std::string& check_error, const std::string& start_error, bool corrupted) const {
  if (check_error.empty() && !start_error.empty())
    world_.breach("check_agrees_with_start", "check passes, but the start reports: " + start_error);
  // A start does not read the records before the checkpoint, so `check` may find more.
  if (!check_error.empty() && start_error.empty() && !corrupted)
    world_.breach("check_agrees_with_start", "a node starts on intact files, but check reports: " + check_error);
}

}  // namespace troupe::sim
