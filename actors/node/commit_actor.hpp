#pragma once
/// The commit actor: owns the tree, the sessions that exist and (on the leader) the overlay of pending changes, in one
/// commit::commit_processor.
///
/// Takes   request_batch (gateway); msg::local (broadcast): committed transactions, answers, forwarded requests and
/// role
///         changes, in order; msg::expired (session tracker); msg::replaced (broadcast: SNAP); msg::checkpointed;
///         msg::space (log writer);
///         commit::kerberos_step (Kerberos actor), which we sent there; commit::settings (reloader): new accounts;
///         commit::mirror_order (mirror), which we sent there;
///         msg::peer_release (links): which level the ensemble may have;
///         msg::states_wanted (notifier), answered in the stream;
///         msg::read_past_records (notifier), passed to the log writer, whose msg::past_records go back with their ACLs;
///         msg::committed_wanted (feed); msg::outcome (node actors); msg::tick;
///         msg::progress_wanted (backup), answered by msg::progress;
///         msg::report (gateway), which goes on to the session tracker or the notifier
/// Sends   stream_batch -> notifier: everything that clients get to see, in one stream; msg::proposals and
///         msg::forwards and msg::tree_sums -> broadcast; msg::session_changes and msg::touched -> session tracker; msg::checkpoint ->
///         log writer, for the checkpointer; msg::ensemble_level -> checkpointer, links; msg::fatal -> supervisor, if we are too old for the
///         ensemble; msg::questions -> node actors; msg::committed -> feed, once for each committed_wanted
/// Dies    with the node.
/// Each message has a budget of work. The actor goes on with the rest when it receives its own turn_atom.

#include <deque>
#include <optional>

#include "actors/admin/report_sources.hpp"
#include "actors/io/pinned_actor.hpp"
#include "actors/node/context.hpp"
#include "actors/node/next_turn.hpp"
#include "actors/node/ordered_inputs.hpp"
#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/roll_call.hpp"
#include "persistence/checkpoint/checkpoint_schedule.hpp"

namespace troupe::actors {

/// Reads the users and superusers again, and sends them to the commit actor. Throws if their file is not valid.
void reload_accounts(const caf::actor& to, const node_config& fresh);

class commit_actor : public io::pinned_actor {
 public:
  /// `committed`: the commit point at the start, up to which the broadcast actor replays the log.
  commit_actor(caf::actor_config&, caf::execution_unit* host, context_ptr, std::unique_ptr<tree::database>,
               zxid_t committed = 0);
  caf::behavior make_behavior() override;
  const char* name() const override { return "commit"; }

  /// For the simulator's invariants, which ask between two messages.
  const commit::commit_processor& machine() const { return processor_; }

 private:
  struct dump {
    boxed<msg::report> report;
    admin::ephemerals_collector collector;
  };

  void begin_step() { processor_.begin_step(ctx_->config.step_work); }
  /// Calls `handle` now, or after the change of role that waits.
  template <class F>
  void unless_role_changes(std::size_t bytes, F handle);
  /// Calls `handle` after all inputs that wait.
  template <class F>
  void in_order(F handle);
  void add_input(ordered_inputs::input);
  void run_inputs();
  void take_turn();
  void on_requests(boxed<request_batch>);
  void run_requests(const boxed<request_batch>&);
  void on_local(const boxed<msg::local>&);
  /// Both return false if the budget was spent before they finished.
  bool run_local(std::vector<zab::local_op>&, std::size_t& next);
  bool apply(zab::local_op&);
  void on_replaced(std::unique_ptr<tree::database>);
  void collect_dump();

  void dispatch();
  void tell_feed();
  void announce_limits(commit::tenant_limits);
  void announce_throttled(std::vector<commit::throttle_change>);
  void publish_tenant_report();
  void announce_sessions();
  void checkpoint_if_due();
  void update_stats();
  void on_release(const msg::peer_release&);
  void on_members(const zab::membership&);
  void raise_level();     ///< if we lead, and everybody allows it
  void found_ensemble();  ///< if we lead, and it has no identity
  void announce_level();  ///< if it is another one than was announced last
  void report_missing_level();

  context_ptr ctx_;
  commit::commit_processor processor_;
  commit::effects effects_;
  ordered_inputs inputs_;
  std::size_t next_item_ = 0;         ///< of the local_op that is being applied
  std::size_t requeued_batches_ = 0;  ///< see on_requests
  bool inputs_go_first_ = false;
  next_turn turn_;
  std::deque<dump> dumps_;
  std::int64_t next_tenant_report_ms_ = 0;
  commit::role role_ = commit::role::looking;
  bool standalone_ = ctx_->config.alone();
  epoch_t epoch_ = 0;  ///< of our role
  commit::roll_call releases_;
  std::uint64_t proposed_ensemble_id_ = 0;  ///< 0: the ensemble needs none from us
  zab::history_identity inherited_;         ///< the parent of that ensemble
  level_t announced_level_ = 0;
  std::int64_t level_log_again_ms_ = 0;
  persistence::checkpoint_schedule checkpoints_;
  std::int64_t log_again_ms_ = 0;
  std::optional<zxid_t> feed_waits_;  ///< for what is behind this
};

}  // namespace troupe::actors
