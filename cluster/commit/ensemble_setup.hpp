#pragma once
/// Decides what a leader proposes about the ensemble itself: the feature level, and the identity of an ensemble that has none.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/commit/roll_call.hpp"
#include "cluster/members/membership.hpp"

namespace troupe::commit {

struct setup_settings {
  node_id self = 0;
  release_level release{};
  std::vector<node_id> members{};  ///< at the start
  bool has_peer_port = false;
  bool is_standalone = false;  ///< at the start
  bool marked_new = false;     ///< the operator says that this node has never belonged to an ensemble
  bool is_lone_clone = false;  ///< the node runs standalone on a copy of a member's data
};

class ensemble_setup {
 public:
  enum class level_change : std::uint8_t {
    none,
    adopted,     ///< the first level since the start, or the lower level of a tree that has replaced ours
    raised,      ///< releases without this level can no longer join
    unsupported  ///< this release is too old, and the node must stop
  };

  explicit ensemble_setup(setup_settings);

  void on_peer(node_id, bool is_connected, release_level);
  /// `random_id` becomes the ensemble's id if it needs one.
  void on_members(const zab::membership&, std::uint64_t random_id);
  bool is_standalone() const { return is_standalone_; }
  /// A comparison of the configuration files is valid only for the membership that it was made for.
  bool is_current(std::int64_t members_version) const { return members_version == members_version_; }

  bool supports(level_t level) const { return level <= settings_.release.known; }
  /// The level at which a new ensemble begins.
  level_t allowed_level() const;
  level_offer offer() const { return releases_.offer(); }
  /// The tree is at this level now.
  level_change on_level(level_t);
  /// A warning for the server log about a request that needed the level `wanted`. Nothing if the last warning is recent.
  std::optional<std::string> on_refused_request(level_t wanted, level_t current, std::int64_t now_ms);

  bool needs_identity() const { return proposed_id_ != 0; }
  /// The history that this node's data comes from, and the number of voters that a recovery has asked for.
  void inherit(zab::history_identity parent, std::uint8_t wanted_voters);
  /// The identity that a leader proposes when its tree is at `applied`. Requires `needs_identity`.
  zab::ensemble_identity identity(zxid_t applied, std::int64_t wall_ms) const;

 private:
  setup_settings settings_;
  roll_call releases_;
  bool is_standalone_;
  std::int64_t members_version_ = 0;
  level_t level_ = 0;  ///< 0 until the first call of `on_level`
  std::int64_t next_warning_ms_ = 0;
  std::uint64_t proposed_id_ = 0;  ///< 0: the ensemble needs no identity from this node
  zab::history_identity parent_;
  std::uint8_t wanted_voters_ = 0;
};

}  // namespace troupe::commit
