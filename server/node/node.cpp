#include "server/node/node.hpp"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/defaults.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <cstdlib>
#include <thread>

#include "actors/backup/backup_actor.hpp"
#include "actors/backup/bootstrap_guard.hpp"
#include "actors/backup/last_archiving.hpp"
#include "actors/extension/feed.hpp"
#include "actors/extension/node_actors.hpp"
#include "actors/extension/node_executor.hpp"
#include "actors/gateway/gateway.hpp"
#include "actors/mirror/mirror_actor.hpp"
#include "actors/mirror/zookeeper_probe.hpp"
#include "actors/peer/peer_links.hpp"
#include "actors/status/status_actor.hpp"
#include "base/net/io/actor_thread.hpp"
#include "base/net/io/io_threads.hpp"
#include "base/net/io/resolver.hpp"
#include "base/thread_limit.hpp"
#include "cluster/members/addresses.hpp"
#include "persistence/directory/storage.hpp"
#include "server/check/background_checker.hpp"
#include "server/check/restart_check.hpp"
#include "server/config/conf_report.hpp"
#include "server/config/deployed_history.hpp"
#include "server/config/door_table.hpp"
#include "server/config/memory_limit.hpp"
#include "server/http/server.hpp"
#include "server/node/checkpoint_request_watch.hpp"
#include "server/node/core_settings.hpp"
#include "server/node/core_wiring.hpp"
#include "server/node/deployment.hpp"
#include "server/node/idle_ticks.hpp"
#include "server/node/kerberos_actor.hpp"
#include "server/node/listening.hpp"
#include "server/node/mirror_setup.hpp"
#include "server/node/node_data.hpp"
#include "server/node/node_tls.hpp"
#include "server/node/node_types.hpp"
#include "server/node/order_desk.hpp"
#include "server/node/order_rehearsal.hpp"
#include "server/node/port_mover.hpp"
#include "server/node/service_manager.hpp"
#include "server/node/signals.hpp"
#include "server/node/stale_import.hpp"
#include "server/node/start_data.hpp"
#include "server/node/start_notice.hpp"
#include "server/node/startup.hpp"
#include "server/node/supervisor.hpp"
#include "server/node/system_environment.hpp"
#include "server/node/system_files.hpp"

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
  return o;
}

/// The same bounds, for each of the two ports on its own.
gateway::options actor_gateway_of(const node_config& c) {
  auto o = gateway_of(c);
  o.spoken = gateway::protocol::actors;
  return o;
}

/// Whether the links need look-ups: they have none for addresses.
bool dials_names(const peer::options& o) {
  return std::any_of(o.members.begin(), o.members.end(), [&](auto& m) {
    return m.id < o.self && io::look_up({m.id, m.host, m.port}, true).addresses.empty();
  });
}

/// It blocks while a name is resolved.
std::vector<std::string> ips_of(const endpoint& where) {
  std::vector<std::string> ips;
  for (const auto& [address, size] : resolve_host(where.host, where.port, false).addresses)
    ips.push_back(io::name_of(address).address);
  return ips;
}

/// Connects the clients of custom actors without a port. ACLs of the scheme ip and limits see the address that a TCP connection from
/// this machine to `actor-address` would have.
auto private_connections(const node_config& config, const gateway_inbox& actor_gateway) {
  const bool is_wildcard = config.actor_address == "0.0.0.0" || config.actor_address == "::";
  const auto ips = is_wildcard ? std::vector<std::string>{} : ips_of({config.actor_address, config.actor_port});
  const io::peer_name from{ips.empty() ? "127.0.0.1" : ips.front(), 0};
  return [actor_gateway, from](const std::string& subject) {
    return gateway::connect_in_process(actor_gateway, from, subject).release();
  };
}

/// The actors are there, some on threads of their own, and only a supervisor that is told ends them: the actor system would wait
/// for them for ever.
void end_at_once(const std::exception& e) {
  spdlog::critical(fmt::format("fatal error, exiting immediately: {}", failure_text(e)));
  spdlog::shutdown();
  std::_Exit(1);
}

