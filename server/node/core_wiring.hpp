#pragma once
/// Spawns and connects the core actors, for a real node and for the simulator.

#include <functional>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/common/data_files.hpp"
#include "actors/common/environment.hpp"
#include "actors/inboxes.hpp"
#include "base/net/io/actor_thread.hpp"
#include "cluster/watch/watch_notifier.hpp"
#include "persistence/directory/storage.hpp"
#include "server/config/configuration.hpp"

namespace troupe::actors {

/// All actors of a node. Only the wiring holds this list. An actor that the node does not need has a null inbox.
struct node_inboxes {
  election_inbox election;
  broadcast_inbox broadcast;
  commit_inbox commit;
  tracker_inbox tracker;
  notifier_inbox notifier;
  resources_inbox resources;
  log_writer_inbox log_writer;
  log_reader_inbox log_reader;
  log_flusher_inbox log_flusher;
  std::vector<log_syncer_inbox> log_syncers;
  checkpointer_inbox checkpointer;

  supervisor_inbox supervisor;
  links_inbox links;
  std::vector<gateway_inbox> gateways, actor_gateways;  ///< one for each I/O thread
  status_inbox status;
  backup_inbox backup;
  mirror_inbox mirror;
  port_mover_inbox port_mover;
  kerberos_inbox kerberos;
  zookeeper_probe_inbox zookeeper_probe;
  feed_inbox feed;
  node_actors_inbox node_actors;

  std::vector<gateway_inbox> gateways_of_both_ports() const;
  std::vector<io::inbox<msg::role>> role_listeners() const {
    return {tracker, gateways.front(), supervisor, checkpointer, links};
  }
};

struct core_options {
  caf::execution_unit* host = nullptr;     ///< null: CAF's workers
  io::actor_thread* log_thread = nullptr;  ///< null: no actor gets a thread of its own
  std::shared_ptr<const extension::request_types> types{};
  bool starts_as_mirror = false;
  watch::subscription_limits subscriptions{};
  flow::pool_sizes pool{};
};

/// The actors take the stores and the tree out of the storage; its lock stays there. The environment, the files and the statistics
/// outlive the actors.
node_inboxes spawn_core(caf::actor_system&, const node_config&, persistence::storage&, const core_options&,
                        const environment&, data_files&, node_stats&);

/// Call it when the other actors have been added, and before any actor has a message.
void connect_core(const node_inboxes&, std::function<void(std::vector<audited>)> audit = {});

}  // namespace troupe::actors
