#pragma once
/// The leader's half: turns requests into transactions that carry resulting state, or into errors, in the order in
/// which they come (ZooKeeper's PrepRequestProcessor). Sees the database and everything pending (overlay.hpp), so it
/// never waits for a commit.

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/work.hpp"
#include "cluster/commit/blocked_sessions.hpp"
#include "cluster/commit/ensemble_view.hpp"
#include "cluster/commit/ephemeral_reserve.hpp"
#include "cluster/commit/growth_limit.hpp"
#include "cluster/commit/operation.hpp"
#include "cluster/commit/overlay.hpp"
#include "cluster/commit/prepare_operation.hpp"
#include "cluster/commit/refused_pipelines.hpp"
#include "cluster/commit/requests.hpp"
#include "cluster/commit/roll_call.hpp"
#include "cluster/commit/transaction_builder.hpp"
#include "cluster/extension/call_batch.hpp"
#include "cluster/members/members_file.hpp"

namespace troupe::commit {

/// What a transaction may add to the request that caused it: Cap'n Proto's framing, sequence numbers, the ACL entries
/// that `auth` expands to. A transaction of more than max_request and this is refused with MARSHALLINGERROR before it
/// is proposed, since what could not be read again would stop every node (ZOOKEEPER-3496). Ends of sessions are exempt:
/// they cannot be refused, and what they delete is bounded otherwise (max_session_ephemeral_bytes).
inline constexpr std::size_t transaction_allowance_bytes = 256 * 1024;
/// And for each of its changes: a create has 72 bytes of Cap'n Proto's structs, up to 22 of padding and 10 digits, less
/// the 21 of its header and lengths in a multi. The others have less.
inline constexpr std::size_t change_allowance_bytes = 88;

/// No transaction is larger, whatever the above allow: nodes take frames of 64 MiB from each other.
inline constexpr std::size_t largest_transaction_bytes = (std::size_t{64} << 20) - 4096;

/// How much of what goes by itself is deleted at a time, and what one transaction of it may take.
inline constexpr std::size_t max_sweep = 5'000;
inline constexpr std::size_t max_sweep_bytes = std::size_t{256} << 10;

/// Beyond so much of pending transactions, requests wait until some are applied. Far more than a pipeline of ordinary
/// writes; but a write of a few bytes may make a transaction of megabytes (aclBefore), and a client sends thousands.
inline constexpr std::size_t max_pending_bytes = std::size_t{64} << 20;

/// A forwarded_request by view: our own clients' requests are prepared where they lie.
struct request_view {
  node_id origin = 0;  ///< 0 = the ensemble's own
  std::uint64_t id = 0;
  session_id session = 0;
  zk::op op = zk::op::create;
  std::string_view body;
  std::span<const zk::id> creds;
  pipeline_id pipeline = no_pipeline;
  std::int32_t call = 0;  ///< Transaction.call
};

/// Of a request that lives as long as the view.
request_view view_of(node_id origin, const forwarded_request&);

/// Body of a create_session request between nodes.
struct session_request {
  session_id session = 0;
  std::int32_t timeout_ms = 0;
  bool reattach = false;      ///< always the last byte
  std::string_view secret{};  ///< the password of a new session, from feature level 10 on; empty: ZooKeeper's
};
std::string encode(const session_request&);
/// Nothing if it is ill-formed. The secret points into the body.
std::optional<session_request> decode_session_request(std::string_view body);

class preparation {
 public:
  /// `types`: of one's own; null: none.
  explicit preparation(std::int32_t max_request_bytes, std::shared_ptr<const extension::request_types> types = {},
                       bool enforces_quotas = false, std::size_t max_ephemeral_bytes = max_session_ephemeral_bytes)
      : max_request_bytes_(max_request_bytes), types_(std::move(types)), txn_(max_transaction_bytes()) {
    pending_.enforces_quotas = enforces_quotas;
    pending_.max_ephemeral_bytes = max_ephemeral_bytes;
  }

  /// Starts to lead over a database that holds everything committed so far; forgets all that was pending.
  void start(const tree::database&);
  void stop();
  /// Directly after `start`: gives a tree without any transaction these ACLs (bootstrap_acl.hpp). As the first transaction, they
  /// precede every client's, and a history that lacks them is still empty for the next leader.
  void bootstrap(const std::vector<std::string>& acls, std::int64_t now_ms, std::vector<prepared>& out);

  /// The ensemble lacks disk space: create, setData and setACL, also in a multi or call, get SYSTEMERROR until it
  /// has space again, while reads, deletes, small ephemeral creates, sessions and their ends go on.
  void space_low(bool low) { space_low_ = low; }
  /// Writes that would make the tree larger than `node` has room for are refused with SYSTEMERROR.
  void limit_tree(std::uint64_t bytes, node_id node, std::uint64_t ceiling_bytes) {
    growth_.set(bytes, node, ceiling_bytes);
    reserve_.fit_to_tree_limit(bytes);
  }
  /// Called at each tick of a leader.
  void refill_reserve(std::int64_t now_ms);
  void fit_to_free_memory(std::size_t free_bytes) { pending_.fit_to_free_memory(free_bytes); }
  /// However small an operation of a multi is on the wire, it takes as much memory as a write of 128 bytes.
  void limit_requests(std::size_t request_bytes) { max_operations_ = request_bytes / 128; }
  /// Writes at and below /keeper are refused.
  void reserve_keeper_paths(bool reserved) { pending_.reserves_keeper_paths = reserved; }

