#include "persistence/directory/storage.hpp"

#include <kj/exception.h>

#include <algorithm>
#include <array>

#include "base/text.hpp"
#include "cluster/health/disk_budget.hpp"
#include "cluster/members/history_relation.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/opening_plan.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/log/client_writes.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/log/journaled_log.hpp"
#include "persistence/log/log_replay.hpp"
#include "persistence/repair/healing.hpp"
#include "persistence/store/ballast.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

// A crash between the arrival of a leader's checkpoint and reset_log: if it is in place, the log is history of another
// state and goes; if it is not, the former state and its log still fit. That a checkpoint which happens to have the
// same zxid was *written* since does not count (`installed`).
void settle_install(log_store& log, const lmdb_state& state) {
  auto marker = log.unfinished_install();
  if (marker == 0) return;
  zab::persist_op op = zab::begin_install{0};
  if (state.zxid() == marker && state.installed()) op = zab::reset_log{marker};
  log.write({&op, 1});
}

// The current epoch may be below the last record's: a learner writes the history first, in several steps, then the
// epoch (the order whose reverse is ZOOKEEPER-4643). The accepted epoch is on disk before either.
void check_consistency(const std::filesystem::path& directory, const zab::log_state& log, zxid_t checkpoint) {
  auto refuse = [&](const std::string& what) {
    throw data_damage(directory.string() + ": " + what + "; the files come from different times or nodes");
  };
  if (log.current_epoch > log.accepted_epoch)
    refuse("the current epoch " + std::to_string(log.current_epoch) + " is above the accepted epoch " +
           std::to_string(log.accepted_epoch));
  if (epoch_of(log.last) > log.accepted_epoch)
    refuse("the log ends at " + zxid_text(log.last) + ", above the accepted epoch " +
           std::to_string(log.accepted_epoch));
  if (checkpoint > log.last)
    refuse("the checkpoint is at " + zxid_text(checkpoint) + ", but the log ends at " + zxid_text(log.last));
  if (checkpoint < log.base)
    refuse("the checkpoint is at " + zxid_text(checkpoint) + ", but the log begins after " + zxid_text(log.base));
}

/// A commit to LMDB delays the syncs of the journal on the same disk. With equal limits all nodes would commit at the same
/// record. With different ones, the other nodes usually form a quorum meanwhile.
std::size_t staggered_flush_bytes(const storage_settings& settings) {
  constexpr std::array<std::size_t, 7> percent_by_node{55, 100, 77, 127, 89, 113, 67};
  return settings.flush_bytes * percent_by_node[settings.self % percent_by_node.size()] / 100;
}

/// Only the record itself proves that the log before it is the committed history. A log that has lost its last write may end in
/// records that this write had truncated.
bool holds_commit_point(log_store& log, zxid_t point) { return log.find(std::array{point}, 1).missing.empty(); }

/// A replay does not pace its deletes, so their checkpoint may fit only in a second file. The running node does pace them.
bool has_room_to_replay(const std::filesystem::path& directory, volume& on) try {
  const auto state = directory / "state";
  const auto checkpoint = on.open(state / "data.mdb", medium::mode::read);
  return !checkpoint ||
         health::disk_budget::has_room_for_second_file({.free_bytes = on.free_bytes(state)}, checkpoint->size());
} catch (const storage_error&) {
  return true;  // Opening the store reports or repairs that.
}

/// The running node delivers whatever this leaves. A mirror, which has not entered an epoch, replays its log into two trees.
replayed_log replay_committed(const storage_settings& s, medium& on, log_store& log, tree::database& db) {
  if (!s.replays_log || log.state().current_epoch == 0) return {};
  const auto last = read_commit_point(s.directory, on);
  if (last <= db.zxid() || !holds_commit_point(log, last)) return {};
  const auto refusal = [&](const std::string& why) {
    return storage_error("cannot replay the transaction log after " + zxid_text(db.zxid()) + ": " + why +
                         "; `troupe check` examines the data directory, and docs/disaster.md describes the repair");
  };
  try {
    return replay_log(log, db, last, s.on_replaying);
  } catch (const std::logic_error& e) {
    throw refusal(e.what());
  } catch (const kj::Exception& e) {
    throw refusal(e.getDescription().cStr());
  }
}

/// Peers must recognize a fork before the rest of the log is replayed. Only the two ends of each epoch are read.
void add_logged_epochs(storage& out) {
  for (auto after = out.database->zxid(); after < out.committed;) {
    const auto first = out.log->read(after, 1).records;
    if (first.empty()) return;
    const auto next_epoch = make_zxid(epoch_of(first.front().zxid) + 1, 0);
    after = next_epoch > out.committed ? out.committed : out.log->read(next_epoch, 1).position;
    const auto last = out.log->find(std::array{after}, 1).records;
    if (last.empty()) return;
    const auto id = zab::epoch_id_of(last.front());
    // The ids differ in the epoch in which the feature level was raised.
    if (id != zab::epoch_id_of(first.front())) {
      out.epochs = {};
      out.epochs.append(after, id);
    } else if (id != 0 || !out.epochs.empty()) {
      out.epochs.append({id, first.front().zxid, after});
    }
  }
}

