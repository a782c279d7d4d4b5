#include "actors/node/node.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <cstdlib>
#include <random>
#include <thread>

#include "actors/backup/backup_actor.hpp"
#include "actors/config/conf_report.hpp"
#include "actors/config/memory_limit.hpp"
#include "actors/extension/feed.hpp"
#include "actors/extension/node_actors.hpp"
#include "actors/extension/node_executor.hpp"
#include "actors/extension/node_types.hpp"
#include "actors/gateway/gateway.hpp"
#include "actors/http/server.hpp"
#include "actors/io/actor_thread.hpp"
#include "actors/io/io_threads.hpp"
#include "actors/io/resolver.hpp"
#include "actors/mirror/mirror_actor.hpp"
#include "actors/node/broadcast_actor.hpp"
#include "actors/node/checkpointer.hpp"
#include "actors/node/commit_actor.hpp"
#include "actors/node/election_actor.hpp"
#include "actors/node/kerberos_actor.hpp"
#include "actors/node/listening.hpp"
#include "actors/node/log_flusher.hpp"
#include "actors/node/log_reader.hpp"
#include "actors/node/log_writer.hpp"
#include "actors/node/node_tls.hpp"
#include "actors/node/port_mover.hpp"
#include "actors/node/service_manager.hpp"
#include "actors/node/session_tracker_actor.hpp"
#include "actors/node/signals.hpp"
#include "actors/node/startup.hpp"
#include "actors/node/status_actor.hpp"
#include "actors/node/supervisor.hpp"
#include "actors/node/watch_notifier_actor.hpp"
#include "actors/peer/peer_links.hpp"
#include "persistence/directory/storage.hpp"