  /// False: what comes is to wait, in its order, until something is applied or the next step begins.
  bool has_room() const { return may_add_pending() && !budget.is_spent(); }
  /// For a call of a plug-in, it returns before the handler has run. Then `complete_call` must come next, and the request must
  /// live until then.
  void prepare(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  bool calls_plugin(const request_view&) const;
  /// Null unless a call awaits its handler.
  const extension::call* awaited_call() const;
  void complete_call(extension::outcome, std::vector<prepared>& out);
  const extension::request_types* types() const { return types_.get(); }
  /// The deadlines of these sessions have passed. They wait for `expire_overdue`, or until this leadership ends.
  void add_overdue(std::span<const session_id> sessions) {
    overdue_.insert(overdue_.end(), sessions.begin(), sessions.end());
  }
  /// Ends the next overdue sessions. Only about max_sweep_bytes of such transactions are pending at a time, so that other
  /// writes go between them, and so that a leader that fails has finished some.
  void expire_overdue(std::int64_t now_ms, std::vector<prepared>& out);
  /// Deletes containers and znodes with a time to live whose time has come, unless it did so within the interval.
  void sweep(std::int64_t now_ms, std::int64_t interval_ms, std::int64_t unused_timeout_ms, zxid_t emptied_by,
             std::vector<prepared>& out);
  /// Deletes some ephemerals that have outlived their session. One such transaction is pending at a time, so that
  /// other writes go between them.
  void delete_orphans(std::int64_t now_ms, std::vector<prepared>& out);
  /// The feature level at which a new ensemble begins.
  level_t allowed_level = first_level;
  level_offer offered_level;
  /// Proposes `allowed_level` if the tree is below `base_level`.
  void raise_level(std::int64_t now_ms, std::vector<prepared>& out);
  /// The level that a request needed which was refused for it since the last call; 0: none.
  level_t take_level_missing() { return std::exchange(level_missing_, level_t{0}); }
  /// The oldest pending transaction is applied.
  void applied() {
    pending_.applied();
    growth_.applied();
    if (before_next_orphans_ != 0) --before_next_orphans_;
    if (before_next_expiries_ == 1) expiry_bytes_ = 0;
    if (before_next_expiries_ != 0) --before_next_expiries_;
    if (pending_.pending() == 0) limits_change_ = false;
  }
  /// A closeSession is applied.
  void forget_owner(session_id s) {
    owners_.erase(s);
    blocked_sessions_.erase(s);
  }

  /// The transaction that ends a change of members, which has begun for good.
  void end_member_change(const shared_bytes& transaction, std::vector<prepared>& out);
  /// Proposes the founding record, unless the ensemble has an identity or cannot get one yet.
  void found_ensemble(const zab::ensemble_identity&, std::vector<prepared>& out);
  /// Proposes a binding record if a synchronized member is not the instance that the membership binds.
  void bind_instances(std::int64_t now_ms, std::vector<prepared>& out);
  /// As commit_processor::follow_files.
  std::string follow_files(const std::vector<members::members_file>&, std::int64_t now_ms, std::vector<prepared>& out);
  /// Why the last change of the ensemble, or the last write for lack of memory, was refused, for the log; empty: none was since the last call.
  std::string take_refusal() { return std::exchange(refusal_, {}); }

  /// How many writes were refused for lack of memory since the last call.
  std::size_t take_memory_refusals() { return std::exchange(memory_refusals_, 0); }

  const overlay& pending() const { return pending_; }

  ensemble_view ensemble;
  epoch_id drawn_epoch_id = 0;  ///< of this leadership
  work_budget budget;           ///< of the commit processor's current step
  /// A session with more ephemerals than this leaves them as orphans. Simulations, whose sessions have few, make it less.
  std::size_t closing_bytes = max_session_ephemeral_bytes;

 private:
  // ---- prepare_room.cpp
  enum class room_need : std::uint8_t {
    none,     ///< deletes, checks and sessions
    reserve,  ///< small creates of ephemeral znodes and containers
    spare,    ///< other small writes of a blocked session, while the spare half of the reserve has room for them
    ordinary,
  };
  enum class admission : std::uint8_t { fits, from_reserve, refused };
  room_need need_of(const request_view&, std::span<const operation>) const;
  bool may_use_spare_room(const request_view&) const;
  bool follows_refusal(const request_view&) const;
  bool follows_error(const request_view&) const;
  /// True if the request has been answered.
  bool refuse_early(const request_view&, room_need, std::int64_t now_ms, std::vector<prepared>& out);
  /// Decides on the prepared changes, and answers the request if they are refused.
  admission admit(const request_view&, room_need, std::vector<prepared>& out);
  void count_in_reserve(session_id, admission);
  void refuse_for_room(const request_view&, std::string reason, std::vector<prepared>& out);

  // ---- prepare_members.cpp
  bool is_operator(const request_view&) const;
  void restate_members(const zab::ensemble_identity&, std::int64_t now_ms, std::vector<prepared>& out);
  bool is_in_step(node_id) const;
  void refuse(const request_view&, zk::err, const std::string& why, std::vector<prepared>& out);
  void reconfigure(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  /// Returns why the change is refused. Empty: the change has begun.
  std::string begin_member_change(const request_view&, std::vector<zab::member> next, std::int64_t now_ms,
                                  std::vector<prepared>& out);
  void hand_over(const request_view&, std::vector<prepared>& out);

  // ---- prepare_level.cpp
  void raise_level_on_request(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  void propose_level(level_t, std::int64_t now_ms, std::vector<prepared>& out);

  // ---- prepare_hold.cpp
  /// Whether the request is served during the hold. None of those becomes a transaction.
  static bool passes_hold(const request_view&);
  void change_hold(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  void write_hold(std::string data);
  /// An empty ACL is the open one.
  void create_own_znode(std::string_view path, std::string_view data, zk::acl_list);
  void set_own_znode(std::string_view path, std::string_view data);

  // ---- prepare_withdrawal.cpp
  void store_withdrawal(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);

  bool may_add_pending() const { return pending_.pending_bytes() < max_pending_bytes && !limits_change_; }
  /// The transaction that ends the session, unless it is ending or gone already.
  void expire(session_id, std::int64_t now_ms, std::vector<prepared>& out);
  zk::err check_session(const request_view&);
  void session(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  void sync(const request_view&, std::vector<prepared>& out);
  void settle(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  void close(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  /// Adds the delete of a znode that has no children, which nobody asked for by its name.
  void drop(std::string path, zk::op why);
  void multi(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  void single(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  struct open_call;
  void call(const request_view&, std::int64_t now_ms, std::vector<prepared>& out);
  void propose_call(const request_view&, extension::outcome, std::int64_t now_ms, std::vector<prepared>& out);
  /// After a request that may have deleted entries of troupe.lock (cluster/extension/types/lock_twin.hpp).
  void delete_lock_twins(std::int64_t now_ms, std::vector<prepared>& out);
  /// Commits what was prepared, or refuses it if it is too large.
  void propose(const request_view&, std::int64_t now_ms, bool bounded, std::vector<prepared>& out,
               room_need = room_need::none);
  /// Transaction.previousZxid of the next transaction.
  zxid_t previous_zxid() const;
  /// No transaction, but an outcome. It tells of the leader's state, so it is given only once a quorum has confirmed
  /// that this leader still leads: one that was deposed without knowing it must not answer from what is old by now.
  static void answer(const request_view&, zk::err, std::vector<prepared>& out, std::string body = {});

  std::size_t max_transaction_bytes() const {
    return static_cast<std::size_t>(max_request_bytes_) + transaction_allowance_bytes;
  }

  std::int32_t max_request_bytes_;
  std::shared_ptr<const extension::request_types> types_;
  std::size_t max_operations_ = SIZE_MAX;  ///< of a multi
  bool has_proposed_ = false;              ///< a transaction in this leadership
  bool space_low_ = false;
  bool is_held_ = false;  ///< the hold exists once all that is pending is applied
  growth_limit growth_;
  ephemeral_reserve reserve_;
  refused_pipelines refused_pipelines_;
  /// Those of blocked sessions in which a write has got an error. While room is lacking, only deletes and locks may follow it.
  refused_pipelines failed_pipelines_;
  blocked_sessions blocked_sessions_;
  /// An enforced quota comes, goes or gets other limits. Only the database knows limits, and counts what is there for a new one: so
  /// requests wait until nothing is pending.
  bool limits_change_ = false;
  level_t level_missing_ = 0;
  std::string refusal_;
  std::size_t memory_refusals_ = 0;
  std::int64_t last_sweep_ms_ = 0;
  std::uint64_t before_next_orphans_ = 0;  ///< transactions that are to be applied
  std::deque<session_id> overdue_;
  std::size_t expiry_bytes_ = 0;            ///< of the transactions of the current round of expiries
  std::uint64_t before_next_expiries_ = 0;  ///< transactions that are to be applied until that round is over
  overlay pending_;
  transaction_builder txn_;
  std::shared_ptr<open_call> open_call_;  ///< Null between two requests.
  operation operation_;
  std::vector<operation> operations_;
  /// The node that each session's client is connected to; as long as a session's is unknown (after a change of leader),
  /// the first node that speaks for it. Bounded by the sessions that exist.
  std::unordered_map<session_id, node_id> owners_;
};

}  // namespace troupe::commit
