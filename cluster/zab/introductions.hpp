#pragma once
/// Nodes tell each other which ensemble they belong to, and who its members are.
///
/// An introduction carries the sender's last committed members record. It is the first ZAB message on every link, and is repeated
/// when another members record commits. So a node never starts a conversation with another ensemble, and a node whose log or
/// configuration file is out of date learns the real membership before it counts any votes.
///
/// A node whose data has no identity yet may be linked with earlier releases, which reject an introduction. It sends a Pong in
/// epoch 0 instead, which they ignore, with the end of its log as the digest's zxid.

#include <cstdint>
#include <map>
#include <utility>

#include "cluster/zab/peer_state.hpp"

namespace troupe::zab {

class introductions {
 public:
  explicit introductions(peer_state&);

  void on_link_up(node_id peer, effects&) const;
  /// True if the message only says that the peer has data.
  bool take_notice_of_data(node_id from, const message&, effects&);
  /// After every step: if another members record has committed, stores that fact and announces the record.
  void announce_commit(std::int64_t now_ms, effects&);

  enum class outcome {
    nothing_new,
    members_announced,  ///< Our log lacks a committed membership, so we cannot lead.
    foreign,            ///< The peer belongs to another ensemble: its link must be dropped.
    data_is_obsolete    ///< The node stops, sets its data aside and rejoins.
  };
  outcome on_introduction(node_id from, const introduction&, std::int64_t now_ms, effects&);
  /// The node whose announcement the last introduction has shown to be a stray's. Its link must be dropped. 0: none.
  node_id take_exposed_stray() { return std::exchange(exposed_stray_, 0); }

 private:
  outcome judge(zxid_t zxid, const membership& theirs, bool serving) const;
  bool cannot_join(const ensemble_identity& theirs) const;
  bool decides_alone() const;
  void warn_of_foreign(node_id from, const ensemble_identity& theirs, std::int64_t now_ms, effects&);
  void give_up_data(node_id from, const membership& theirs, effects&) const;

  peer_state& self_;
  zxid_t announced_ = 0;  ///< The last committed members record, as the peers and the disk know it.
  node_id exposed_stray_ = 0;
  std::map<node_id, std::int64_t> warned_ms_;
};

}  // namespace troupe::zab