void load_epochs(storage& out) {
  try {
    add_logged_epochs(out);
  } catch (const data_damage&) {
    return;  // The replay repairs or reports that record, and completes the chain.
  } catch (const kj::Exception&) {
    return;
  }
}

/// Neither `committed` nor `epochs` ends before the tree.
void load_commit_point(const storage_settings& s, medium& on, storage& out) {
  out.committed = out.database->zxid();
  out.epochs = out.database->epochs();
  const auto point = read_commit_point(s.directory, on);
  if (point <= out.committed) return;
  const bool awaits_repair = std::find(out.damaged.begin(), out.damaged.end(), point) != out.damaged.end();
  if (awaits_repair || holds_commit_point(*out.log, point)) {
    out.committed = point;
    if (out.damaged.empty()) load_epochs(out);
    return;
  }
  if (!out.warning.empty()) out.warning += "; ";
  out.warning += commit_point_path(s.directory).string() + ": transaction " + zxid_text(point) +
                 " was committed, but cannot be read from the transaction log, which ends at " +
                 zxid_text(out.log->state().last) + "; ignoring this commit point. Check the disk for errors";
}

/// With a zoo.cfg the node's data is in dataDir/troupe. It must not serve an empty tree beside the data that was meant for it.
void refuse_misplaced_restore(const directory_state& found, volume& on) {
  const auto& directory = found.path;
  if (directory.filename() != "troupe" || found.has_files_of_a_node() || !last_set_aside(directory, on).empty()) return;
  const auto parent = read_directory(directory.parent_path(), on);
  if (!parent.has_identity || parent.mark->empty() || !parent.is_unassigned()) return;
  throw storage_error(parent.path.string() + ": holds restored data, but this node reads " + directory.string() +
                      "; repeat the restore with --into=" + directory.string());
}

void take_from_member(const directory_state& found, node_id self, medium& on) {
  const auto former = found.owner->value();
  if (!*found.is_copy) mark_borrowed(found.path, former.node, on);
  // The former id of a standalone node is free, so an empty node that takes it has not lost any data.
  if (!*found.members) on.move(found.path / reached_file, {});
  // The directory's own identity comes last, so that the next start repeats an interrupted run.
  for (auto [part, owner] : {std::pair(found.path / "log", *found.log_owner),
                             std::pair(found.path / "state", *found.state_owner), std::pair(found.path, former)}) {
    if (!owner.is(former.node, former.ensemble)) continue;
    owner.node = self;
    write_owner(part, owner, on);
  }
  // After a mistyped id, the files are the original of their node again.
  if (*found.borrowed_from == self) mark_original(found.path, on);
}

/// The stores have an identity of their own, so that one which was swapped for another node's is known.
void identify_stores(const directory_state& found, const storage_settings& s, medium& on) {
  for (const auto& [part, owner] : {std::pair("log", *found.log_owner), std::pair("state", *found.state_owner)}) {
    if (owner.node != 0) continue;
    on.move(s.directory / part / identity_file, {});  // It may be corrupt.
    write_identity(s.directory / part, s.ensemble, s.self, on);
  }
}

/// A copy gets a new id, which the node stores only when it enters an epoch. Until then the operator can declare the copy to be
/// the original.
void establish_instance(const directory_state& found, medium& on, storage& out) {
  out.copied = *found.is_copy;
  out.instance = out.copied ? 0 : found.instance->value_or(0);
  const bool is_known = out.instance != 0;
  if (!is_known) out.instance = zab::make_instance(on.fresh_id(), out.log->state().current_epoch != 0);
  if (out.copied) return;
  if (!is_known && *found.instance)
    append_item(out.warning, "; ",
                (found.path / instance_file).string() +
                    ": is corrupt, so this node gets a new instance id. It votes again once the other voters have "
                    "committed that id");
  if (!is_known) write_instance(found.path, out.instance, on);
  mark_original(found.path, on);
}

/// It is stored before the node opens its peer port.
zxid_t establish_origin(const directory_state& found, bool decides_alone, zxid_t last, medium& on) {
  const auto& origin = *found.origin;
  if (origin && origin->is_shared) write_origin(found.path, {origin->zxid}, on);
  if (origin) return origin->zxid;
  if (decides_alone) return 0;
  // A log that names the members was written together with them.
  const zxid_t first = *found.members ? 0 : last;
  write_origin(found.path, {first}, on);
  return first;
}

