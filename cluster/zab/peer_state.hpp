#pragma once
/// What a node keeps from one conversation to the next, whichever side it is on: its epochs, its log, its links, and
/// what its disk still owes an answer to. Leader and learner work on this one object, one at a time.

#include <algorithm>
#include <bitset>
#include <optional>
#include <string>

#include "cluster/health/disk_speed.hpp"
#include "cluster/health/member_memory.hpp"
#include "cluster/health/transfer_policy.hpp"
#include "cluster/zab/checkpoint_transfers.hpp"
#include "cluster/zab/commit_delay.hpp"
#include "cluster/zab/discovery_quorum.hpp"
#include "cluster/zab/log_window.hpp"
#include "cluster/zab/member_history.hpp"
#include "cluster/zab/own_trees.hpp"
#include "cluster/zab/tree_comparison.hpp"
#include "cluster/zab/voters_reach.hpp"

namespace troupe::zab {

/// Epochs stay in what a signed zxid can hold.
inline constexpr epoch_t max_epoch = 0x7ffffffe;

/// A leader's checkpoint (SNAP) on its way into the place of our own state.
struct checkpoint_install {
  zxid_t zxid = 0;                 ///< what the checkpoint stands for; 0: none is under way
  std::uint32_t index = 0;         ///< of the chunk in hand
  bool in_flight = false;          ///< that chunk is with the state store
  bool last = false;               ///< it is the last one: once handed over it cannot be called back
  std::uint64_t marker = 0;        ///< token of begin_install
  std::optional<snap_chunk> held;  ///< the first chunk, which waits until the marker is on disk
  std::uint64_t reset = 0;         ///< token of reset_log; 0 before the checkpoint is in place

  /// The last chunk was handed over: the checkpoint will replace our state, whatever becomes of the conversation.
  bool irrevocable() const { return last && !held; }
};

struct peer_state {
  peer_state(zab_settings s, const log_state& found, zxid_t applied)
      : settings(std::move(s)),
        log(settings.self, found, applied, settings.window_bytes, settings.chunk_bytes),
        accepted_epoch(found.accepted_epoch),
        current_epoch(found.current_epoch),
        found_lost(found.lost),
        found_new(found.is_new),
        origin(found.origin),
        origin_is_standalone(found.base < found.origin && found.origin <= found.last),
        migrated(found.migrated),
        import_end(found.migrated && found.base == found.last && found.epochs.empty() ? found.last : 0),
        last_write(found.last_client_write),
        copied(found.copied),
        reached(found.reached),
        members(settings.ensemble, found.members, settings.file),
        epochs(found.epochs),
        memories{found.memories} {
    members.committed(log.committed());
    reset_patience();
  }

  zab_settings settings;
  log_window log;

  /// The paper's f.p: the last epoch to whose leader we promised to follow no older one. As queued for the disk.
  epoch_t accepted_epoch;
  /// The paper's f.a: the last epoch whose initial history is in our log. As queued for the disk.
  epoch_t current_epoch;
  const bool found_lost;  ///< what we had acknowledged was damaged, and set aside: see lost()
  const bool found_new;   ///< see is_new()
  const zxid_t origin;    ///< see at_origin()
  /// The log has records up to the origin, so the node wrote them alone: restored and imported data is a checkpoint only.
  /// A node that has set corrupt files aside keeps its origin, but has no such records.
  const bool origin_is_standalone;
  const bool migrated;  ///< log_state::migrated
  zxid_t import_end;    ///< the zxid of a checkpoint that has only ZooKeeper's transactions; 0: there is none
  /// The current epoch when a peer showed this empty node data without announcing its members. The node must not lead before it has
  /// entered a later epoch. It is above 0 if wiped voters had elected a leader, but had written nothing.
  std::optional<epoch_t> saw_other_data_in;
  node_id accepted_from = 0;         ///< who proposed accepted_epoch; 0: that was before this process started
  epoch_t epoch_floor = 0;           ///< largest accepted epoch that a voter told us of
  std::optional<zxid_t> last_write;  ///< log_state::last_client_write, up to the end of the log
  /// Our files are a copy, so that we may have forgotten acks and promises. It ends with the first epoch that we enter.
  bool copied;