/// Sets `http_port` to 0 if that port is optional and cannot be opened.
std::unique_ptr<http::server> open_http_ports(node_config& config) {
  if (config.http_port == 0 && !config.has_metrics_port()) return nullptr;
  try {
    return std::make_unique<http::server>(config);
  } catch (const std::runtime_error& e) {
    if (config.http_port_required || config.http_port == 0) throw;
    spdlog::warn(fmt::format("running without the admin port: {}; set admin.serverPort or http-port", e.what()));
  }
  config.http_port = 0;
  return config.has_metrics_port() ? std::make_unique<http::server>(config) : nullptr;
}

/// CAF hangs if one of its threads fails to start.
void require_threads_of_actor_system(const caf::actor_system_config& caf_config) {
  constexpr std::size_t beside_workers = 3;  // A node needs at least so many more, including those of CAF.
  const auto workers = caf::get_or(caf_config, "scheduler.max-threads", caf::defaults::scheduler::max_threads);
  if (!can_start_threads(workers + beside_workers)) throw std::runtime_error(std::string(thread_limit_message));
}

/// A node can follow a restore or a recovery without its backup repository.
check_result check_restart_for_order(const reload_source& source) {
  return check_restart(source.load, {.held = held_ports::of_process(::getpid()), .checks_repository = false});
}

void set_log_level(const node_config& config) { spdlog::set_level(spdlog::level::from_str(config.log_level)); }

/// The threads and actors of a node.
class node_process {
 public:
  /// `file`: the configuration as it was read. The references outlive the node.
  node_process(const node_config& file, const node_config& config, const node_types& types, const reload_source& source,
               caf::actor_system_config& caf_config, bool has_mirror, orders::past_orders past)
      : file_(file),
        config_(config),
        types_(types),
        source_(source),
        env_(config.data_dir),
        files_(config.data_dir, addresses_in_file(file, config)),
        gate_(std::move(past), env_.monotonic_ms()),
        rehearsals_(config.data_dir, [&source] { return check_restart_for_order(source); }),
        system_(caf_config),
        more_threads_(system_, std::max<std::size_t>(config.io_threads, 1) - 1, end_at_once),
        mirror_thread_(system_, has_mirror ? 1 : 0, end_at_once),
        loops_(more_threads_.loops()) {
    loops_.insert(loops_.begin(), &loop_);
  }

  /// Returns when the supervisor has ended the actors.
  void run(node_data& data, node_ports& ports, std::unique_ptr<http::server> web, signals& on_signal,
           found_backups backups) {
    prepare_statistics(data);
    executor_ = new node_executor(system_, types_.requests->known, stats_);
    types_.requests->how.reset(executor_);
    if (!config_.audit_file.empty()) audit_ = std::make_unique<audit::trail>(config_.audit_file, config_.audit_form);
    node_tls tls(config_, stats_, audit_.get(), types_.revoked);
    const core_options how{host_, &log_thread_, types_.requests, data.mirror && !data.mirror->note.taken_over};
    all_ = spawn_core(system_, config_, data.storage, how, env_, files_, stats_);
    reloader reload(source_);
    spawn_ports(ports, data.links, tls, reload);
    const background_checker::watched_certificates certificates{tls.of_clients(), tls.of_links(), tls.of_http(),
                                                                tls.of_metrics()};
    checker_ = std::make_shared<background_checker>(source_, certificates, stragglers_);
    spawn_services(data);
    connect_actors();

    service_manager manager(loop_, stats_);
    idle_ticks idle(loop_, config_, stats_, session_tick_ms);
    add_reload_hooks(reload, tls);
    const auto shut_down = [&](const char* name) {
      was_signalled_ = true;
      manager.stopping();
      all_.supervisor.send(msg::shut_down{name});
    };
    on_signal.deliver_to(loop_, shut_down, [&] {
      reload.request();
      checker_->on_reload();
    });

    start_actors();
    const auto actor_gateway = all_.actor_gateways.empty() ? gateway_inbox{} : all_.actor_gateways.front();
    tls.serve(system_, ports, all_.gateways.front(), actor_gateway);
    if (web)
      web->start({all_.gateways.front(), gateway_of(config_).admin, &stats_, loops_, all_.log_writer, all_.commit,
                  actor_gateway, &demands_certificates_, tls.of_http(), tls.of_metrics()});
    const auto pause_watch = watch_for_pause(config_.data_dir, [this] { restart_for_command(); });
    std::jthread repository_watch;
    if (backups == found_backups::unknown)
      repository_watch = await_repository(
          backup_settings_of(config_).process, [this] { return stats_.zxid == 0; },
          [this] { restart_for_command("the repository is readable"); });
    checkpoint_request_watch checkpoint_requests(loop_, config_.data_dir, all_.checkpointer);
    loop_.run();
    checker_->stop();
    web = nullptr;
    if (all_.port_mover) caf::anon_send_exit(all_.port_mover.actor(), caf::exit_reason::user_shutdown);
  }

