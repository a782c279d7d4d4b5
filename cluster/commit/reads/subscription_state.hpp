#pragma once
/// What a subscription begins with: the state of what it is about, as flat Notifications (client.capnp). The state is that of one zxid,
/// although it is copied in steps between which the tree changes.

#include <memory>
#include <string_view>
#include <vector>

#include "cluster/commit/stream.hpp"
#include "cluster/tree/subtree_copy.hpp"

namespace troupe::commit {

/// A state that takes more (paths, data and some bytes for each znode that is looked at, whether it may be read or not)
/// is refused, because the node holds all of it until the client has read it.
inline constexpr std::size_t max_state_bytes = std::size_t{32} << 20;
/// A StatePart is cut after so much.
inline constexpr std::size_t state_part_bytes = std::size_t{512} << 10;

/// Has what the caller could list and READ from the subscribed path down, parents before their children.
class subscription_state {
 public:
  subscription_state(const tree::database&, const std::shared_ptr<const tree::credentials>&, subscription, bool too_old,
                     std::size_t limit_bytes);

  zxid_t zxid() const { return copy_.zxid(); }
  void before_applying(const tree::database& db, const log_record& record) { copy_.before_applying(db, {&record, 1}); }
  /// Does about so much work (base/work.hpp).
  void advance(const tree::database&, std::uint64_t work);
  bool is_done() const { return copy_.is_complete() || is_too_large(); }
  /// The state exceeds max_state_bytes or `limit_bytes`, or the znodes that changed between two steps do.
  bool is_too_large() const { return bytes_ > limit_bytes_ || copy_.has_overflowed(); }
  /// Of a complete state. There is at least one part.
  std::vector<shared_bytes> take_parts();

 private:
  void add(tree::copied_znode);
  void end_part(bool is_last);

  std::shared_ptr<const tree::credentials> creds_;
  subscription subject_;
  bool is_too_old_;
  std::size_t limit_bytes_;
  tree::subtree_copy copy_;
  std::size_t bytes_ = 0;  ///< as `limit_bytes_` counts them
  std::vector<shared_bytes> parts_;
  std::vector<tree::copied_znode> next_part_;
  std::size_t next_part_bytes_ = 0;
};

/// The Notification that ends a subscription.
shared_bytes ended_notification(const subscription&, zxid_t, std::string_view why);

}  // namespace troupe::commit