void complete_small_files(const storage_settings& s, medium& on, storage& out) {
  const auto found = read_directory(s.directory, on);
  const auto last = out.log->state().last;
  identify_stores(found, s, on);
  establish_instance(found, on, out);
  out.origin = establish_origin(found, s.decides_alone, last, on);
  out.migrated = *found.origin && (*found.origin)->is_migrated;
  out.reached = *found.reached;
  out.memories = *found.memories;
  out.is_new = !out.lost && !out.copied && found.is_new;
  // Restored data has rules of its own (actors/peer/admission.hpp), and the members of an ensemble in use need no search.
  const auto members = found.members.or_if_corrupt({});
  const bool may_have_run_alone = !members || members->voters() == 1 || is_unwritten(*out.database);
  if (s.replays_log && !s.standalone && found.mark->empty() && may_have_run_alone)
    out.last_client_write = find_last_client_write(*out.log, *out.database);
  if (s.standalone && (last == 0 || found.history->id == 0)) write_history_file(s.directory, {on.fresh_id()}, on);
}

}  // namespace

void open_stores(const storage_settings& s, medium& on, storage& out) {
  journaled_log_settings log_settings;
  log_settings.directory = s.directory / "log";
  log_settings.map_size_bytes = s.map_size_bytes;
  log_settings.journal_bytes = s.journal_bytes;
  log_settings.flush_bytes = staggered_flush_bytes(s);
  log_settings.mendable = s.heals;
  auto log = std::make_unique<journaled_log>(log_settings, on);
  auto state = std::make_unique<lmdb_state>(s.directory / "state", s.map_size_bytes, on);
  settle_install(*log, *state);
  check_consistency(s.directory, log->state(), state->zxid());
  out.database = state->load(s.on_loading);
  out.checkpoint_znodes = out.database->node_count();
  out.replayed = replay_committed(s, on, *log, *out.database);
  out.log = std::move(log), out.state = std::move(state);
}

zab::log_state state_of(const storage& s) {
  auto out = s.log->state();
  out.lost = s.lost;
  out.damaged = s.damaged;
  out.is_new = s.is_new;
  out.copied = s.copied;
  out.reached = s.reached;
  out.memories = s.memories;
  out.origin = s.origin;
  out.migrated = s.migrated;
  out.committed = s.committed;
  out.epochs = s.epochs;
  out.last_client_write = s.last_client_write;
  return out;
}

opening_plan check_and_plan(const directory_state& found, const storage_settings& s, volume& on) {
  refuse_misplaced_restore(found, on);
  refuse_unfinished(found, on);
  return plan_opening(found, s);
}

storage open_storage(const storage_settings& s, volume& on) {
  on.has_directory(s.directory);
  check_and_plan(read_directory(s.directory, on), s, on);  // A node that is refused creates nothing.
  on.make_directory(s.directory);
  storage out;
  out.lock = on.lock(s.directory, volume::lock_kind::exclusive);
  const auto found = read_directory(s.directory, on);
  const auto plan = check_and_plan(found, s, on);
  if (plan.releases_origin) on.move(s.directory / origin_file, {});
  if (plan.takes_from_member) take_from_member(found, s.self, on);
  // Every start with peers writes this file, but a resync may come before the first.
  if (found.wants_resync && !*found.origin) write_origin(s.directory, {}, on);
  if (!plan.reason_to_repair.empty())
    out.healing = set_stores_aside(s.directory, plan.reason_to_repair, plan.more_to_set_aside, on);
  // A node that follows a restore or a recovery has shown that the new data fits, and no node serves until it starts.
  const bool follows_order = !found.has_data() && found.last_order.or_if_corrupt(std::nullopt).has_value();
  // A node that has discarded its data for a snapshot has freed all that it can.
  const bool is_repairing = found.repair_step.or_if_corrupt(1) != 0;
  out.warning = check_free_space(s.directory, on.free_bytes(s.directory), s.min_free_bytes,
                                 plan.has_data || follows_order || is_repairing);
  if (plan.takes_from_member)
    append_item(out.warning, "; ",
                s.directory.string() + ": was copied from " + found.owner_text() + ", and now belongs to this node");
  if (plan.writes_identity)
    write_identity(s.directory, s.ensemble, s.self, on);
  else
    mark_level(s.directory, base_level,
               on);  // The stores write only the newest formats, whatever the level of the tree.
  if (found.wants_resync) on.move(s.directory / resync_file, {});
  auto of_stores = s;
  of_stores.replays_log = s.replays_log && has_room_to_replay(s.directory, on);
  open_stores_or_heal(of_stores, on, out);
  complete_small_files(s, on, out);
  load_commit_point(s, on, out);
  if (s.ballast) create_ballast(s.directory, s.min_free_bytes);
  return out;
}

}  // namespace troupe::persistence