  /// Returns the exit code, or exits if the actor system would wait for ever.
  int finish(void (*start_again)()) {
    if (code_ == 0 && restarts_for_command_) code_ = starts_again;
    if (code_ == starts_again && was_signalled_) code_ = 0;
    if (const auto& order = gate_.accepted(); order && code_ == starts_again) store_order(config_.data_dir, *order);
    if (code_ == 0 && all_.backup)
      archive_last_transactions(backup_settings_of(config_).process, stats_.backups, stats_.zxid,
                                stats_.started_wall_ms);
    for (int i = 0; *stragglers_ > 0 && i < stragglers_end_ms; i += 10)
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    if (executor_->stuck() != 0 || *stragglers_ > 0) {
      spdlog::warn(
          "shutdown: a custom request type, plug-in actor or DNS lookup is still running; exiting without waiting");
      spdlog::shutdown();
      if (code_ == starts_again) start_again();
      std::_Exit(code_ == starts_again ? 1 : code_);
    }
    types_.requests->how = nullptr;  // Its actors must end before the actor system can.
    return code_;
  }

 private:
  void restart_for_command(const char* why = "recovery or restore") {
    if (!restarts_for_command_.exchange(true)) all_.supervisor.send(msg::shut_down{why});
  }

  std::string on_command(std::string_view order, const std::string& from, const peer::options& links,
                         const status::ensemble_view& view) {
    const auto given = orders::decode_order(order);
    auto state = gate_.on_order(given, observed_state(view, links, config_.memory_bytes), env_.monotonic_ms());
    if (given.what == orders::verb::describe && given.ticket != 0 && !state.restarting)
      state.rehearsed = rehearsals_.result_for(given.ticket, state.connected);
    if (const auto verdict = gate_.take_verdict()) report_order(*verdict, from, audit_.get());
    if (gate_.accepted()) restart_for_command();
    return encode(state);
  }

  void prepare_statistics(const node_data& data) {
    stats_.of_clients.resize(loops_.size());
    for (auto* each : loops_)
      each->observe_turns([this](std::int64_t now_ms, std::uint64_t duration_us, std::uint64_t work) {
        stats_.longest_step_us.add(now_ms, duration_us);
        stats_.largest_step_work.add(now_ms, work);
      });
    stats_.checkpoint_zxid = data.storage.state->zxid();
    stats_.database_loads.add(static_cast<std::uint64_t>(data.load_time.count()));
    stats_.members.set(config_.membership(), config_.id);
    stats_.members.set_own_addresses({config_.clients(), config_.peer_address});
    stats_.backups.wanted = config_.backup.on();
    stats_.started_ms = env_.monotonic_ms();
    stats_.started_wall_ms = env_.wall_ms();
  }

