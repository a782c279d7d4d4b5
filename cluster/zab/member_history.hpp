#pragma once
/// Who belongs to the ensemble, as this node's log says it. The last record that names members decides, from the moment on
/// in which it is appended, committed or not. That is what makes a change safe (joint consensus; Ongaro, *Consensus: Bridging Theory
/// and Practice*, 4.3):
///
///   beginMembers   from here on every quorum is one of the old and of the new list
///   setMembers     proposed once that is committed: from here on the new list alone
///
/// Whoever could decide by the old list alone has to be elected by a node that has beginMembers, and has not got it: it has
/// the older history, and gives up.
///
/// A node that lags, or has no data, goes by a newer committed membership as soon as a peer announces one (introductions.hpp).

#include <optional>
#include <vector>

#include "cluster/log_record.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/members/membership.hpp"
#include "cluster/zab/effects.hpp"

namespace troupe::zab {

class member_history {
 public:
  /// `configured`: who belongs as long as no record says it. `file` adds the addresses of later members.
  member_history(membership configured, const std::vector<kept_members>& found, const std::vector<member>& file = {});

  /// Takes only addresses, and forgets none, because the file may be half-written.
  void on_file(const membership&);

  const membership& now() const { return now_; }
  /// What this node's own log says, whatever was announced.
  const membership& logged() const { return logged_; }
  zxid_t logged_zxid() const { return entries_.empty() ? 0 : entries_.back().kept.record.zxid; }
  /// Its id is 0 until a founding record is known to be committed.
  ensemble_identity committed_identity() const;
  /// Whether this instance is the member, whichever of the uncommitted records survive. True where no record binds instances.
  bool is_bound(const node_instance&) const;
  /// For an instance that is not bound: whether it is a copy or an earlier directory, and so has once had all data of its node.
  bool is_like_copy(instance_id) const;
  /// The data was cloned or moved, and the record with the new addresses is not committed yet.
  bool is_moving() const { return file_.moved; }
  /// An empty node has no log that could show a move, so it takes a peer's word for it. Call this before `announced`.
  void join_move(const membership& original);

  /// A peer has committed this membership, and our log lacks it. It holds until the log has caught up, and is not stored.
  void announced(zxid_t, membership);
  bool lacks_announced() const { return announced_zxid_ != 0; }
  zxid_t announced_zxid() const { return announced_zxid_; }

  // ---- each returns whether that has changed
  bool appended(const log_records&);
  bool truncated(zxid_t last);
  /// A leader's checkpoint comes, and what was said before it. That may be newer than the checkpoint: its record comes again, with the log.
  bool learned(const log_record&);
  bool committed(zxid_t);
  /// For a log that has a leader's whole history, which supersedes every announcement.
  bool forget_announcement();
  /// A peer has committed the members record with this zxid. That may end the wait of a replacement, without a leader.
  void peer_committed(zxid_t);

  /// For the disk.
  std::vector<kept_members> kept() const;
  /// The last record that is committed, for those who get a checkpoint; null: there is none.
  const log_record* last_committed() const;
  /// A change has begun, for good: the transaction that ends it. Null: none has, or its end is in the log.
  const shared_bytes* open_end() const;
  /// No change is under way.
  bool settled() const;

 private:
  struct entry {
    kept_members kept;
    members::members_record says;
  };
  void decide();
  void publish_committed();
  void drop_superseded_announcement();

  membership configured_;
  membership file_;             ///< for with_usable_addresses
  std::vector<entry> entries_;  ///< the last committed one, and those behind it
  membership logged_;
  zxid_t announced_zxid_ = 0;
  membership announced_;
  membership now_;
};

}  // namespace troupe::zab
