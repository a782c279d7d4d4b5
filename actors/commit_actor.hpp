#pragma once
/// The commit actor: owns the tree, the sessions that exist and (on the leader) the overlay of pending changes, in one
/// commit::commit_processor. Beside that, persistence::checkpoint_policy decides on checkpoints, and commit::ensemble_setup on the
/// feature level and the ensemble's identity.
///
/// It exits with the node.
/// Each message has a budget of work. The actor goes on with the rest when it receives its own msg::turn.

#include <deque>
#include <optional>

#include "actors/admin/core_stats.hpp"
#include "actors/admin/recent_events.hpp"
#include "actors/admin/report_sources.hpp"
#include "actors/common/data_files.hpp"
#include "actors/common/environment.hpp"
#include "actors/common/isolated_actor.hpp"
#include "actors/common/memory_reporter.hpp"
#include "actors/common/next_turn.hpp"
#include "actors/common/ordered_inputs.hpp"
#include "actors/extension/subtree_copies.hpp"
#include "base/net/io/rate_limit.hpp"
#include "cluster/commit/client_warnings.hpp"
#include "cluster/commit/commit_processor.hpp"
#include "cluster/commit/ensemble_setup.hpp"
#include "persistence/checkpoint/checkpoint_policy.hpp"

namespace troupe::actors {

struct commit_settings {
  commit::settings processor;
  std::shared_ptr<const extension::request_types> types;
  commit::setup_settings setup;
  persistence::checkpoint_settings checkpoints;
  endpoint clients;
  std::uint64_t step_work;
  std::size_t chunk_bytes;
  std::size_t max_transient_bytes = SIZE_MAX;  ///< a larger tree is released before its replacement is loaded
};

struct commit_recipients {
  supervisor_inbox supervisor;
  notifier_inbox notifier;
  broadcast_inbox broadcast;
  tracker_inbox tracker;
  log_writer_inbox log_writer;
  checkpointer_inbox checkpointer;
  resources_inbox resources;
  links_inbox links;
  std::vector<gateway_inbox> gateways;
  // These are null unless the configuration asks for them.
  backup_inbox backup;
  feed_inbox feed;
  node_actors_inbox node_actors;
  kerberos_inbox kerberos;
  mirror_inbox mirror;
  zookeeper_probe_inbox zookeeper_probe;
  std::function<void(std::vector<audited>)> audit;
};

class commit_actor : public isolated_actor<commit_inbox, commit_recipients> {
 public:
  commit_actor(caf::actor_config&, caf::execution_unit* host, commit_settings, const environment&, commit_files&,
               commit_stats&, event_log, std::unique_ptr<tree::database>);
  caf::behavior make_behavior() override;

  /// For the simulator's invariants, which ask between two messages.
  const commit::commit_processor& machine() const { return processor_; }
  bool is_tree_released() const { return is_tree_released_; }

 private:
  struct dump {
    boxed<msg::report> report;
    admin::ephemerals_collector collector;
  };

  void begin_step() { processor_.begin_step(settings_.step_work, env_.monotonic_us()); }
  /// Calls `handle` now, or after the change of role that waits.
  template <class F>
  void unless_role_changes(std::size_t bytes, F handle);
  /// Calls `handle` after all inputs that wait.
  template <class F>
  void in_order(F handle);
  /// Calls `handle` now, or when the released tree has been replaced.
  void with_tree(std::function<void()> handle);
  void add_input(ordered_inputs::input);
  void run_inputs();
  bool waits_for_spool() const;
  bool waits_for_checkpoint() const;
  void resume_inputs();
  void take_turn();
  void on_requests(boxed<request_batch>);
  void run_requests(const boxed<request_batch>&);
  void on_local(const boxed<msg::local>&);
  /// Both return false if the budget was spent before they finished.
  bool run_local(std::vector<zab::local_op>&, std::size_t& next);
  bool apply(zab::local_op&, std::int64_t now_us);
  void on_role(const zab::role_change&);
  void release_tree();
  void on_replaced(std::unique_ptr<tree::database>);
  void collect_dump();

  void dispatch();
  void tell_feed();
  void send_questions();
  void announce_zxid(zxid_t);
  void announce_limits(commit::tenant_limits);
  void announce_sessions();
  void advance_checkpoint();
  void update_stats();
  void log_warnings();
  void report_clients_ahead();
  void announce_hold();
  void probe_zookeeper();
  void on_release(const msg::peer_release&);
  void on_members(const zab::membership&);
  void on_file(const zab::membership&);
  void show_members();
  void follow_files(const msg::members_files&);
  void allow_level();
  void raise_level();     ///< of a new ensemble, if we lead
  void found_ensemble();  ///< if we lead, and it has no identity
  void announce_level();  ///< if it is another one than was announced last
  void stop_as_too_old(level_t);

  const commit_settings settings_;
  const environment& env_;
  commit_stats& stats_;
  event_log events_;
  commit::commit_processor processor_;
  commit::effects effects_;
  commit::ensemble_setup setup_;
  persistence::checkpoint_policy checkpoints_;
  ordered_inputs inputs_;
  std::size_t next_item_ = 0;         ///< of the local_op that is being applied
  std::size_t requeued_batches_ = 0;  ///< see on_requests
  bool inputs_go_first_ = false;
  next_turn turn_;
  std::deque<dump> dumps_;
  /// The processor has an empty placeholder, which must not be served, changed, reported or written to a checkpoint.
  bool is_tree_released_ = false;
  std::vector<std::function<void()>> waiting_for_tree_;
  io::rate_limit tenant_reports_;
  commit::role role_ = commit::role::looking;
  epoch_t epoch_ = 0;  ///< of our role
  commit::client_warnings client_warnings_;
  memory_reporter reply_memory_{&health::memory_use::replies};
  memory_reporter tree_memory_{&health::memory_use::tree};
  memory_reporter oversized_value_{&health::memory_use::oversized_value};
  bool announced_data_ = false;
  bool was_read_only_ = false;
  bool was_held_ = false;
  bool awaits_probe_ = false;
  doors::withdrawal_state shown_withdrawal_;
  std::optional<zxid_t> feed_waits_;  ///< for what is behind this
  subtree_copies subtree_copies_;
  zxid_t announced_zxid_ = 0;  ///< the last one that the custom actors were sent
  zxid_t last_proposed_ = 0;   ///< On the leader, no learner has applied more than this or the tree's zxid.
};

}  // namespace troupe::actors