  void spawn_ports(node_ports& ports, peer::options links, node_tls& tls, reloader& reload) {
    links.boot = env_.random_number();
    links.ask_file = [this, &reload](const peer::member& applied) {
      reload.inspect(
          [to = all_.links, applied](const node_config& fresh) { to.send(edited_host_in(fresh, applied, ips_of)); });
    };
    if (const auto secrets = link_secrets_of(config_); !secrets.empty()) {
      links.secret = secrets.front();
      links.more_secrets.assign(secrets.begin() + 1, secrets.end());
    }
    links.certificates = tls.of_links();
    if (dials_names(links)) resolver_ = io::spawn_resolver(system_);
    all_.links =
        spawn<peer::peer_links>(system_, &loop_, std::move(ports.peers), std::move(links), stats_, stats_.events,
                                peer::command_handler(std::bind_front(&node_process::on_command, this)));
    auto of_client_port = gateway_of(config_);
    of_client_port.certificates = tls.of_clients();
    if (config_.client_port_tls)
      of_client_port.detect_tls = [&tls](unique_fd fd, io::peer_name from) {
        tls.detect_tls(std::move(fd), std::move(from));
      };
    all_.gateways = gateway::spawn_gateways(system_, loops_, std::move(ports.clients), of_client_port, stats_);
    auto of_actor_port = actor_gateway_of(config_);
    of_actor_port.certificates = tls.of_clients();
    if (config_.serves_actors() || std::ranges::any_of(config_.actors, has_client))
      all_.actor_gateways = gateway::spawn_gateways(system_, loops_, std::move(ports.actors), of_actor_port, stats_);
  }

  void spawn_services(node_data& data) {
    all_.status = spawn<status_actor>(system_, host_, status_settings_of(config_), env_, stats_,
                                      detect_deployment(config_, source_.flags), listed_members_of(file_), checker_);
    if (const auto server = sasl_credentials_of(config_); !server.keytab.empty())
      all_.kerberos = spawn<kerberos_actor, caf::detached>(system_, config_, server);
    if (data.mirror)
      all_.mirror = spawn_mirror(system_, *mirror_thread_.loops().front(), mirror_settings_of(config_, env_), env_,
                                 stats_, std::move(*data.mirror));
    all_.zookeeper_probe = spawn<zookeeper_probe>(system_);
    for (const auto& [file, build] : types_.plugin_builds)  // The status needs no login, so it omits the directory.
      stats_.extensions.set({.kind = status::extension_kind::plugin, .name = file.filename(), .build = build});
    if (!config_.actors.empty()) {
      all_.feed = spawn<feed_actor>(system_, config_.chunk_bytes);
      node_actors_settings settings{
          .self = config_.id, .directory = config_.directory, .actors = config_.actors, .board = &stats_.extensions};
      if (!all_.actor_gateways.empty()) settings.connect = private_connections(config_, all_.actor_gateways.front());
      all_.node_actors = spawn<node_actors>(system_, all_.feed, types_.actors, stragglers_, settings);
    }
    if (config_.backup.on())
      all_.backup = spawn<backup_actor, caf::detached>(system_, backup_settings_of(config_), data.links.fresh, env_,
                                                       stats_.backups);
    if (config_.peer_address)
      all_.port_mover =
          spawn<port_mover, caf::detached>(system_, file_, config_, data.client_address, env_, stats_, stats_.events);
    const auto ended = [this](int code) {
      code_ = code;
      loop_.stop();
    };
    all_.supervisor = spawn<supervisor>(system_, host_, config_.id, storage_of(config_).decides_alone, env_, files_,
                                        stats_.events, ended);
    for (const auto& actor : {resolver_.actor(), all_.node_actors.actor(), all_.port_mover.actor()}) {
      if (!actor) continue;
      ++*stragglers_;
      actor->attach_functor([count = stragglers_] { --*count; });
    }
  }