  voters_reach reached;
  member_history members;
  epoch_chain epochs;  ///< of the committed history
  health::member_memories memories;
  own_sums sums;  ///< of what the commit processor has applied
  std::bitset<256> links;
  commit::role role = commit::role::looking;
  node_id leader = 0;
  bool has_served = false;           ///< since the process started
  std::optional<std::string> ended;  ///< this conversation is over, and why
  std::optional<successor> heir;     ///< who is to lead after it

  health::disk_speed disk{settings.slow_disk_ms, settings.sync_timeout_ms};
  health::node_health own_health;
  std::size_t max_unsynced_bytes = settings.max_unsynced_bytes;  ///< fitted to the free memory
  std::uint64_t voters_free_memory_bytes = 0;  ///< of the voter that has least, as the leader reports it
  health::transfer_policy transfers{settings.sync_timeout_ms};
  commit_delay commit_wait;
  bool stands_aside = false;          ///< this leadership ends because of our disk or our data
  health::write_limits write_limits;  ///< as the commit processor was last told

  checkpoint_install install;
  // Answers of the state store that belong to conversations that are over: they are counted, and passed over.
  std::uint32_t stale_installs = 0;
  /// The state store keeps the chunks of an interrupted install until another one begins, or this node serves.
  resume_point partial_install;
  node_id partial_install_from = 0;
  checkpoint_transfers checkpoints;
  bool checkpoint_stalled = false;  ///< the state store does not respond

  /// answer_timeout_ms and gather_timeout_ms of the settings, doubled each time that one of them ended a conversation,
  /// up to sync_timeout_ms, until we serve again: on a machine that is slower than the settings expect, the next leader
  /// would be given up as early as the last one, for ever.
  std::int64_t answer_patience_ms = 0;
  std::int64_t gather_patience_ms = 0;

  node_id id() const { return settings.self; }
  const membership& ensemble() const { return members.now(); }
  bool votes() const { return ensemble().votes(id()); }

  /// Then our promises and acks are forgotten, and the others must never need them: unlike a voter that is new, we count
  /// for nothing in discovery, whoever else is there (discovery.cpp). It ends with the first epoch that we enter.
  bool lost() const { return found_lost && current_epoch == 0; }

  /// We can't have forgotten anything: nobody ever asked us. It ends with the first epoch that we enter.
  bool is_new() const { return found_new && current_epoch == 0; }

  /// The log holds nothing that was written together with other voters.
  bool at_origin() const { return (log.last() == 0 || log.last() == origin) && members.logged_zxid() == 0; }

  voter_data data() const {
    if (current_epoch == 0) return found_lost ? voter_data::lost : voter_data::blank;
    return copied ? voter_data::copied : voter_data::intact;
  }

  /// The last record of our own log that we know to be committed. We may have heard of commits that we have not got yet.
  zxid_t committed_here() const { return std::min(std::max(log.committed(), origin), log.last()); }

  /// `epochs`, with the uncommitted rest of the last of them.
  epoch_chain logged_epochs() const {
    auto chain = epochs;
    if (chain.last() < log.last() && epoch_of(chain.last()) == epoch_of(log.last()))
      chain.append(log.last(), chain.last_id());
    return chain;
  }

  /// Only a copy of our files can have our history, whatever zxids another node shows.
  bool has_unshared_history() const { return origin_is_standalone && log.last() == origin && at_origin(); }

  /// The checkpoint of `troupe migrate in` may end with proposals that ZooKeeper never committed. It cannot be truncated, so a
  /// leader's checkpoint replaces it, even one with a lower zxid.
  bool may_replace_import() const { return import_end != 0 && log.last() == import_end && !has_served; }

  // ---- the log, and who belongs to the ensemble as it says
  /// Each returns whether members changed with it.
  bool append(const log_records& records, std::int64_t now_ms, effects& fx) {
    log.append(records, now_ms, fx);
    note_client_writes(records);
    return members.appended(records) && keep_members_of_log(now_ms, fx);
  }
  /// An ensemble of several nodes has no use for it after the first write.
  void note_client_writes(const log_records& records) {
    if (last_write && (last_write == 0 || lone_member(members.logged()) != 0))
      last_write = std::max(*last_write, last_client_write(records));
    else
      last_write.reset();
  }
  bool truncate(zxid_t to, zxid_t position, std::int64_t now_ms, effects& fx) {
    log.truncate(to, position, now_ms, fx);
    return members.truncated(position) && keep_members_of_log(now_ms, fx);
  }
  /// In front of a checkpoint, with what its leader says of the members; zxid 0: nothing.
  bool learn_members(const log_record& last, std::int64_t now_ms, effects& fx) {
    const bool changed = last.zxid == 0 ? members.truncated(0) : members.learned(last);
    return changed && keep_members_of_log(now_ms, fx);
  }
  bool keep_members_of_log(std::int64_t now_ms, effects& fx) {
    log.persist(keep_members{members.kept()}, now_ms, fx);
    fx.members = members.now();
    return true;
  }
  void commit(zxid_t up_to, effects& fx) {
    log.commit(up_to);
    if (members.committed(log.committed())) fx.members = members.now();
  }