namespace troupe {

using namespace actors;

namespace {

/// Election and broadcast measure time in it: short enough for a failover in some tens of milliseconds.
constexpr std::int64_t zab_tick_ms = 20;
/// How often touched sessions are reported and expiries looked for; a session's timeout is some seconds.
constexpr std::int64_t session_tick_ms = 100;
/// The log writer looks at the disk's free space, and trims when nothing else is to be written.
constexpr std::int64_t disk_tick_ms = 1000;
/// The backup actor sends heartbeats, and passes the commit point to its process.
constexpr std::int64_t backup_tick_ms = 250;
/// The port mover retries an address that it could not open.
constexpr std::int64_t port_tick_ms = 1000;
/// Those who may never end have so long for it, once the node has.
constexpr int stragglers_end_ms = 3000;

gateway::options gateway_of(const node_config& c) {
  gateway::options o;
  o.max_connections = c.max_connections;
  o.max_connections_per_address = c.max_client_connections;
  o.max_frame = c.max_request_bytes;
  o.max_outstanding_total = c.max_outstanding;
  o.slow_request_ms = c.slow_request_ms;
  o.admin.words = c.four_letter_words;
  o.admin.hides_paths = !c.enforced_schemes.empty();
  o.admin.clickhouse_keeper = c.clickhouse_keeper;
  o.admin.conf = conf_report_of(c);
  if (c.mirrors()) o.max_first_frame += mirror::max_piece_bytes;
  fit_to_memory(o, c.memory_bytes, c.serves_actors() ? 2 : 1);
  return o;
}

/// The same bounds, for each of the two ports on its own.
gateway::options actor_gateway_of(const node_config& c) {
  auto o = gateway_of(c);
  o.spoken = gateway::protocol::actors;
  return o;
}

reloader::hook limits_hook(const node_context& ctx) {
  return [commit = ctx.commit, gateways = ctx.gateways()](const node_config& fresh) {
    caf::anon_send(commit, box(msg::tenant_limits{fresh.limits}));
    for (const auto& one : gateways)
      caf::anon_send(
          one, box(gateway::reloaded{fresh.max_client_connections, fresh.max_outstanding, fresh.slow_request_ms}));
  };
}

/// Whether the links need look-ups: they have none for addresses.
bool dials_names(const peer::options& o) {
  return std::any_of(o.members.begin(), o.members.end(), [&](auto& m) {
    return m.id < o.self && io::look_up({m.id, m.host, m.port}, true).addresses.empty();
  });
}

/// The actors are there, some on threads of their own, and only a supervisor that is told ends them: the actor system would wait
/// for them for ever.
void end_at_once(const std::exception& e) {
  spdlog::critical(fmt::format("fatal error, exiting immediately: {}", e.what()));
  spdlog::shutdown();
  std::_Exit(1);
}

/// Sets `http_port` to 0 if that port is optional and cannot be opened.
std::unique_ptr<http::server> open_http_ports(node_config& config) {
  if (config.http_port == 0 && config.metrics_port == 0) return nullptr;
  try {
    return std::make_unique<http::server>(config);
  } catch (const std::runtime_error& e) {
    if (config.http_port_required || config.http_port == 0) throw;
    spdlog::warn(fmt::format("running without the admin port: {}; set admin.serverPort or http-port", e.what()));
  }
  config.http_port = 0;
  return config.metrics_port != 0 ? std::make_unique<http::server>(config) : nullptr;
}

void set_log_level(const node_config& config) { spdlog::set_level(spdlog::level::from_str(config.log_level)); }

}  // namespace

int run_node(const node_config& given, caf::actor_system_config& caf_config, const reload_source& source) {
  if (given.mirrors()) actors::recopy_if_requested(given);
  auto config = with_known_members(with_start_addresses(given));
  const auto client_address = persistence::read_client_address(config.data_dir);
  auto known = open_node_types(config);
  auto types = known.requests;
  signals on_signal;
  const auto opening = std::chrono::steady_clock::now();
  auto storage = persistence::open_storage(storage_of(config));
  const auto load_time = std::chrono::steady_clock::now() - opening;
  if (!storage.warning.empty()) spdlog::warn(storage.warning);
  if (const auto remark = persistence::warn_of_network(config.data_dir); !remark.empty()) spdlog::warn(remark);
  if (!storage.healing.empty()) spdlog::warn(storage.healing);
  if (storage.copied && !storage_of(config).decides_alone) spdlog::warn(persistence::advice_on_copy(config.data_dir));
  auto log_state = persistence::state_of(storage);
  auto applied = storage.database->zxid();
  auto mirror_start = mirror_start_of(config, storage);
  auto links = links_of(given, config, storage);
  spdlog::info(fmt::format("data of {}: checkpoint at {:#x} with {} znodes, log from {:#x} to {:#x}, epoch {}",
                           config.data_dir.string(), applied, storage.database->node_count(), log_state.base,
                           log_state.last, log_state.current_epoch));
  if (config.peer_address)
    spdlog::info("the instance id of the data directory is " + zab::instance_text(storage.instance));

  auto ports = open_ports(config);
  auto web = open_http_ports(config);

  caf::actor_system system(caf_config);
  io::io_thread loop(system);
  io::io_threads more_threads(system, std::max<std::size_t>(config.io_threads, 1) - 1, end_at_once);
  io::io_threads mirror_thread(system, mirror_start ? 1 : 0, end_at_once);
  io::actor_thread log_thread(system, "log-writer");
  auto loops = more_threads.loops();
  loops.insert(loops.begin(), &loop);
  caf::execution_unit* host = config.host_actors_on_io_thread ? &loop : nullptr;
  auto ctx = std::make_shared<node_context>(config, std::make_unique<real_surroundings>(config.data_dir));
  ctx->instance = storage.instance;
  ctx->marked_new = log_state.is_new && log_state.current_epoch == 0;
  ctx->starts_as_mirror = mirror_start && !mirror_start->note.taken_over;
  ctx->stats.of_clients.resize(loops.size());
  for (auto* each : loops)
    each->observe_turns([ctx](std::int64_t now_ms, std::uint64_t duration_us, std::uint64_t work) {
      ctx->stats.longest_step_us.add(now_ms, duration_us);
      ctx->stats.largest_step_work.add(now_ms, work);
    });
  ctx->stats.checkpoint_zxid = applied;
  ctx->stats.dashboard.database_loads.add(static_cast<std::uint64_t>(load_time / std::chrono::microseconds(1)));
  ctx->stats.members.set(config.membership(), config.id);
  ctx->stats.members.set_own_addresses({config.clients(), config.peer_address});
  auto* runs_types = new node_executor(system, types->known, ctx->stats);
  types->how.reset(runs_types);
  ctx->types = types;
  int code = 0;

  // Actors that run code of others, which may never return: actors of one's own, their keeper, the resolver and the port mover.
  auto stragglers = std::make_shared<std::atomic<int>>(0);
  auto may_straggle = [&](const caf::actor& a) {
    ++*stragglers;
    a->attach_functor([stragglers] { --*stragglers; });
  };

  try {
    // `ctx` is complete before anyone reads it: the detached ones only answer, and the others wait for a first message,
    // which nobody sends before `loop.run()`. Without lazy_init they would begin at once when CAF's workers host them.
    ctx->log_reader = system.spawn<log_reader, caf::detached>(ctx);
    ctx->log_flusher = system.spawn<log_flusher, caf::detached>(ctx);
    ctx->log_writer = log_thread.spawn<log_writer>(ctx, std::move(storage.log), applied);
    ctx->checkpointer = system.spawn<checkpointer, caf::detached>(ctx, std::move(storage.state));
    if (const auto server = sasl_credentials_of(config); !server.keytab.empty())
      ctx->kerberos = system.spawn<kerberos_actor, caf::detached>(ctx, server);
    ctx->notifier = system.spawn<watch_notifier_actor, caf::lazy_init>(host, ctx);
    ctx->commit =
        system.spawn<commit_actor, caf::lazy_init>(host, ctx, std::move(storage.database), log_state.committed);
    ctx->tracker = system.spawn<session_tracker_actor, caf::lazy_init>(host, ctx);
    ctx->broadcast = system.spawn<broadcast_actor, caf::lazy_init>(host, ctx, log_state, applied);
    ctx->election = system.spawn<election_actor, caf::lazy_init>(host, ctx);
    if (mirror_start) ctx->mirror = spawn_mirror(system, *mirror_thread.loops().front(), ctx, std::move(*mirror_start));
    ctx->status = system.spawn<status_actor, caf::lazy_init>(host, ctx, detect_deployment(config, source.flags),
                                                             given.membership());
    node_tls tls(*ctx);
    if (!config.audit_file.empty()) ctx->audit = std::make_unique<audit::trail>(config.audit_file, config.audit_form);
    links.boot = static_cast<std::uint64_t>(std::random_device{}()) << 32 | std::random_device{}();
    links.secret = link_secret_of(config);
    links.certificates = tls.of_links();
    caf::actor resolver;
    if (dials_names(links)) {
      resolver = io::spawn_resolver(system);
      may_straggle(resolver);
    }
    ctx->links = peer::spawn_peer_links(system, loop, std::move(ports.peers), std::move(links), ctx->stats);
    auto of_client_port = gateway_of(config);
    if (config.client_port_tls)
      of_client_port.detect_tls = [&tls](io::descriptor fd, io::peer_name from) {
        tls.detect_tls(std::move(fd), std::move(from));
      };
    const auto client_port =
        gateway::spawn_gateways(system, loops, std::move(ports.clients), of_client_port, ctx->stats);
    ctx->gateway = client_port.front();
    ctx->more_gateways = {client_port.begin() + 1, client_port.end()};
    std::vector<caf::actor> actor_port;
    if (config.serves_actors()) {
      actor_port =
          gateway::spawn_gateways(system, loops, std::move(ports.actors), actor_gateway_of(config), ctx->stats);
      ctx->actor_gateway = actor_port.front();
      ctx->more_actor_gateways = {actor_port.begin() + 1, actor_port.end()};
    }
    if (!config.actors.empty()) {
      ctx->feed = system.spawn<feed_actor, caf::lazy_init>(nullptr, ctx);
      ctx->node_actors = system.spawn<node_actors, caf::lazy_init>(nullptr, ctx, known.actors, stragglers);
      may_straggle(ctx->node_actors);
    }
    ctx->stats.backups.wanted = config.backup.on();
    if (config.backup.on()) ctx->backup = system.spawn<backup_actor, caf::detached>(ctx);
    if (config.peer_address) {
      ctx->port_mover = system.spawn<port_mover, caf::detached>(ctx, given, client_address);
      may_straggle(ctx->port_mover);
      loop.subscribe_tick(ctx->port_mover, port_tick_ms);
    }
    ctx->supervisor = system.spawn<supervisor>(host, ctx, [&](int c) { code = c, loop.stop(); });

    for (auto& a : {ctx->election, ctx->broadcast}) loop.subscribe_tick(a, zab_tick_ms);
    loop.subscribe_tick(ctx->commit, session_tick_ms);
    for (auto& a : {ctx->log_writer, ctx->checkpointer}) loop.subscribe_tick(a, disk_tick_ms);
    if (ctx->backup) loop.subscribe_tick(ctx->backup, backup_tick_ms);
    service_manager manager(loop, ctx->stats);
    reloader reload(source);
    reload.add("the log level", set_log_level, {"log-level"});
    tls.add_hooks(reload);
    reload.add("users and superusers", [ctx](const node_config& fresh) { reload_accounts(ctx->commit, fresh); },
               {"sasl-users", "sasl-section", "jaas-properties", "sasl-super-user", "sasl-super-users", "super-digest",
                "x509-super-user"});
    reload.add("the limits on clients", limits_hook(*ctx),
               {"limits", "max-client-connections", "max-outstanding", "slow-request"});
    reload.add("the list of members", [ctx](const node_config& fresh) {
      caf::anon_send(ctx->status, box(listed_members{fresh.membership()}));
    });
    const auto shut_down = [&](const char* name) {
      manager.stopping();
      caf::anon_send(ctx->supervisor, box(msg::shut_down{name}));
    };
    on_signal.deliver_to(loop, shut_down, [&] { reload.request(); });

    ctx->stats.started_ms = ctx->monotonic_ms(), ctx->stats.started_wall_ms = ctx->wall_ms();
    caf::anon_send(ctx->links, peer::start{ctx->election, ctx->broadcast, resolver, ctx->commit, ctx->backup,
                                           ctx->mirror, ctx->status});
    if (ctx->mirror) caf::anon_send(ctx->mirror, box(msg::tick{ctx->monotonic_ms()}));  // its first message: it begins
    gateway::start_gateways(client_port, ctx->commit);
    if (!actor_port.empty()) gateway::start_gateways(actor_port, ctx->commit);
    if (ctx->node_actors) caf::anon_send(ctx->node_actors, box(msg::questions{}));  // its first message: it begins
    tls.serve(system, ports);
    if (web)
      web->start({ctx->gateway, gateway_of(config).admin, &ctx->stats, loops, ctx->log_writer, ctx->commit,
                  ctx->actor_gateway, tls.of_http()});
    loop.run();
    web = nullptr;
    if (ctx->port_mover) caf::anon_send_exit(ctx->port_mover, caf::exit_reason::user_shutdown);
  } catch (const std::exception& e) {
    end_at_once(e);
  }
  for (int i = 0; *stragglers > 0 && i < stragglers_end_ms; i += 10)
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  // Everybody else has ended, but the actor system would wait for these.
  if (runs_types->stuck() != 0 || *stragglers > 0) {
    spdlog::warn(
        "shutdown: a custom request type, plug-in actor or DNS lookup is still running; exiting without waiting");
    spdlog::shutdown();
    std::_Exit(code == starts_again ? 1 : code);
  }
  ctx->audit = nullptr;
  ctx->forget_actors();  // not before: the keeper of actors of one's own asks for others until it ends
  types->how = nullptr;  // its actors end, so that the system can
  return code;
}

}  // namespace troupe
