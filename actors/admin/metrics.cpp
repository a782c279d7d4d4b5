#include "actors/admin/metrics.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/resource.h>

#include <algorithm>
#include <cctype>
#include <chrono>
#include <concepts>
#include <map>
#include <type_traits>

#include "actors/admin/process_usage.hpp"
#include "schema/levels.hpp"

namespace troupe::admin {

namespace {

using kind = metric::kind;
using input = const metric_input&;

// ---- Values

template <std::integral T>
metric_value value_of(T number) {
  using wide = std::conditional_t<std::is_signed_v<T>, std::int64_t, std::uint64_t>;
  return scalar(static_cast<wide>(number));
}

template <class T>
metric_value value_of(const relaxed<T>& number) {
  return value_of(number.load());
}

metric_value value_of(double number) { return scalar(number); }

metric_value value_of(std::string text) { return scalar(std::move(text)); }

metric_value value_of(const latency_summary& times) {
  const auto to_ms = [](std::uint64_t us) { return static_cast<double>(us) / 1000.0; };
  summary result;
  result.count = times.count();
  result.sum = to_ms(times.sum_us());
  result.average = result.count != 0 ? result.sum / static_cast<double>(result.count) : 0.0;
  result.min = times.min_us() / 1000;
  result.max = times.max_us() / 1000;
  result.p50 = to_ms(times.percentile_us(0.5));
  result.p95 = to_ms(times.percentile_us(0.95));
  result.p99 = to_ms(times.percentile_us(0.99));
  result.p999 = to_ms(times.percentile_us(0.999));
  return result;
}

std::string peer_state(const node_view& node) {
  if (!node.has_leader()) return "looking - election";
  if (node.leads()) return "leading - broadcast";
  return node.stats.members.is_observer() ? "observing - broadcast" : "following - broadcast";
}

std::uint64_t descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

std::int64_t wall_clock_ms() {
  using namespace std::chrono;
  return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
}

/// -1 if the time has passed.
std::int64_t days_until(std::int64_t wall_s) {
  constexpr std::int64_t day_s = 24 * 3600;
  const auto left_s = wall_s - wall_clock_ms() / 1000;
  return left_s < 0 ? -1 : left_s / day_s;
}

/// -1 for the time 0, which means never.
std::int64_t age_ms(std::int64_t wall_ms) {
  return wall_ms == 0 ? -1 : std::max<std::int64_t>(0, wall_clock_ms() - wall_ms);
}

std::int64_t age_seconds(std::int64_t wall_ms) { return wall_ms == 0 ? -1 : age_ms(wall_ms) / 1000; }

/// Of monotonic times. 0 if `began_ms` is negative, or if another thread has set it after `now_ms` was read.
double seconds_since(std::int64_t began_ms, std::int64_t now_ms) {
  return began_ms < 0 || began_ms > now_ms ? 0.0 : static_cast<double>(now_ms - began_ms) / 1000;
}

double plugin_crash_age_seconds(input in) {
  const std::int64_t crashed_ms = in.stats.plugin_crashed_ms;
  return crashed_ms < 0 ? -1 : seconds_since(crashed_ms, in.now_ms);
}

double standby_lag_seconds(input in) {
  if (!in.stats.members.is_observer()) return 0;
  const auto shown = in.stats.status.get();
  const auto* own = shown ? shown->view.report_of(shown->view.self) : nullptr;
  return own == nullptr || own->standby_lag_ms < 0 ? -1 : static_cast<double>(own->standby_lag_ms) / 1000;
}

std::int64_t count_findings(input in, status::severity level) {
  const auto shown = in.stats.status.get();
  return shown ? std::ranges::count(shown->findings, level, &status::finding::level) : 0;
}

// ---- Operations

/// The NAME of the metric op_count_NAME; empty if the operation is not counted. The switch has no default, so that the
/// compiler reports a new opcode.
std::string_view counted_as(zk::op op) {
  switch (op) {
    case zk::op::add_watch:
      return "add_watch";
    case zk::op::check_watches:
      return "check_watches";
    case zk::op::close_session:
      return "close_session";
    case zk::op::create:
    case zk::op::create2:
      return "create";
    case zk::op::create_container:
      return "create_container";
    case zk::op::create_session:
      return "create_session";
    case zk::op::create_ttl:
      return "create_ttl";
    case zk::op::del:
      return "delete";
    case zk::op::exists:
      return "exists";
    case zk::op::get_acl:
      return "get_acl";
    case zk::op::get_all_children_number:
      return "get_all_children_number";
    case zk::op::get_children:
    case zk::op::get_children2:
      return "get_children";
    case zk::op::get_data:
      return "get_data";
    case zk::op::get_ephemerals:
      return "get_ephemerals";
    case zk::op::multi:
      return "multi";
    case zk::op::multi_read:
      return "multi_read";
    case zk::op::ping:
      return "ping";
    case zk::op::reconfig:
      return "reconfig";
    case zk::op::remove_watches:
      return "remove_watches";
    case zk::op::set_acl:
      return "set_acl";
    case zk::op::set_data:
      return "set_data";
    case zk::op::set_watches:
    case zk::op::set_watches2:
      return "set_watches";
    case zk::op::sync:
      return "sync";
    case zk::op::who_am_i:
      return "who_am_i";
    case zk::op::check_not_exists:
      return "check_not_exists";
    case zk::op::check_stat:
      return "check_stat";
    case zk::op::create_if_not_exists:
      return "create_if_not_exists";
    case zk::op::filtered_list:
      return "filtered_list";
    case zk::op::list_recursive:
      return "list_recursive";
    case zk::op::list_with_stat_and_data:
      return "list_with_stat_and_data";
    case zk::op::remove_recursive:
      return "remove_recursive";
    case zk::op::try_remove:
      return "try_remove";
    case zk::op::ask:
    case zk::op::auth:
    case zk::op::call:
    case zk::op::check:
    case zk::op::delete_container:
    case zk::op::error:
    case zk::op::hand_over:
    case zk::op::notification:
    case zk::op::raise_level:
    case zk::op::sasl:
    case zk::op::settle:
    case zk::op::subscribe:
    case zk::op::unsubscribe:
      break;
  }
  return {};
}

metric operation_counter(const std::string& name, std::string_view help, const std::vector<zk::op>& ops) {
  const auto count = [ops](input in) {
    std::uint64_t sum = 0;
    for (const auto op : ops) sum += in.clients.operations.of(op);
    return value_of(sum);
  };
  return {"op_count_" + name, kind::counter, metric::origin::zookeeper, metric::scope::all, help, count};
}

void add_operation_counters(std::vector<metric>& table) {
  std::map<std::string, std::vector<zk::op>> by_name;
  std::vector<zk::op> counted;
  for (auto code = static_cast<std::int32_t>(zk::op::close_session); code < operation_counts::opcode_limit; ++code) {
    const auto op = static_cast<zk::op>(code);
    const auto name = counted_as(op);
    if (name.empty()) continue;
    by_name[std::string(name)].push_back(op);
    counted.push_back(op);
  }
  for (const auto& [name, ops] : by_name)
    table.push_back(operation_counter(name, "Requests of this operation that were answered", ops));
  table.push_back(operation_counter("total", "Requests that were answered", counted));
}

// ---- ZooKeeper's Grafana dashboard

void add_dashboard_metrics(std::vector<metric>& table) {
  using stats = node_stats;
  const auto add = [&table](const char* name, kind type, std::string_view help, auto field) {
    table.push_back({name, type, metric::origin::zookeeper, metric::scope::all, help,
                     [field](input in) { return value_of(in.stats.*field); }});
  };
  add("connection_request_count", kind::counter, "Clients that asked for a session", &stats::connect_requests);
  add("connection_revalidate_count", kind::counter, "Clients that came back to a session at this node",
      &stats::reconnects);
  add("revalidate_count", kind::counter, "Sessions that this node was asked to revalidate for other nodes, as leader",
      &stats::revalidations);
  add("sessionless_connections_expired", kind::counter,
      "Connections that were closed because they sent no request in time", &stats::handshake_timeouts);
  add("prep_processor_request_queued", kind::counter, "Requests that this node has prepared, as leader",
      &stats::prepared);
  add("sync_processor_request_queued", kind::counter, "Transactions that this node has handed to the log writer",
      &stats::logged);
  add("request_commit_queued", kind::counter,
      "Committed transactions that this node has handed to the commit processor", &stats::delivered);
  add("commit_count", kind::counter, "Transactions that this node has committed, as leader", &stats::commits);
  add("learner_proposal_received_count", kind::counter, "Proposals that this node has received while serving",
      &stats::proposals_received);
  add("learner_commit_received_count", kind::counter, "Commits that this node has received while serving",
      &stats::commits_received);
  add("diff_count", kind::counter, "Learners that this node has synchronized from the transaction log", &stats::diffs);
  add("snap_count", kind::counter, "Learners that this node has sent a checkpoint", &stats::snaps);
  add("dbinittime", kind::summary, "Loading the checkpoint and replaying the transaction log at the start (ms)",
      &stats::database_loads);
  add("follower_sync_time", kind::summary, "Time from the first message to a leader until the node serves (ms)",
      &stats::syncs);
  add("quorum_ack_latency", kind::summary, "From a proposal to its commit, as leader (ms)", &stats::quorum_acks);
  add("proposal_latency", kind::summary, "From preparation until a learner has the proposal, by wall clocks (ms)",
      &stats::proposal_delays);
  add("proposal_ack_creation_latency", kind::summary,
      "From preparation until this node has the proposal on disk, by wall clocks (ms)", &stats::durable_delays);
  add("commit_propagation_latency", kind::summary,
      "From preparation until a learner has the commit, by wall clocks (ms)", &stats::commit_delays);
  add("propagation_latency", kind::summary,
      "From preparation until this node hands the transaction to its tree, by wall clocks (ms)", &stats::apply_delays);
}

/// The names that Prometheus' client libraries give.
void add_process_metrics(std::vector<metric>& table) {
  const auto add = [&table](const char* name, kind type, std::string_view help, decltype(metric::source) source) {
    table.push_back({name, type, metric::origin::process, metric::scope::all, help, std::move(source)});
  };
  add("process_cpu_seconds_total", kind::counter, "User and system CPU time",
      [](input) { return value_of(process_cpu_seconds()); });
  add("process_start_time_seconds", kind::gauge, "Start of the node, since 1970",
      [](input in) { return value_of(static_cast<double>(in.stats.started_wall_ms.load()) / 1000.0); });
  add("process_open_fds", kind::gauge, "Open file descriptors", [](input in) { return value_of(in.open_descriptors); });
  add("process_max_fds", kind::gauge, "Limit of open file descriptors",
      [](input) { return value_of(descriptor_limit()); });
  add("process_virtual_memory_bytes", kind::gauge, "Address space, including the memory maps of the data files",
      [](input) { return value_of(process_memory().virtual_bytes); });
  add("process_resident_memory_bytes", kind::gauge, "Resident memory, including mapped pages of the data files",
      [](input) { return value_of(process_memory().resident_bytes); });
}

// ---- The table

std::vector<metric> make_metric_table() {
  using enum metric::origin;
  using enum metric::scope;
  std::vector<metric> table{
      // Role and process
      {"version", kind::text, zookeeper, all,
       "ZooKeeper version that the node is compatible with, and its Troupe release",
       [](input) { return value_of(version_text()); }},
      {"server_state", kind::text, zookeeper, all, "Role of the node", [](input in) { return value_of(in.mode()); }},
      {"peer_state", kind::text, zookeeper, ensemble, "Role and protocol phase of the node",
       [](input in) { return value_of(peer_state(in)); }},
      {"serving", kind::gauge, prometheus_only, all,
       "1 while the node has a leader or is the leader, and so serves clients",
       [](input in) { return value_of(in.has_leader()); }},
      {"findings_critical", kind::gauge, troupe, all, "Critical findings of `troupe status`, as this node sees them",
       [](input in) { return value_of(count_findings(in, status::severity::critical)); }, "[findings](#findings)"},
      {"findings_warning", kind::gauge, troupe, all, "The same for warnings",
       [](input in) { return value_of(count_findings(in, status::severity::warning)); }},
      {"leading", kind::gauge, prometheus_only, all, "1 while the node is the leader",
       [](input in) { return value_of(in.leads()); }},
      {"quorum_size", kind::gauge, zookeeper, ensemble, "Voters of the ensemble",
       [](input in) { return value_of(in.stats.voters); }},
      {"uptime", kind::gauge, zookeeper, all, "Time since the node started (ms)",
       [](input in) { return value_of(in.stats.started_ms != 0 ? in.now_ms - in.stats.started_ms : 0); }},
      {"current_epoch", kind::gauge, troupe, all, "Current epoch, which increases with each new leader",
       [](input in) { return value_of(in.stats.epoch); }},
      {"ensemble_level", kind::gauge, troupe, all, "Feature level of the ensemble",
       [](input in) { return value_of(in.stats.ensemble_level); }, "[upgrades](upgrade.md#feature-levels)"},
      {"known_level", kind::gauge, troupe, all, "Highest feature level that this node supports",
       [](input) { return value_of(known_level); }},
      {"looking_count", kind::counter, zookeeper, all, "Times that the node started to look for a leader",
       [](input in) { return value_of(in.stats.looking_count); }},
      {"unrecoverable_error_count", kind::counter, zookeeper, all, "Always 0, because a node exits at such an error",
       [](input) { return value_of(0); }},
      {"plugin_crash_age_seconds", kind::gauge, troupe, all,
       "Time since a plug-in crashed and restarted the node; -1: never",
       [](input in) { return value_of(plugin_crash_age_seconds(in)); }, "[crashes](request-types.md#crashes)"},
      {"open_file_descriptor_count", kind::gauge, zookeeper, all, "Open file descriptors",
       [](input in) { return value_of(in.open_descriptors); }},
      {"max_file_descriptor_count", kind::gauge, zookeeper, all, "Limit of open file descriptors",
       [](input) { return value_of(descriptor_limit()); }},
      // Clients
      {"avg_latency", kind::gauge, zookeeper, all, "Average request latency (ms)",
       [](input in) { return value_of(average_latency_ms(in.clients)); }},
      {"max_latency", kind::gauge, zookeeper, all, "Maximum request latency (ms)",
       [](input in) { return value_of(max_latency_ms(in.clients)); }},
      {"min_latency", kind::gauge, zookeeper, all, "Minimum request latency (ms)",
       [](input in) { return value_of(min_latency_ms(in.clients)); }},
      {"packets_received", kind::counter, zookeeper, all, "Requests received from clients",
       [](input in) { return value_of(in.clients.packets_received); }},
      {"packets_sent", kind::counter, zookeeper, all, "Replies and watch events sent to clients",
       [](input in) { return value_of(in.clients.packets_sent); }},
      {"bytes_received_count", kind::counter, zookeeper, all, "Bytes received from clients",
       [](input in) { return value_of(in.clients.bytes_received); }},
      {"response_bytes", kind::counter, zookeeper, all, "Bytes sent to clients",
       [](input in) { return value_of(in.clients.bytes_sent); }},
      {"num_alive_connections", kind::gauge, zookeeper, all, "Open client connections",
       [](input in) { return value_of(in.stats.connections); }},
      {"outstanding_requests", kind::gauge, zookeeper, all, "Requests in progress",
       [](input in) { return value_of(in.clients.outstanding); }},
      {"connection_rejected", kind::counter, zookeeper, all, "Connections that were refused",
       [](input in) { return value_of(in.stats.connections_refused); }},
      {"connection_drop_count", kind::counter, zookeeper, all,
       "Connections closed for exceeding a limit or sending a malformed frame",
       [](input in) { return value_of(in.stats.connections_dropped); }, "[limits](clients.md#connection-limits)"},
      {"throttled_requests_total", kind::counter, troupe, all, "Requests that a tenant's rate has delayed",
       [](input in) { return value_of(in.stats.tenants.get()->delayed_requests); }, "[limits](limits.md)"},
      {"throttled_connections", kind::gauge, troupe, all, "Connections whose requests wait for a tenant's rate",
       [](input in) { return value_of(in.stats.tenants.get()->throttled_connections); }},
      {"tenant_disconnects_total", kind::counter, troupe, all, "Connections closed for a tenant's limit on connections",
       [](input in) { return value_of(in.stats.tenants.get()->closed_connections); }},
      {"tenant_watches_refused_total", kind::counter, troupe, all, "Watches refused for a tenant's limit",
       [](input in) { return value_of(in.stats.tenant_watches_refused); }},
      {"queued_writes", kind::gauge, troupe, all, "Writes that wait in the leader's fair queue",
       [](input in) { return value_of(in.stats.tenants.get()->queued_writes); }},
      {"auth_failed_count", kind::counter, zookeeper, all, "Failed authentication attempts",
       [](input in) { return value_of(in.stats.auth_failures); }},
      {"last_client_response_size", kind::gauge, zookeeper, all, "Bytes of the last reply",
       [](input in) { return value_of(in.clients.responses.last); }},
      {"max_client_response_size", kind::gauge, zookeeper, all, "Bytes of the largest reply",
       [](input in) { return value_of(in.clients.responses.max); }},
      {"min_client_response_size", kind::gauge, zookeeper, all, "Bytes of the smallest reply",
       [](input in) { return value_of(in.clients.responses.min); }},
      // TLS
      {"certificate_days_left", kind::gauge, troupe, tls,
       "Days until the first certificate of this node expires; -1: it has expired",
       [](input in) { return value_of(days_until(in.stats.certificate_ends_s)); }, "[TLS](security.md)"},
      {"certificate_expiring", kind::gauge, troupe, tls,
       "1 if a certificate of this node is in the last fifth of its lifetime and expires within 30 days",
       [](input in) { return value_of(wall_clock_ms() / 1000 >= in.stats.certificate_warning_from_s); }},
      {"client_certificates_expiring", kind::gauge, troupe, tls,
       "Client connections whose certificate is in the last fifth of its lifetime and expires within 30 days",
       [](input in) { return value_of(in.stats.tls.report().expiring_clients); }},
      {"handshakes_refused_total", kind::counter, troupe, tls,
       "TLS handshakes refused because the client had no valid certificate or did not use TLS",
       [](input in) { return value_of(in.stats.handshakes_refused); }},
      {"unsuccessful_handshake", kind::counter, zookeeper, tls, "The same as troupe_handshakes_refused_total",
       [](input in) { return value_of(in.stats.handshakes_refused); }},
      // Tree and sessions
      {"znode_count", kind::gauge, zookeeper, all, "Znodes", [](input in) { return value_of(in.stats.node_count); }},
      {"ephemerals_count", kind::gauge, zookeeper, all, "Ephemeral znodes",
       [](input in) { return value_of(in.stats.ephemerals_count); }},
      {"approximate_data_size", kind::gauge, zookeeper, all, "Bytes of paths and data",
       [](input in) { return value_of(in.stats.data_size); }},
      {"watch_count", kind::gauge, zookeeper, all, "Watches at this node",
       [](input in) { return value_of(in.stats.watch_count); }},
      {"global_sessions", kind::gauge, zookeeper, all, "Sessions of the ensemble",
       [](input in) { return value_of(in.stats.sessions); }},
      {"stale_sessions_expired", kind::counter, zookeeper, all, "Sessions that this node has expired, as leader",
       [](input in) { return value_of(in.stats.sessions_expired); }},
      {"local_sessions", kind::gauge, zookeeper, all, "Sessions that only this node knows",
       [](input in) { return value_of(in.stats.local_sessions); }},
      // I/O threads
      {"longest_step_seconds", kind::gauge, troupe, all,
       "The longest time for which an I/O thread did not read its sockets, in the last one to two minutes",
       [](input in) { return value_of(static_cast<double>(in.stats.longest_step_us.at(in.now_ms)) / 1e6); },
       "[work budgets](architecture.md#work-budgets)"},
      {"largest_step_work", kind::gauge, troupe, all,
       "The most work that an I/O thread did in such a step, in units of about 100 ns; other load on the machine does "
       "not raise it",
       [](input in) { return value_of(in.stats.largest_step_work.at(in.now_ms)); }},
      // Disk
      {"log_records", kind::gauge, troupe, all, "Transactions appended to the transaction log since the start",
       [](input in) { return value_of(in.stats.log_records); }},
      {"log_base", kind::gauge, troupe, all, "The zxid after which the transaction log begins",
       [](input in) { return value_of(in.stats.log_base); }},
      {"log_size_bytes", kind::gauge, troupe, all, "Size of the transaction log",
       [](input in) { return value_of(in.stats.log_size); }},
      {"log_flush_running_seconds", kind::gauge, troupe, all,
       "How long the current background commit of the journal to LMDB has run; 0: there is none",
       [](input in) { return value_of(seconds_since(in.stats.log_flush_began_ms, in.now_ms)); },
       "[slow disks](resources.md#slow-disks)"},
      {"state_size_bytes", kind::gauge, troupe, all, "Size of the checkpoint",
       [](input in) { return value_of(in.stats.state_size); }},
      {"checkpoint_zxid", kind::gauge, troupe, all, "The zxid of the checkpoint",
       [](input in) { return value_of(in.stats.checkpoint_zxid); }},
      {"checkpoints_total", kind::counter, troupe, all, "Checkpoints written",
       [](input in) { return value_of(in.stats.checkpoints); }},
      {"disk_free_bytes", kind::gauge, troupe, all,
       "Free space on the disk of data-dir, or on that of log/ or state/ if it is worse off",
       [](input in) { return value_of(in.stats.disk_free); }},
      {"disk_reserve_bytes", kind::gauge, troupe, all,
       "Free space below which the disk counts as nearly full (min-free-space)",
       [](input in) { return value_of(in.stats.disk_reserve); }},
      {"disk_space_state", kind::gauge, troupe, all,
       "0; 1 below twice min-free-space, or without room for a copy of the tree; 2 below min-free-space",
       [](input in) { return value_of(static_cast<int>(in.stats.others.own_health().disk_space)); },
       "[full disks](resources.md#full-disks)"},
      {"disk_speed_state", kind::gauge, troupe, all,
       "0; 1 after slow writes of the transaction log; 2 while the disk counts as slow",
       [](input in) { return value_of(static_cast<int>(in.stats.others.own_health().disk_speed)); },
       "[slow disks](resources.md#slow-disks)"},
      {"scrubbed_bytes_total", kind::counter, troupe, all,
       "Bytes that scrubbing has re-read from disk and found intact",
       [](input in) { return value_of(in.stats.scrubbed_log + in.stats.scrubbed_state); }},
      {"last_zxid", kind::gauge, troupe, all, "The last transaction that this node has applied",
       [](input in) { return value_of(in.stats.zxid); }},
      // Memory
      {"memory_state", kind::gauge, troupe, all, "0; 1 near the memory limit; 2 at the limit, where growth is refused",
       [](input in) { return value_of(static_cast<int>(in.stats.others.own_health().memory)); },
       "[memory](resources.md#memory)"},
      {"memory_limit_bytes", kind::gauge, troupe, all, "Memory that the node may use",
       [](input in) { return value_of(in.stats.others.own_health().memory_limit_bytes); }},
      {"memory_used_bytes", kind::gauge, troupe, all, "Memory that counts against the limit",
       [](input in) { return value_of(in.stats.others.own_health().memory_used_bytes); }},
      {"memory_tree_bytes", kind::gauge, troupe, all, "Memory of znodes, ACLs and sessions",
       [](input in) { return value_of(in.stats.tree_bytes); }},
      {"memory_watches_bytes", kind::gauge, troupe, all, "Memory of watches",
       [](input in) { return value_of(in.stats.watch_bytes); }},
      {"memory_events_bytes", kind::gauge, troupe, all,
       "Memory of events kept for subscriptions and persistent watches",
       [](input in) { return value_of(in.stats.event_bytes); }},
      {"memory_buffers_bytes", kind::gauge, troupe, all, "Memory of connection buffers and recent transactions",
       [](input in) { return value_of(in.stats.buffer_bytes); }},
      {"memory_overhead_bytes", kind::gauge, troupe, all, "Memory that the process uses beside those four parts",
       [](input in) { return value_of(in.stats.overhead_bytes); }},
      {"memory_pool_bytes", kind::gauge, troupe, all, "Memory for the requests, replies and events of clients",
       [](input in) { return value_of(in.stats.pool_bytes); }},
      {"memory_pool_used_bytes", kind::gauge, troupe, all, "The part of the pool that is in use",
       [](input in) { return value_of(in.stats.pool_used_bytes); }},
      {"memory_waiting_connections", kind::gauge, troupe, all,
       "Connections that wait for room for a reply or a large request",
       [](input in) { return value_of(in.stats.connections_waiting); }},
      {"stalled_connections_closed_total", kind::counter, troupe, all,
       "Connections closed because they held memory without progress",
       [](input in) { return value_of(in.stats.connections_stalled); }},
      {"watches_refused_total", kind::counter, troupe, all, "Watches refused for lack of memory",
       [](input in) { return value_of(in.stats.watches_refused); }},
      {"requests_refused_total", kind::counter, troupe, all, "Writes and large requests refused for lack of memory",
       [](input in) { return value_of(in.stats.requests_refused()); }},
      // Backups
      {"backup_configured", kind::gauge, troupe, all, "1 if the configuration has the key backup",
       [](input in) { return value_of(in.stats.backups.wanted); }, "[backups](backup.md#monitoring)"},
      {"backup_healthy", kind::gauge, troupe, backups,
       "1 if a node takes the backups, they are restorable and current, and nothing is failing",
       [](input in) { return value_of(in.backups.healthy); }},
      {"backup_repository_available", kind::gauge, troupe, backups, "0 if the repository is missing or unreadable",
       [](input in) { return value_of(in.backups.archive.checked_ms != 0 && !in.backups.archive.unavailable); }},
      {"backup_archived_zxid", kind::gauge, troupe, backups, "The last transaction that a restore reaches; 0: none",
       [](input in) { return value_of(in.backups.archive.restorable() ? in.backups.archive.archived : 0); }},
      {"backup_recovery_point_seconds", kind::gauge, troupe, backups, "The Unix time of that transaction; 0: none",
       [](input in) { return value_of(in.backups.archive.restorable() ? in.backups.archive.archived_ms / 1000 : 0); }},
      {"backup_lag_seconds", kind::gauge, troupe, backups, "How long the oldest transaction has waited to be archived",
       [](input in) { return value_of(static_cast<double>(in.backups.lag_ms) / 1000); }},
      {"backup_late", kind::gauge, troupe, backups, "1 while the lag is far above archive-every",
       [](input in) { return value_of(in.backups.late); }},
      {"backup_age_seconds", kind::gauge, troupe, backups, "Age of the newest base backup; -1: there is none",
       [](input in) { return value_of(age_seconds(in.backups.archive.base_ms)); }},
      {"backup_verified_age_seconds", kind::gauge, troupe, backups, "Time since a restore test passed; -1: never",
       [](input in) { return value_of(age_seconds(in.backups.archive.verified_ms)); }},
      {"backup_verify_failed", kind::gauge, troupe, backups, "1 from a failed restore test until one passes",
       [](input in) { return value_of(in.backups.archive.failed_verifications != 0); }},
      {"backup_verify_skipped", kind::gauge, troupe, backups, "1 if the last restore test did not fit into memory",
       [](input in) { return value_of(in.backups.archive.verify_skipped); }},
      {"backup_gaps", kind::gauge, troupe, backups, "Gaps in the archived log; troupe backup list shows them",
       [](input in) { return value_of(in.backups.archive.gaps); }},
      {"backup_failures_total", kind::counter, troupe, backups, "Failed attempts in the ensemble; each is retried",
       [](input in) { return value_of(in.backups.archive.failures); }},
      {"backup_node", kind::gauge, troupe, backups, "The id of the node that takes the backups; 0: none",
       [](input in) { return value_of(in.backups.worker); }},
      {"backup_active", kind::gauge, troupe, backups, "1 on that node",
       [](input in) { return value_of(in.backups.active); }},
      // Mirror of ZooKeeper
      {"mirror_active", kind::gauge, troupe, mirrors, "1 until the node takes over from ZooKeeper",
       [](input in) { return value_of(in.stats.mirror.active); }},
      {"mirror_in_sync", kind::gauge, troupe, mirrors, "1 while the node is in sync with the leader of ZooKeeper",
       [](input in) { return value_of(in.stats.mirror.in_sync); }},
      {"mirror_lag_seconds", kind::gauge, troupe, mirrors, "How long that leader's packets wait before they are read",
       [](input in) { return value_of(static_cast<double>(in.stats.mirror.lag_ms) / 1000); }},
      {"mirror_digest_differs", kind::gauge, troupe, mirrors, "1 if the tree does not match ZooKeeper's digest",
       [](input in) { return value_of(in.stats.mirror.digest_differs); }},
      {"mirror_in_doubt", kind::gauge, troupe, mirrors, "1 if the outcome of the seal is unknown",
       [](input in) { return value_of(in.stats.mirror.in_doubt); }},
      {"mirror_zookeeper_is_back", kind::gauge, troupe, mirrors, "1 if ZooKeeper has had a leader since the cut-over",
       [](input in) { return value_of(in.stats.mirror.zookeeper_is_back); }},
      // Rollback to ZooKeeper
      {"migration_hold", kind::gauge, troupe, all,
       "1 while `troupe migrate back` holds all writes, 2 once the nodes have released their clients",
       [](input in) { return value_of(in.stats.has_returned ? 2 : static_cast<int>(in.stats.is_held.load())); }},
      // Standby
      {"standby_lag_seconds", kind::gauge, troupe, ensemble,
       "How far an observer is behind its leader at most; -1 if unknown, 0 on a voter",
       [](input in) { return value_of(standby_lag_seconds(in)); }},
      // Leader
      {"leader_uptime", kind::gauge, zookeeper, leader, "Time since this node became the leader (ms)",
       [](input in) { return value_of(in.now_ms - in.stats.leading_since_ms); }},
      {"proposal_count", kind::counter, zookeeper, leader, "Transactions that this node has proposed",
       [](input in) { return value_of(in.stats.proposal_count); }},
      {"learners", kind::gauge, zookeeper, leader, "Followers and observers that are connected",
       [](input in) { return value_of(in.stats.learners); }},
      {"synced_followers", kind::gauge, zookeeper, leader, "Followers that are in sync",
       [](input in) { return value_of(in.stats.synced_followers); }},
      {"synced_non_voting_followers", kind::gauge, zookeeper, leader,
       "Always 0, because non-voting followers count as observers", [](input) { return value_of(0); }},
      {"synced_observers", kind::gauge, zookeeper, leader, "Observers that are in sync",
       [](input in) { return value_of(in.stats.synced_observers); }},
      {"pending_syncs", kind::gauge, zookeeper, leader, "Learners that are catching up",
       [](input in) { return value_of(in.stats.pending_syncs); }},
      {"lagging_learners", kind::gauge, troupe, leader, "Followers and observers that lag by more than sync-timeout",
       [](input in) { return value_of(in.stats.lagging_learners); }, "[lagging followers](#lagging-followers)"},
      {"tree_differences_total", kind::counter, troupe, leader,
       "Trees of nodes that differed from the others at the same zxid",
       [](input in) { return value_of(in.stats.tree_differences); }, "[repair](disaster.md#automatic-repair)"},
      {"digest_mismatches_count", kind::counter, zookeeper, leader, "The same as troupe_tree_differences_total",
       [](input in) { return value_of(in.stats.tree_differences); }},
      {"last_proposal_size", kind::gauge, zookeeper, leader, "Bytes of the last transaction",
       [](input in) { return value_of(in.stats.proposal_size.last); }},
      {"max_proposal_size", kind::gauge, zookeeper, leader, "Bytes of the largest transaction",
       [](input in) { return value_of(in.stats.proposal_size.max); }},
      {"min_proposal_size", kind::gauge, zookeeper, leader, "Bytes of the smallest transaction",
       [](input in) { return value_of(in.stats.proposal_size.min); }},
  };
  add_operation_counters(table);
  const std::vector<metric> summaries{
      {"readlatency", kind::summary, zookeeper, all, "Latency of reads, from the request's last byte to the reply (ms)",
       [](input in) { return value_of(in.clients.reads); }},
      {"updatelatency", kind::summary, zookeeper, all,
       "Latency of writes, from the request's last byte to the reply (ms)",
       [](input in) { return value_of(in.clients.updates); }},
      {"fsynctime", kind::summary, zookeeper, all,
       "Time to write and sync a batch of transactions to the transaction log (ms)",
       [](input in) { return value_of(in.stats.log_writes); }},
      {"sync_processor_queue_flush_time_ms", kind::summary, zookeeper, all, "The same as fsynctime",
       [](input in) { return value_of(in.stats.log_writes); }},
      {"snapshottime", kind::summary, zookeeper, all, "Time to write a checkpoint (ms)",
       [](input in) { return value_of(in.stats.checkpoint_writes); }},
      {"election_time", kind::summary, zookeeper, all,
       "Time from the loss of a leader, or from startup, until the node serves (ms)",
       [](input in) { return value_of(in.stats.without_leader); }},
      {"unavailable_time", kind::summary, zookeeper, all, "The same as election_time",
       [](input in) { return value_of(in.stats.without_leader); }},
      {"leader_unavailable_time", kind::summary, zookeeper, all, "The same, for the elections that this node has won",
       [](input in) { return value_of(in.stats.until_leading); }},
  };
  table.insert(table.end(), summaries.begin(), summaries.end());
  add_dashboard_metrics(table);
  add_process_metrics(table);
  return table;
}

bool is_reported(metric::scope where, const node_view& node) {
  switch (where) {
    case metric::scope::all:
      return true;
    case metric::scope::ensemble:
      return !node.stats.members.is_standalone();
    case metric::scope::leader:
      return node.leads_ensemble();
    case metric::scope::tls:
      return node.stats.certificate_ends_s != 0;
    case metric::scope::backups:
      return node.stats.backups.wanted;
    case metric::scope::mirrors:
      return node.stats.mirror.configured;
  }
  return false;
}

void add_summary_entries(std::vector<monitor_entry>& entries, const std::string& name, const summary& times) {
  entries.push_back({"avg_" + name, times.average});
  entries.push_back({"min_" + name, times.min});
  entries.push_back({"max_" + name, times.max});
  entries.push_back({"cnt_" + name, times.count});
  entries.push_back({"sum_" + name, static_cast<std::uint64_t>(times.sum)});
  entries.push_back({"p50_" + name, static_cast<std::uint64_t>(times.p50)});
  entries.push_back({"p95_" + name, static_cast<std::uint64_t>(times.p95)});
  entries.push_back({"p99_" + name, static_cast<std::uint64_t>(times.p99)});
  entries.push_back({"p999_" + name, static_cast<std::uint64_t>(times.p999)});
}

void add_request_type_entries(std::vector<monitor_entry>& entries, const request_type_stats& type) {
  auto prefix = "request_type_" + type.name + "_";
  for (char& letter : prefix) {
    if (std::isalnum(static_cast<unsigned char>(letter)) == 0) letter = '_';
  }
  for (const auto& row : request_type_metric_table())
    entries.push_back({prefix + std::string(row.suffix), (type.*row.source).load()});
}

}  // namespace

const std::vector<metric>& metric_table() {
  static const auto table = make_metric_table();
  return table;
}

const std::vector<request_type_metric>& request_type_metric_table() {
  using stats = request_type_stats;
  static const std::vector<request_type_metric> table{
      {"calls", "troupe_request_type_calls_total", "Calls of a request type", &stats::calls},
      {"failures", "troupe_request_type_failures_total", "Calls that failed", &stats::failures},
      {"timeouts", "troupe_request_type_timeouts_total", "Calls that took too long", &stats::timeouts},
      {"sum_microseconds", "troupe_request_type_seconds_total", "Time that other requests waited for these calls",
       &stats::total_us, true},
      {"max_microseconds", "", "Duration of the longest call", &stats::max_us, true},
  };
  return table;
}

std::string scalar_text(const scalar& value) {
  if (const auto* fraction = std::get_if<double>(&value)) return fmt::format("{:.4f}", *fraction);
  return std::visit([](const auto& other) { return fmt::format("{}", other); }, value);
}

std::vector<sample> sample_metrics(const node_view& node) {
  const metric_input in(node);
  std::vector<sample> samples;
  for (const auto& row : metric_table()) {
    if (is_reported(row.where, node)) samples.push_back({&row, row.source(in)});
  }
  return samples;
}

std::vector<monitor_entry> monitor_entries(const node_view& node) {
  std::vector<monitor_entry> entries;
  auto samples = sample_metrics(node);
  // ZooKeeper's check for Nagios reads only the first 2,048 bytes.
  std::stable_partition(samples.begin(), samples.end(),
                        [](const sample& one) { return one.of->from == metric::origin::zookeeper; });
  for (const auto& [row, value] : samples) {
    if (row->is_only_for_prometheus()) continue;
    if (const auto* times = std::get_if<summary>(&value)) {
      add_summary_entries(entries, row->name, *times);
    } else {
      entries.push_back({row->name, std::get<scalar>(value)});
    }
  }
  for (const auto& row : total_metric_table()) {
    for (const auto& one : row.source(node.stats)) {
      const auto name = one.key.empty() ? std::string(row.name) : fmt::format("{}_{}", one.key, row.name);
      entries.push_back({"cnt_" + name, one.count});
      entries.push_back({"sum_" + name, one.sum / row.divisor});
    }
  }
  for (const auto& type : node.stats.request_types) add_request_type_entries(entries, type);
  return entries;
}

}  // namespace troupe::admin