  /// The first reason counts: what follows from it is no news.
  void end(std::string why) {
    if (!ended) ended = std::move(why);
  }
  void end_for_lack_of_patience(std::int64_t& patience_ms, std::string why) {
    patience_ms = std::max(patience_ms, std::min(patience_ms * 2, settings.sync_timeout_ms));
    end(std::move(why));
  }
  void reset_patience() {
    answer_patience_ms = settings.answer_timeout_ms;
    gather_patience_ms = settings.gather_timeout_ms;
  }

  /// For whoever is about to enter an epoch with its log as the initial history. No honest leader told of commits that
  /// are not in it, and what we were told is forgotten only by a restart.
  bool lacks_what_is_committed(effects& fx) {
    if (log.committed() <= log.last()) return false;
    fx.fatal = "the initial history of a new epoch ends at " + std::to_string(log.last()) + ", but " +
               std::to_string(log.committed()) + " is said to be committed: histories diverged";
    end("divergence");
    return true;
  }

  bool durable(std::uint64_t token) const { return log.confirmed() >= token; }

  /// How long our disk has owed an answer, once that is so long that it may never come: whoever waits for us then waits
  /// in vain. Shorter stalls cost nobody anything.
  std::optional<std::int64_t> disk_hangs_for_ms(std::int64_t now_ms) const {
    auto since = log.oldest_pending_ms();
    if (!since || now_ms - *since <= 2 * settings.sync_timeout_ms) return std::nullopt;
    return now_ms - *since;
  }

  void set_role(commit::role next, epoch_t epoch, node_id of, effects& fx) {
    role = next;
    leader = of;
    if (role != commit::role::looking) {
      has_served = true;
      reset_patience();
      partial_install = {};
      log.limit_window(settings.window_bytes);
    }
    limit_unsynced(max_unsynced_bytes);
    voters_free_memory_bytes = role == commit::role::leading ? health::unlimited : 0;
    fx.local.push_back(role_change{role, epoch, leader, heir.has_value()});
  }

  void limit_unsynced(std::size_t bytes) {
    max_unsynced_bytes = bytes;
    // Only while we serve is the log on our disk a prefix of the history that is delivered.
    const bool may_run_ahead = settings.delivers_before_sync && role != commit::role::looking;
    const auto lag_bytes = std::min<std::size_t>(bytes, own_health.log_lag_bytes);
    log.deliver_ahead_of_disk(may_run_ahead ? std::optional(lag_bytes) : std::nullopt);
  }

  /// `same`: it equals the message before it in `fx`, so that it need not be encoded again.
  void send(node_id to, epoch_t epoch, decltype(message::body) body, effects& fx, bool same = false) const {
    fx.send.push_back({to, {epoch, std::move(body)}, same});
  }

  void drop_link(node_id peer, effects& fx) {
    if (!links.test(peer)) return;
    fx.drop_links.push_back(peer);
    links.reset(peer);
  }
};

/// The last message for `to` in `fx` if it is a Body: what follows may be merged into it.
template <class Body>
Body* last_message(node_id to, effects& fx) {
  for (auto out = fx.send.rbegin(); out != fx.send.rend(); ++out)
    if (out->to == to) return out->same ? nullptr : std::get_if<Body>(&out->what.body);
  return nullptr;
}

/// True if `next` may stand right after `last` in a history: no hole within an epoch (ZOOKEEPER-4925), and every epoch
/// starts with 1.
inline bool follows(zxid_t last, zxid_t next) {
  if (epoch_of(next) == epoch_of(last)) return counter_of(last) != 0xffffffffu && next == last + 1;
  return epoch_of(next) > epoch_of(last) && counter_of(next) == 1;
}

}  // namespace troupe::zab
