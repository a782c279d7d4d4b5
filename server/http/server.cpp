#include "server/http/server.hpp"

#include <spdlog/spdlog.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <future>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>
#include <vector>

#include "actors/admin/admin_commands.hpp"
#include "actors/admin/prometheus.hpp"
#include "actors/admin/status_json.hpp"
#include "base/net/io/socket.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "cluster/flow/memory_pool.hpp"
#include "cluster/status/access_rules.hpp"
#include "cluster/status/member_rules.hpp"
#include "server/http/browser_guard.hpp"
#include "server/http/command_login.hpp"
#include "server/http/console_api.hpp"
#include "server/http/console_files.hpp"
#include "server/http/history_recorder.hpp"
#include "server/http/node_query.hpp"
#include "server/http/own_client.hpp"
#include "server/http/port.hpp"
#include "server/http/signed_in.hpp"
#include "server/http/snapshot_command.hpp"
#include "server/http/worker_pool.hpp"

namespace troupe::http {

namespace {

constexpr int listen_backlog = 256;
constexpr std::size_t max_command_body_bytes = 1024;
constexpr auto health_timeout = std::chrono::seconds(3);
constexpr std::string_view api_prefix = "/console/api/";

/// Those by which the others of the ensemble and its clients call this node.
std::vector<std::string> names_of(const node_config& config) {
  auto names = config.http_names;
  names.push_back(config.http_address);
  names.push_back(config.client_address);
  for (const auto& m : config.members) names.push_back(m.address.host);
  std::array<char, 256> host{};
  if (::gethostname(host.data(), host.size() - 1) == 0) names.emplace_back(host.data());
  return names;
}

std::size_t open_descriptors() {
  std::error_code failed;
  const std::filesystem::directory_iterator first("/proc/self/fd", failed);
  return failed ? 0 : static_cast<std::size_t>(std::distance(first, std::filesystem::directory_iterator()));
}

std::string command_list(const std::string& path) {
  std::string page = "<!doctype html><title>Commands</title>\n";
  for (const auto& name : admin::command_names())
    page += fmt::format("<a href=\"{0}/{1}\">{1}</a>\n<br/>\n", path, name);
  return page;
}

std::string events_json(const node_config& config, const std::vector<recent_event>& events) {
  auto list = nlohmann::ordered_json::array();
  for (const auto& one : events) {
    const char* kind = one.what == recent_event::kind::node           ? "node"
                       : one.what == recent_event::kind::slow_request ? "slow-request"
                                                                      : "session";
    list.push_back({{"at_ms", one.at_ms},
                    {"kind", kind},
                    {"session", fmt::format("{:#x}", static_cast<std::uint64_t>(one.session))},
                    {"text", one.text}});
  }
  const nlohmann::ordered_json answer = {{"node", config.id}, {"events", std::move(list)}};
  return printable_json(answer.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

bool only_reads(const request& asked) { return asked.method == "GET" || asked.method == "HEAD"; }

request_origin origin_of(const request& asked) {
  return {asked.header("host"), asked.header("origin"), asked.header("sec-fetch-site")};
}

response not_found(const std::string& routes) {
  return error_response(404, "not found; the routes are: GET " + routes);
}

/// How a request is answered.
struct route {
  worker_pool* pool = nullptr;  ///< null: on the port's thread, because the handler cannot block
  std::function<response(const request&)> handler;
};

route fixed(response answer) {
  return {nullptr, [answer = std::move(answer)](const request&) { return answer; }};
}

}  // namespace

struct server::impl {
  explicit impl(const node_config& c) : config(c), guard(names_of(c)) {}

  // ---- routes

  /// They reveal nothing of the tree, so they answer to any Host. OPTIONS is the default check of HAProxy.
  std::optional<route> probe_or_metrics_route(const request& asked) {
    if (!only_reads(asked) && asked.method != "OPTIONS") return std::nullopt;
    if (asked.path == "/healthz") {
      const auto deadline = std::chrono::steady_clock::now() + health_timeout;
      return route{&probes, [this, deadline](const request&) { return health(deadline); }};
    }
    if (asked.path == "/readyz") return fixed(readiness(asked.parameters.contains("verbose")));
    if (asked.path != "/metrics") return std::nullopt;
    return route{&statistics, [this](const request&) {
                   return response{200, admin::prometheus_content_type, admin::prometheus_text(view())};
                 }};
  }

  route metrics_port_route(const request& asked) {
    if (auto found = probe_or_metrics_route(asked)) return std::move(*found);
    return fixed(not_found("/metrics, /healthz or /readyz; everything else is at http-port"));
  }

  route secure_metrics_port_route(const request& asked) {
    return probe_or_metrics_route(asked).value_or(fixed(not_found("/metrics, /healthz or /readyz")));
  }

  route http_port_route(const request& asked) {
    if (auto found = probe_or_metrics_route(asked)) return std::move(*found);
    if (auto found = command_route(asked)) return std::move(*found);
    const auto wish = only_reads(asked) ? browser_guard::wish::read : browser_guard::wish::change;
    if (const auto why_not = guard.refusal(origin_of(asked), wish); !why_not.empty())
      return fixed(error_response(403, why_not));
    if (asked.path == "/why" && only_reads(asked)) return {&statistics, [this](const request& r) { return why(r); }};
    if (asked.path == "/status" && only_reads(asked))
      return {&statistics, [this](const request& r) { return ensemble_status(r); }};
    if (asked.path == "/top" && only_reads(asked)) return {&console, [this](const request& r) { return top(r); }};
    if (asked.path == "/" || asked.path.starts_with("/console")) return console_route(asked);
    return fixed(unknown_path());
  }

  /// Nothing for a path outside the admin commands, and an empty name for their list.
  std::optional<std::string> command_of(const request& asked) const {
    const auto& path = config.http_commands_path;
    if (asked.path != path && !asked.path.starts_with(path + '/')) return std::nullopt;
    return asked.path.substr(std::min(path.size() + 1, asked.path.size()));
  }

  /// It comes before the limit on the body, which would hide the alternative from a caller who uploads a snapshot to `restore`.
  std::optional<response> refusal_of_unserved_command(const request& asked) const {
    const auto name = command_of(asked).value_or("");
    auto refusal = name.empty() ? std::nullopt : admin::refusal_of_unserved(name, config.http_commands_path);
    if (!refusal) return std::nullopt;
    return response{refusal->status, json_type, std::move(refusal->json)};
  }

  /// Like ZooKeeper's admin server, it answers to any Host.
  std::optional<route> command_route(const request& asked) {
    const auto& path = config.http_commands_path;
    const auto found = command_of(asked);
    if (!found) return std::nullopt;
    const auto& name = *found;
    if (admin::needs_login(name)) {
      if (asked.method != "POST") return fixed(error_response(405, "this command requires the method POST"));
    } else if (!only_reads(asked)) {
      return fixed(error_response(405, "admin commands require the method GET"));
    }
    if (name.empty()) return fixed({200, "text/html", command_list(path)});
    if (admin::is_snapshot(name)) return route{&snapshot_requests, [this](const request& r) { return snapshot(r); }};
    if (admin::changes_state(name)) {
      if (const auto why_not = cross_site_refusal(origin_of(asked)); !why_not.empty())
        return fixed(error_response(403, why_not));
    }
    return route{admin::may_wait(name) ? &reports : &statistics,
                 [this, name](const request& r) { return run_command(name, r); }};
  }

  route console_route(const request& asked) {
    if (!config.has_console()) {
      return fixed(error_response(403,
                                  "the console is disabled: set console = true, which is the default only in a "
                                  "node.conf whose http-address is a loopback address"));
    }
    const auto* file = only_reads(asked) ? console_file(asked.path) : nullptr;
    if (file != nullptr) return fixed({200, file->type, std::string(file->content)});
    if (!asked.path.starts_with(api_prefix) || (!only_reads(asked) && asked.method != "POST"))
      return fixed(unknown_path());
    return {&console, [this](const request& r) { return console_api_call(r); }};
  }

  response unknown_path() const {
    return not_found("/metrics, /healthz, /readyz, /status, " + config.http_commands_path + ", or / for the console");
  }

  // ---- running a handler

  void dispatch(route chosen, request asked, const responder& respond) {
    auto* pool = chosen.pool;
    auto task = [this, handler = std::move(chosen.handler), asked = std::move(asked), respond] {
      respond(run_handler(handler, asked));
    };
    if (pool == nullptr) return task();
    try {
      if (!pool->submit(std::move(task)))
        respond(error_response(503, "too many requests of this kind are in progress at this node: try again"));
    } catch (const std::system_error& e) {
      respond(error_response(503, fmt::format("the node cannot start a thread: {}", e.what())));
    }
  }

  response run_handler(const std::function<response(const request&)>& handler, const request& asked) const {
    try {
      return handler(asked);
    } catch (const wrong_credentials& e) {
      return error_response(403, e.what());
    } catch (const no_answer& e) {
      if (misses_withdrawal()) return error_response(503, missed_withdrawal_text);
      return error_response(503, has_leader() ? e.what() : reason_for_no_leader());
    } catch (const std::exception& e) {
      return error_response(500, e.what());
    }
  }

  // ---- handlers

  bool has_leader() const { return of_node.stats->role != node_stats::role_is::looking; }

  static constexpr auto missed_withdrawal_text =
      "this node serves no clients, because it has missed a deployment that withdrew access: run `troupe deploy`";
  bool misses_withdrawal() const { return of_node.stats->withdrawal.get()->is_missed; }

  std::string reason_for_no_leader() const {
    const auto now = of_node.stats->status.get();
    const bool is_known = now && !now->view.is_serving() && now->has_warnings();
    return "this node has no leader" + (is_known ? "; " + now->findings.front().summary : std::string());
  }

  /// It lists no remedies: they contain paths, and this route answers to anybody.
  response readiness(bool verbose) const {
    const auto now = of_node.stats->status.get();
    const bool lacks_vote = has_leader() && now && status::awaits_vote(now->view, config.id);
    const bool is_refused = now && status::refused_newcomers(now->view, now->view.leader()).contains(config.id);
    const bool ready =
        has_leader() && !lacks_vote && !is_refused && !of_node.stats->has_returned && !misses_withdrawal();
    std::string text = ready ? "ok\n" : "this node has no leader, so it does not serve clients\n";
    if (lacks_vote) text = "the configuration file makes this node a voter, but it has no vote yet\n";
    if (is_refused) text = "this node serves no clients, because it is not a member and demands less than the leader\n";
    if (of_node.stats->has_returned) text = "the clients have returned to ZooKeeper\n";
    if (misses_withdrawal()) text = std::string(missed_withdrawal_text) + "\n";
    if (now && (verbose || !ready)) {
      for (const auto& found : now->findings)
        text += fmt::format("{} [{}]: {}\n", status::name_of(found.level), found.id, printable(found.summary));
    }
    return {ready ? 200 : 503, text_type, std::move(text)};
  }

  response ensemble_status(const request& asked) const {
    const auto now = of_node.stats->status.get();
    if (!now) return error_response(503, "the node is starting: try again");
    if (!asked.parameters.contains("encoded")) return {200, json_type, admin::status_json(*now)};
    if (asked.parameters.contains("restart-check")) of_node.stats->status.request_restart_check();
    return {200, json_type, nlohmann::ordered_json{{"encoded", admin::encoded_status(*now, *of_node.stats)}}.dump()};
  }

  admin::node_view view() const {
    const auto& settings = *of_node.demands_certificates ? settings_without_paths : of_node.settings;
    return {settings, *of_node.stats, io::io_thread::clock_us() / 1000, open_descriptors()};
  }

  admin::command_context command_context() const {
    const auto ask = [this](admin::query what) {
      return admin::is_for_gateways(what) ? query_node(of_node.gateway, what) : query_node(of_node.commit, what);
    };
    return {view(), config.id, ask, [this](std::int64_t mask) { of_node.stats->trace_mask = mask; },
            [this](std::size_t percentage) { return shed_connections(percentage); }};
  }

  response run_command(const std::string& name, const request& asked) const {
    if (admin::needs_login(name)) {
      if (auto refusal = refusal_of_command(asked, *sessions)) return std::move(*refusal);
    }
    auto done =
        admin::run_command(name, only_reads(asked) ? asked.parameter("traceMask") : asked.body, command_context());
    return {done.status, json_type, std::move(done.json)};
  }

  /// Unlike ZooKeeper, it never refuses with status 200, because a backup job would keep the refusal as its newest file.
  response snapshot(const request& asked) {
    if (!config.http_snapshot)
      return error_response(
          503, "this command is disabled by http-snapshot (admin.snapshot.enabled): use `troupe backup now`");
    if (!has_leader()) return error_response(503, reason_for_no_leader());
    auto admission = admit_to_snapshot(asked, *sessions);
    if (admission.refusal) return std::move(*admission.refusal);
    if (asked.parameters.contains("streaming") && lower_case(asked.parameter("streaming")) != "true")
      return error_response(501,
                            "a node keeps no snapshot file on its disk: use streaming=true, or `troupe backup now`");
    return snapshots.run(asked, admission.applied);
  }

  std::size_t shed_connections(std::size_t percentage) const {
    admin::report done{.what = admin::query::shed_connections, .shedding = {percentage}};
    for (const auto& gateway : {of_node.gateway, of_node.actor_gateway}) {
      if (gateway) done = query_node(gateway, done);
    }
    spdlog::info(
        fmt::format("shed_connections: closed {} of {} client connections", done.shedding.closed, done.shedding.seen));
    return done.shedding.closed;
  }

  console_context context() const {
    return {config, view(), of_node.gateway, of_node.actor_gateway, of_node.commit, of_node.log_writer, history};
  }

  /// The node is healthy if each thread that serves clients completes a turn.
  response health(std::chrono::steady_clock::time_point deadline) const {
    std::vector<std::future<void>> turns;
    turns.reserve(of_node.loops.size());
    for (auto* loop : of_node.loops) {
      auto turned = std::make_shared<std::promise<void>>();
      turns.push_back(turned->get_future());
      loop->post([turned] { turned->set_value(); });
    }
    const auto in_time = [&](const auto& one) { return one.wait_until(deadline) == std::future_status::ready; };
    if (std::all_of(turns.begin(), turns.end(), in_time)) return {200, text_type, "ok\n"};
    return {503, text_type, "a client I/O thread is not responding\n"};
  }

  response why(const request& asked) const {
    const auto& events = of_node.stats->events;
    if (asked.parameters.contains("slow")) return {200, json_type, events_json(config, events.slow_requests())};
    if (asked.parameters.contains("lately")) return {200, json_type, events_json(config, events.lately())};
    const auto given = asked.parameter("session");
    if (const auto session = parse_session_id(given)) return {200, json_type, events_json(config, events.of(*session))};
    return error_response(
        400, fmt::format("'{}' is not a session id: use /why?session=0x..., /why?slow or /why?lately", given));
  }

  response top(const request& asked) {
    auto answer = api.top({asked.address, asked.basic_credentials(), asked.certificate}, context());
    return {answer.status, json_type, std::move(answer.json)};
  }

  response console_api_call(const request& asked) {
    const console_request call{asked.path.substr(api_prefix.size()),
                               [&](const char* name) { return asked.parameter(name); },
                               asked.body,
                               {asked.address, asked.basic_credentials(), asked.certificate}};
    auto answer = only_reads(asked) ? api.read(call, context()) : api.change(call);
    if (!answer) return unknown_path();
    return {answer->status, json_type, std::move(answer->json)};
  }

  // ---- ports

  std::size_t fitting_request_bytes() const {
    return std::max(of_node.stats->request_limit_bytes.load(), flow::always_fitting_request_bytes);
  }

  port::options port_options(const char* name, route (impl::*choose)(const request&)) {
    port::options result;
    result.name = name;
    result.fitting_request_bytes = [this] { return fitting_request_bytes(); };
    result.count_memory_refusals = [this](std::size_t count) { of_node.stats->frames_refused += count; };
    result.handle = [this, choose](request asked, const responder& respond) {
      auto chosen = (this->*choose)(asked);
      dispatch(std::move(chosen), std::move(asked), respond);
    };
    return result;
  }

  void start() {
    auto& system = of_node.gateway.actor().home_system();
    sessions =
        std::make_unique<signed_in>(of_node.gateway, config.max_session_timeout_ms, *of_node.demands_certificates);
    settings_without_paths = of_node.settings;
    settings_without_paths.hides_paths = true;
    if (http_listener.fd) {
      auto how = port_options("HTTP port", &impl::http_port_route);
      how.certificates = of_node.certificates;
      how.allows_plain = !config.http_tls_required;
      how.max_body_bytes = config.has_console() ? config.max_request_bytes : max_command_body_bytes;
      how.check_headers = [this](const request& asked) { return refusal_of_unserved_command(asked); };
      how.has_own_timeout = [this](const request& asked) { return admin::is_snapshot(command_of(asked).value_or("")); };
      how.each_second = [this] {
        snapshots.tidy();
        sessions->tidy();
        if (config.has_console()) history.record(of_node.stats->status.get());
      };
      ports.push_back(std::make_unique<port>(system, std::move(http_listener), std::move(how)));
    }
    if (metrics_listener.fd) {
      auto how = port_options("metrics port", &impl::metrics_port_route);
      ports.push_back(std::make_unique<port>(system, std::move(metrics_listener), std::move(how)));
    }
    if (secure_metrics_listener.fd) {
      auto how = port_options("secure metrics port", &impl::secure_metrics_port_route);
      how.certificates = of_node.metrics_certificates;
      how.allows_plain = config.metrics_port == config.secure_metrics_port;
      ports.push_back(std::make_unique<port>(system, std::move(secure_metrics_listener), std::move(how)));
    }
  }

  const node_config config;
  const browser_guard guard;
  server::node of_node{};
  admin::settings settings_without_paths;
  std::unique_ptr<signed_in> sessions;
  console_api api{sessions, [this] { return fitting_request_bytes(); }};
  history_recorder history;
  snapshot_command snapshots{config};
  io::listener http_listener;
  io::listener metrics_listener;
  io::listener secure_metrics_listener;
  std::vector<std::unique_ptr<port>> ports;

  // The pools are destroyed first, because their tasks use everything above. Those whose handlers wait for actors hold fewer
  // requests than a port has connections, which leaves room for probes.
  worker_pool probes{1, 2 * port::max_connections};
  worker_pool statistics{2, 2 * port::max_connections};
  worker_pool reports{2, 14};
  worker_pool console{8, 16};
  worker_pool snapshot_requests{2, 2};
};

server::server(const node_config& config) : impl_(std::make_unique<impl>(config)) {
  if (config.http_port != 0) {
    impl_->http_listener = io::listen_on(config.http_address, config.http_port, listen_backlog);
    spdlog::info(fmt::format("listening for {} at {}{}", config.http_tls ? "HTTPS" : "HTTP",
                             endpoint{config.http_address, config.http_port}.text(),
                             config.has_console() ? ", with the console" : ""));
  }
  if (config.metrics_port != 0 && config.metrics_port != config.secure_metrics_port) {
    impl_->metrics_listener = io::listen_on(config.metrics_address, config.metrics_port, listen_backlog);
    spdlog::info("serving metrics at " + endpoint{config.metrics_address, config.metrics_port}.text());
  }
  if (config.secure_metrics_port != 0) {
    impl_->secure_metrics_listener = io::listen_on(config.metrics_address, config.secure_metrics_port, listen_backlog);
    spdlog::info("serving metrics with TLS at " + endpoint{config.metrics_address, config.secure_metrics_port}.text());
  }
}

void server::start(node of_node) {
  impl_->of_node = std::move(of_node);
  impl_->start();
}

server::~server() {
  for (const auto& one : impl_->ports) one->stop();
  impl_->snapshots.stop();
}

std::size_t max_descriptors(const node_config& config) {
  constexpr std::size_t per_port = 3 * port::max_connections;  // a connection has its socket and a socket pair
  return (config.http_port != 0 ? per_port : 0) + (config.metrics_port != 0 ? per_port : 0) +
         (config.secure_metrics_port != 0 ? per_port : 0);
}

}  // namespace troupe::http