  void connect_actors() const {
    const auto& all = all_;
    connect_core(all, [trail = audit_.get()](std::vector<audited> entries) {
      if (trail) trail->add(std::move(entries));
    });
    peer::peer_links::connect(all.links, {all.supervisor, all.election, all.broadcast, all.commit, all.resources,
                                          all.backup, all.mirror, all.status, resolver_, all.port_mover});
    status_actor::connect(
        all.status, {all.supervisor, all.links, all.commit, all.log_writer, {all.links, all.mirror, all.supervisor}});
    kerberos_actor::connect(all.kerberos, {all.supervisor, all.commit});
    mirror_base::connect(all.mirror, {all.supervisor, all.commit, all.broadcast, all.tracker, all.log_writer,
                                      all.checkpointer, all.links, all.role_listeners()});
    zookeeper_probe::connect(all.zookeeper_probe, {all.supervisor, all.commit});
    feed_actor::connect(all.feed, {all.supervisor, all.commit, all.log_writer});
    node_actors::connect(all.node_actors, {all.supervisor, all.commit});
    backup_actor::connect(all.backup, {all.supervisor, all.links, all.log_writer});
    port_mover::connect(all.port_mover, {all.supervisor, all.links, all.gateways.front()});

    std::vector<caf::actor> supervised;
    for (const auto& one : all.gateways_of_both_ports()) supervised.push_back(one.actor());
    for (const auto& one : all.log_syncers) supervised.push_back(one.actor());
    const std::vector<io::inbox<>> others{all.links,        all.election,   all.broadcast,   all.commit,
                                          all.tracker,      all.notifier,   all.resources,   all.log_writer,
                                          all.checkpointer, all.feed,       all.backup,      all.status,
                                          all.mirror,       all.log_reader, all.log_flusher, all.kerberos};
    for (const auto& one : others)
      if (one) supervised.push_back(one.actor());
    supervised.push_back(all.zookeeper_probe.actor());
    supervisor::connect(all.supervisor,
                        {{}, all.broadcast, std::move(supervised), all.node_actors.actor(), all.actor_gateways});
  }

  void add_reload_hooks(reloader& reload, const node_tls& tls) {
    reload.add("the log level", set_log_level);
    tls.add_hooks(reload);
    const auto send_accounts = [this, jaas_file = config_.sasl_users](const node_config& fresh) mutable {
      // With a zoo.cfg, a JAAS file without the section means "no SASL". A file that is being rewritten looks the same.
      if (source_.flags.is_zoo_cfg && !jaas_file.empty() && fresh.sasl_users.empty())
        throw std::runtime_error(jaas_file.string() + " has no section " + fresh.sasl_section +
                                 " any more; restore it and reload, or restart the node to turn SASL off");
      auto accounts = accounts_of(fresh);
      // The ports change only with a restart.
      auto running = config_;
      running.tls.of_clients = fresh.tls.of_clients;
      accounts.demands_certificates = running.demands_certificates();
      accounts.binds_sessions = binds_sessions(running);
      demands_certificates_ = accounts.demands_certificates;
      all_.commit.send(std::move(accounts));
      all_.status.send(msg::own_demands{demands_of(running), demands_of(fresh)});
      jaas_file = fresh.sasl_users;
    };
    reload.add("users and superusers", send_accounts);
    const auto send_limits = [this](const node_config& fresh) {
      all_.commit.send(msg::tenant_limits{fresh.limits});
      send_to_all(all_.gateways_of_both_ports(),
                  gateway::reloaded{fresh.max_client_connections, fresh.max_outstanding, fresh.slow_request_ms});
    };
    reload.add("the limits on clients", send_limits);
    const auto send_members = [this](const node_config& fresh) {
      all_.broadcast.send(listed_members_of(fresh));
      all_.commit.send(listed_members_of(fresh));
      all_.status.send(listed_members_of(fresh));
    };
    reload.add("the list of members", send_members);
    reload.when_access_is_current([this](const node_config& fresh) { all_.commit.send(deployed_history_of(fresh)); });
  }

  void start_actors() {
    const auto tick = [this](std::int64_t period_ms, const std::vector<io::inbox<msg::tick>>& actors) {
      for (const auto& one : actors)
        if (one) loop_.subscribe_tick(one.actor(), period_ms);
    };
    tick(zab_tick_ms, {all_.election, all_.broadcast});
    tick(session_tick_ms, {all_.commit, all_.notifier, all_.resources});
    tick(disk_tick_ms, {all_.log_writer, all_.checkpointer});
    // The answer is the backup actor's tick, so its thread wakes up only once.
    if (all_.backup)
      loop_.subscribe_tick(all_.backup.actor(), backup_tick_ms,
                           [to = all_.broadcast] { to.send(msg::progress_wanted{}); });
    tick(port_tick_ms, {all_.port_mover});
    for (const auto* port : {&all_.gateways, &all_.actor_gateways})
      if (!port->empty()) gateway::start_gateways(*port, {all_.commit, all_.notifier, all_.resources});
    // An actor begins with its first message. The limit on disk space must hold from the first write on.
    const std::vector<io::inbox<msg::tick>> first{all_.log_writer, all_.links, all_.mirror};
    send_to_all(first, msg::tick{env_.monotonic_ms()});
    all_.node_actors.send(msg::questions{});
  }

