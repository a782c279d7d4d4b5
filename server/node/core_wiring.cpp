#include "server/node/core_wiring.hpp"

#include "actors/election_actor.hpp"
#include "actors/memory/resource_actor.hpp"
#include "actors/session_tracker_actor.hpp"
#include "actors/storage/checkpointer.hpp"
#include "actors/storage/log_flusher.hpp"
#include "actors/storage/log_reader.hpp"
#include "actors/storage/log_syncer.hpp"
#include "actors/watch_notifier_actor.hpp"
#include "server/node/core_settings.hpp"

namespace troupe::actors {

namespace {

template <class Actor, class... Arguments>
typename Actor::inbox spawn_blocking(caf::actor_system& system, const core_options& how, Arguments&&... arguments) {
  if (how.log_thread == nullptr) return spawn<Actor>(system, std::forward<Arguments>(arguments)...);
  return spawn<Actor, caf::detached>(system, std::forward<Arguments>(arguments)...);
}

}  // namespace

std::vector<gateway_inbox> node_inboxes::gateways_of_both_ports() const {
  auto both = gateways;
  both.insert(both.end(), actor_gateways.begin(), actor_gateways.end());
  return both;
}

node_inboxes spawn_core(caf::actor_system& system, const node_config& config, persistence::storage& storage,
                        const core_options& how, const environment& env, data_files& files, node_stats& stats) {
  const auto log = persistence::state_of(storage);
  const auto applied = storage.database->zxid();
  const auto checkpoint = storage.state->zxid();
  const auto page_bytes = storage.state->page_bytes();
  const event_log events(stats.events);
  node_inboxes all;
  // Exactly one actor writes the commit point: the broadcast actor with read-only-mode, and otherwise the log writer.
  commit_point_file* commit_point_of_writer = &files;
  commit_point_file* commit_point_of_broadcast = nullptr;
  if (config.read_only_mode) std::swap(commit_point_of_writer, commit_point_of_broadcast);
  auto of_writer = log_writer_settings_of(config, storage.instance);
  if (!config.sets_log_retain_bytes)
    of_writer.retention.share_bytes = health::disk_budget::log_share_bytes(env.volumes());
  if (how.log_thread != nullptr)
    all.log_writer = log_writer_inbox(how.log_thread->spawn<log_writer>(
        of_writer, env, files, commit_point_of_writer, stats, events, std::move(storage.log), checkpoint));
  else
    all.log_writer = spawn<log_writer>(system, of_writer, env, files, commit_point_of_writer, stats, events,
                                       std::move(storage.log), checkpoint);
  all.log_reader = spawn_blocking<log_reader>(system, how);
  all.log_flusher = spawn_blocking<log_flusher>(system, how, env, stats);
  all.log_syncers.resize(persistence::sync_lanes);
  for (auto& syncer : all.log_syncers) syncer = spawn_blocking<log_syncer>(system, how, env);
  const checkpointer_settings of_checkpointer{.chunk_bytes = config.chunk_bytes,
                                              .scrub_bytes = config.scrub_bytes,
                                              .memory_bytes = config.memory_bytes,
                                              .disk = disk_budget_of(config)};
  all.checkpointer =
      spawn_blocking<checkpointer>(system, how, of_checkpointer, env, files, stats, std::move(storage.state));
  const notifier_settings of_notifier{
      .step_work = config.step_work, .chunk_bytes = config.chunk_bytes, .subscriptions = how.subscriptions};
  all.notifier = spawn<watch_notifier_actor>(system, how.host, of_notifier, env, stats, events);
  auto of_commit = commit_settings_of(config, log, how.types, page_bytes);
  of_commit.checkpoints.replayed = storage.replayed;
  all.commit = spawn<commit_actor>(system, how.host, std::move(of_commit), env, files, stats, events,
                                   std::move(storage.database));
  all.tracker = spawn<session_tracker_actor>(system, how.host, config.tick_ms, env, stats, events);
  auto of_broadcast = broadcast_settings_of(config, storage.instance, how.starts_as_mirror);
  of_broadcast.replayed_transactions = storage.replayed.transactions;
  all.broadcast = spawn<broadcast_actor>(system, how.host, std::move(of_broadcast), env, commit_point_of_broadcast,
                                         stats, events, log, applied);
  auto of_election = election_settings_of(config);
  of_election.copied = log.copied;
  all.election = spawn<election_actor>(system, how.host, of_election, env);
  all.resources = spawn<resource_actor>(system, how.host, config.memory_bytes, env, stats, events, how.pool);
  return all;
}

void connect_core(const node_inboxes& all, std::function<void(std::vector<audited>)> audit) {
  auto role_listeners = all.role_listeners();
  role_listeners.emplace_back(all.port_mover);
  role_listeners.emplace_back(all.node_actors);
  const std::vector<io::inbox<msg::members>> member_listeners{all.election, all.links, all.commit, all.supervisor,
                                                              all.port_mover};
  election_actor::connect(all.election, {all.supervisor, all.links, all.broadcast});
  broadcast_actor::connect(all.broadcast,
                           {all.supervisor, all.commit, all.election, all.tracker, all.log_writer, all.checkpointer,
                            all.resources, all.links, all.status, all.mirror, role_listeners, member_listeners});
  commit_actor::connect(all.commit,
                        {all.supervisor, all.notifier, all.broadcast, all.tracker, all.log_writer, all.checkpointer,
                         all.resources, all.links, all.gateways_of_both_ports(), all.backup, all.feed, all.node_actors,
                         all.kerberos, all.mirror, all.zookeeper_probe, std::move(audit)});
  session_tracker_actor::connect(all.tracker, {all.supervisor, all.commit, all.broadcast, all.gateways.front()});
  watch_notifier_actor::connect(all.notifier,
                                {all.supervisor, all.commit, all.resources, all.gateways, all.actor_gateways});
  resource_actor::connect(all.resources,
                          {all.supervisor, all.broadcast, all.commit, all.notifier, all.gateways_of_both_ports()});
  log_writer::connect(all.log_writer, {all.supervisor, all.commit, all.broadcast, all.checkpointer, all.resources,
                                       all.log_reader, all.log_flusher, all.log_syncers});
  log_reader::connect(all.log_reader, {all.supervisor, all.log_writer});
  log_flusher::connect(all.log_flusher, {all.supervisor, all.log_writer});
  for (const auto& syncer : all.log_syncers) log_syncer::connect(syncer, {all.supervisor, all.log_writer});
  checkpointer::connect(all.checkpointer, {all.supervisor, all.commit, all.broadcast, all.log_writer});
}

}  // namespace troupe::actors
