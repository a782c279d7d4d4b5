#include "persistence/directory/storage.hpp"

#include <kj/exception.h>

#include <algorithm>
#include <array>

#include "base/text.hpp"
#include "cluster/members/history_relation.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/history_file.hpp"
#include "persistence/directory/instance_file.hpp"
#include "persistence/directory/known_members.hpp"
#include "persistence/directory/member_memory_file.hpp"
#include "persistence/directory/older_copies.hpp"
#include "persistence/directory/origin.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/log/journaled_log.hpp"
#include "persistence/repair/healing.hpp"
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

/// Peers must recognize a fork before the log is replayed. Only the two ends of each epoch are read.
void add_logged_epochs(storage& out) {
  for (auto after = out.state->zxid(); after < out.committed;) {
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

/// With a zoo.cfg the node's data is in dataDir/troupe. It must not serve an empty tree beside the data that was meant for it.
void refuse_misplaced_restore(const std::filesystem::path& directory) {
  const auto parent = directory.parent_path();
  if (directory.filename() != "troupe" || has_files_of_a_node(directory) || !last_set_aside(directory).empty()) return;
  if (!system_medium().exists(parent / mark_file) || !belongs_to_nobody(parent)) return;
  throw storage_error(parent.string() + ": holds restored data, but this node reads " + directory.string() +
                      "; repeat the restore with --into=" + directory.string());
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
  out.database = state->load();
  out.log = std::move(log), out.state = std::move(state);
}

void look_for_copy(const storage_settings& s, medium& on, storage& out) {
  out.reached = read_reached(s.directory, on);
  out.memories = read_member_memories(s.directory, on);
  out.copied = is_copy(s.directory, on);
  const auto instance = establish_instance(s.directory, out.copied, out.log->state().current_epoch != 0, on);
  out.instance = instance.id;
  if (!instance.warning.empty()) append_item(out.warning, "; ", instance.warning);
  if (!out.copied) mark_original(s.directory, on);
  out.origin = establish_origin(s.directory, s.decides_alone, out.log->state().last, on);
  out.is_new = !out.lost && !out.copied && is_marked_new(s.directory, on);
  if (s.standalone && (out.log->state().last == 0 || read_history_file(s.directory, on).id == 0))
    write_history_file(s.directory, {on.fresh_id()}, on);
}

void load_commit_point(const storage_settings& s, medium& on, storage& out) {
  out.committed = out.state->zxid();
  if (out.database) out.epochs = out.database->epochs();
  const auto point = read_commit_point(s.directory, on);
  if (point <= out.committed) return;
  // Only the record itself proves that the log before it is the committed history. A log that has lost its last write
  // may end in records that this write had truncated.
  const bool awaits_repair = std::find(out.damaged.begin(), out.damaged.end(), point) != out.damaged.end();
  if (awaits_repair || out.log->find(std::array{point}, 1).missing.empty()) {
    out.committed = point;
    if (out.damaged.empty()) load_epochs(out);
    return;
  }
  if (!out.warning.empty()) out.warning += "; ";
  out.warning += commit_point_path(s.directory).string() + ": transaction " + zxid_text(point) +
                 " was committed, but cannot be read from the transaction log, which ends at " +
                 zxid_text(out.log->state().last) + "; ignoring this commit point. Check the disk for errors";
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
  out.committed = s.committed;
  out.epochs = s.epochs;
  return out;
}

storage open_storage(const storage_settings& s) {
  // Damage is dealt with below, once the directory is ours.
  auto founded = [&] {
    try {
      return belongs_to_nobody(s.directory);
    } catch (const data_damage&) {
      return false;
    }
  };
  // ZooKeeper's operators seed a node with a copy of another node's files. As a copy it gets a new instance id, and is not
  // trusted to have all that this node has acknowledged. That also makes a mistyped id harmless.
  const auto is_seeded = [&] {
    return !s.decides_alone && is_of_another_member(s.directory, s.ensemble, s.self) &&
           (is_copy(s.directory) || (read_known_members(s.directory) && std::filesystem::exists(s.directory / "log")));
  };
  refuse_misplaced_restore(s.directory);
  if (check_directory(s.directory)) {
    refuse_unfinished(s.directory);
    try {
      if (!founded() && !is_seeded()) check_identity(s.directory, s.ensemble, s.self);
    } catch (const data_damage&) {
      if (!s.heals) throw;
    }
  }
  make_directory(s.directory);
  storage out;
  out.lock = lock_directory(s.directory);
  if (founded()) write_identity(s.directory, s.ensemble, s.self);
  const auto seeded_from = is_seeded() ? describe_owner(s.directory, system_medium()) : "";
  if (!seeded_from.empty()) reassign_directory(s.directory, s.self);
  const bool has_data = identify_or_heal(s, system_medium());
  out.warning = check_free_space(s.directory, free_bytes(s.directory), s.min_free_bytes, has_data);
  if (!seeded_from.empty())
    append_item(out.warning, "; ",
                s.directory.string() + ": was copied from " + seeded_from + ", and now belongs to this node");
  if (!has_data) write_identity(s.directory, s.ensemble, s.self);  // not for one that was refused
  refuse_lone_voter(s.directory, s.decides_alone);
  out.healing = heal_if_swapped(s);
  for (auto part : {"log", "state"}) make_directory(s.directory / part);
  open_stores_or_heal(s, system_medium(), out);
  identify_parts(s.directory, s.ensemble, s.self);
  look_for_copy(s, system_medium(), out);
  load_commit_point(s, system_medium(), out);
  if (s.ballast) create_ballast(s.directory, s.min_free_bytes);
  return out;
}

}  // namespace troupe::persistence