  const node_config& file_;
  const node_config& config_;
  const node_types& types_;
  const reload_source& source_;
  // The destructor of the actor system waits for all actors, so what they refer to comes before it.
  system_environment env_;
  system_files files_;
  orders::gate gate_;
  order_rehearsals rehearsals_;
  std::atomic<bool> restarts_for_command_ = false;
  std::atomic<bool> demands_certificates_ = config_.demands_certificates();  ///< as of the last reload
  bool was_signalled_ = false;
  node_stats stats_;
  std::unique_ptr<audit::trail> audit_;
  caf::actor_system system_;
  io::io_thread loop_{system_};
  io::io_threads more_threads_;
  io::io_threads mirror_thread_;
  io::actor_thread log_thread_{system_, "log-writer"};
  std::vector<io::io_thread*> loops_;  ///< that serve clients
  caf::execution_unit* const host_ = config_.host_actors_on_io_thread ? &loop_ : nullptr;
  node_executor* executor_ = nullptr;  ///< owned by the request types
  node_inboxes all_;
  io::inbox<io::resolve> resolver_;
  std::shared_ptr<background_checker> checker_;
  /// Counts the actors and threads that may never end, because they run custom code or look up names.
  std::shared_ptr<std::atomic<int>> stragglers_ = std::make_shared<std::atomic<int>>(0);
  int code_ = 0;
};

}  // namespace

int run_node(const node_config& given, caf::actor_system_config& caf_config, const reload_source& source,
             void (*start_again)()) {
  const auto began = std::chrono::steady_clock::now();
  auto notice = announce_start(with_start_addresses(given), began);
  auto past = settle_orders(given);
  if (!past) return 0;
  prepare_data(given);
  if (given.mirrors()) recopy_if_requested(given);
  const auto zookeeper_zxid = refuse_stale_import(given);
  notice = {};  // An order may have changed the peer address, and only a free port is chosen.
  auto plan = plan_start(with_start_addresses(given), persistence::read_directory(given.data_dir));
  auto& config = plan.config;
  const auto types = open_node_types(config);
  signals on_signal;
  notice = announce_start(config, began);
  const bool has_no_backups = has_just_found_no_backups(given.data_dir);
  auto opened = open_node_data(given, plan);  // It holds the lock of the data directory until all actors have ended.
  if (!opened) return 0;
  auto& data = *opened;
  if (data.links.fresh) config.fenced_by = 0;  // The fenced data was set aside.
  if (zookeeper_zxid) record_zookeeper_files(given, *zookeeper_zxid);
  // The repository belongs to the ensemble that has fenced the node.
  if (config.fenced_by != 0) config.backup = {};
  if (config.backup.on() && zab::restore_id(data.links.mark).drill) {
    spdlog::warn("this node belongs to a restore drill (restore --drill), so the key `backup` is ignored");
    config.backup = {};
  }
  const bool may_bootstrap = config.auto_bootstrap && data.links.fresh && !data.storage.is_new;
  const auto backups = may_bootstrap && config.backup.on() && !has_no_backups
                           ? look_for_backups(backup_settings_of(config).process)
                           : found_backups::none;
  if (backups != found_backups::none) config.auto_bootstrap = false;
  notice = {};
  auto ports = open_ports(config);
  auto web = open_http_ports(config);
  require_threads_of_actor_system(caf_config);
  node_process node(given, config, types, source, caf_config, data.mirror.has_value(), std::move(*past));
  try {
    node.run(data, ports, std::move(web), on_signal, backups);
  } catch (const std::exception& e) {
    end_at_once(e);
  }
  return node.finish(start_again);
}

}  // namespace troupe
