#include "actors/admin/metrics.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/resource.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <chrono>
#include <initializer_list>

#include "schema/levels.hpp"

namespace troupe::gateway {

namespace {

using kind = metric::kind;

double ms(std::uint64_t us) { return static_cast<double>(us) / 1000.0; }

std::string peer_state(const metrics_source& from) {
  if (from.stats.role == node_stats::role_is::looking) return "looking - election";
  if (from.stats.role == node_stats::role_is::leading) return "leading - broadcast";
  return from.stats.members.is_observer() ? "observing - broadcast" : "following - broadcast";
}

summary summary_of(std::string name, const latency_summary& times, std::string_view help) {
  summary result{std::move(name), help};
  result.count = times.count();
  result.sum = ms(times.sum_us());
  result.average = result.count != 0 ? result.sum / static_cast<double>(result.count) : 0.0;
  result.min = times.min_us() / 1000;
  result.max = times.max_us() / 1000;
  result.p50 = ms(times.percentile_us(0.5));
  result.p95 = ms(times.percentile_us(0.95));
  result.p99 = ms(times.percentile_us(0.99));
  result.p999 = ms(times.percentile_us(0.999));
  return result;
}

/// ZooKeeper's names; several opcodes may be one operation to whoever counts them.
struct counted_operation {
  const char* name;
  std::array<zk::op, 3> ops;  ///< `notification`, which no client sends, where there are fewer
};
constexpr std::array counted_operations{
    counted_operation{"add_watch", {zk::op::add_watch}},
    counted_operation{"check_watches", {zk::op::check_watches}},
    counted_operation{"close_session", {zk::op::close_session}},
    counted_operation{"create", {zk::op::create, zk::op::create2}},
    counted_operation{"create_container", {zk::op::create_container}},
    counted_operation{"create_session", {zk::op::create_session}},
    counted_operation{"create_ttl", {zk::op::create_ttl}},
    counted_operation{"delete", {zk::op::del}},
    counted_operation{"exists", {zk::op::exists}},
    counted_operation{"get_acl", {zk::op::get_acl}},
    counted_operation{"get_all_children_number", {zk::op::get_all_children_number}},
    counted_operation{"get_children", {zk::op::get_children, zk::op::get_children2}},
    counted_operation{"get_data", {zk::op::get_data}},
    counted_operation{"get_ephemerals", {zk::op::get_ephemerals}},
    counted_operation{"multi", {zk::op::multi}},
    counted_operation{"multi_read", {zk::op::multi_read}},
    counted_operation{"ping", {zk::op::ping}},
    counted_operation{"reconfig", {zk::op::reconfig}},
    counted_operation{"remove_watches", {zk::op::remove_watches}},
    counted_operation{"set_acl", {zk::op::set_acl}},
    counted_operation{"set_data", {zk::op::set_data}},
    counted_operation{"set_watches", {zk::op::set_watches, zk::op::set_watches2}},
    counted_operation{"sync", {zk::op::sync}},
    counted_operation{"who_am_i", {zk::op::who_am_i}},
};

class collector {
 public:
  explicit collector(const metrics_source& from) : from_(from), stats_(from.stats), clients_(from.stats.clients()) {}

  node_metrics run() {
    about_the_node();
    about_clients();
    if (stats_.certificate_ends_s != 0) about_certificates();
    about_the_tree();
    about_the_disk();
    if (stats_.backups.wanted) about_backups();
    if (leads_others(stats_)) about_learners();
    about_operations();
    summaries();
    return std::move(result_);
  }

 private:
  template <class T>
  void add(kind what, std::string name, const T& value, std::string_view help, bool own = false) {
    result_.numbers.push_back({std::move(name), what, fmt::format("{}", value), help, own});
  }
  template <class T>
  void gauge(std::string name, const T& value, std::string_view help) {
    add(kind::gauge, std::move(name), value, help);
  }
  template <class T>
  void counter(std::string name, const T& value, std::string_view help) {
    add(kind::counter, std::move(name), value, help);
  }
  template <class T>
  void own(kind what, std::string name, const T& value, std::string_view help) {
    add(what, std::move(name), value, help, true);
  }

  void about_the_node() {
    add(kind::text, "version", version_text(), "what it speaks, and its release");
    add(kind::text, "server_state", mode_of(stats_), "its role");
    if (!stats_.members.is_standalone()) {
      add(kind::text, "peer_state", peer_state(from_), "its role and phase");
      gauge("quorum_size", stats_.voters.load(), "Voters of the ensemble");
    }
    gauge("uptime", stats_.started_ms ? from_.now_ms - stats_.started_ms : 0, "Time since its start (ms)");
    own(kind::gauge, "current_epoch", stats_.epoch.load(), "Grows with each new leader");
    own(kind::gauge, "ensemble_level", stats_.ensemble_level.load(), "What all nodes of the ensemble may use");
    own(kind::gauge, "known_level", known_level, "The highest level that this node knows");
    counter("looking_count", stats_.looking_count.load(), "How often it had no leader");
    gauge("open_file_descriptor_count", from_.open_descriptors, "Files and connections that it has open");
    rlimit limit{};
    ::getrlimit(RLIMIT_NOFILE, &limit);
    gauge("max_file_descriptor_count", limit.rlim_cur, "How many it may have open");
  }

  void about_clients() {
    gauge("avg_latency", fmt::format("{:.4f}", average_latency_ms(clients_)), "Of all requests (ms)");
    gauge("max_latency", clients_.latency_max_us / 1000, "Of the slowest request (ms)");
    gauge("min_latency", least_latency_ms(clients_), "Of the fastest request (ms)");
    counter("packets_received", clients_.packets_received.load(), "Requests");
    counter("packets_sent", clients_.packets_sent.load(), "Replies and events");
    counter("bytes_received_count", clients_.bytes_received.load(), "From clients");
    counter("response_bytes", clients_.bytes_sent.load(), "To clients");
    gauge("num_alive_connections", stats_.connections.load(), "Connections of clients");
    gauge("outstanding_requests", clients_.outstanding.load(), "Without a reply yet");
    counter("connection_rejected", stats_.connections_refused.load(), "Connections that were refused");
    counter("connection_drop_count", stats_.connections_dropped.load(), "Closed for a bound or a bad frame");
    counter("auth_failed_count", stats_.auth_failures.load(), "Credentials that were wrong");
    gauge("last_client_response_size", clients_.responses.last.load(), "Bytes of the last reply");
    gauge("max_client_response_size", clients_.responses.max.load(), "Bytes of the largest reply");
    gauge("min_client_response_size", clients_.responses.min.load(), "Bytes of the smallest reply");
  }

  void about_certificates() {
    constexpr std::int64_t day_s = 24 * 3600;
    const std::int64_t ends_s = stats_.certificate_ends_s;
    using namespace std::chrono;
    const auto now_s = duration_cast<seconds>(system_clock::now().time_since_epoch()).count();
    const auto left_s = ends_s - now_s;
    own(kind::gauge, "certificate_days_left", left_s < 0 ? -1 : left_s / day_s,
        "Until the first certificate of this node ends; -1: it has");
    own(kind::counter, "handshakes_refused", stats_.handshakes_refused.load(),
        "Clients that showed no good certificate, or spoke no TLS");
    counter("unsuccessful_handshake", stats_.handshakes_refused.load(), "The same as troupe_handshakes_refused");
  }

  void about_the_tree() {
    gauge("znode_count", stats_.node_count.load(), "Znodes");
    gauge("ephemerals_count", stats_.ephemerals_count.load(), "Ephemeral znodes");
    gauge("approximate_data_size", stats_.data_size.load(), "Bytes of paths and data");
    gauge("watch_count", stats_.watch_count.load(), "Watches at this node");
    gauge("global_sessions", stats_.sessions.load(), "Sessions of the ensemble");
    counter("stale_sessions_expired", stats_.sessions_expired.load(), "Sessions that it has expired, as leader");
    gauge("local_sessions", stats_.local_sessions.load(), "Sessions that only this node knows");
  }

  void about_the_disk() {
    own(kind::gauge, "log_records", stats_.log_records.load(), "Transactions in the log");
    own(kind::gauge, "log_base", stats_.log_base.load(), "The log goes back to this zxid");
    own(kind::gauge, "log_size_bytes", stats_.log_size.load(), "Of the log");
    own(kind::gauge, "state_size_bytes", stats_.state_size.load(), "Of the state on disk");
    own(kind::gauge, "checkpoint_zxid", stats_.checkpoint_zxid.load(), "The state on disk is as of this zxid");
    own(kind::counter, "checkpoint_count", stats_.checkpoints.load(), "Checkpoints written");
    own(kind::gauge, "disk_free_bytes", stats_.disk_free.load(), "Free on the disk of data-dir");
    own(kind::gauge, "disk_reserve_bytes", stats_.disk_reserve.load(),
        "Below so much writes are refused (min-free-space)");
    own(kind::counter, "scrubbed_bytes", stats_.scrubbed_log + stats_.scrubbed_state,
        "Read again from disk, and found whole");
    own(kind::gauge, "last_zxid", stats_.zxid.load(), "The last transaction that it has applied");
  }

  void about_backups() {
    const auto& backups = stats_.backups;
    using namespace std::chrono;
    const auto now_ms = duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
    const auto age = [&](std::int64_t then_ms) {
      return then_ms == 0 ? -1 : std::max<std::int64_t>(0, now_ms - then_ms);
    };
    own(kind::gauge, "backup_age", age(backups.base_ms), "Of the newest base backup; -1: there is none");
    own(kind::gauge, "backup_proven_age", age(backups.proven_ms),
        "Since a backup was last restored on trial; -1: never");
    own(kind::counter, "backup_failures", backups.failures.load(), "Tries that failed; each is tried again");
    own(kind::gauge, "backup_lag", backups.lag_ms.load(), "How long the oldest transaction has waited for the store");
    own(kind::gauge, "backup_late", backups.late.load() ? 1 : 0, "1 while that is far more than log-every");
    own(kind::gauge, "backup_here", backups.ours.load() ? 1 : 0, "1 where the backups are taken");
  }

  void about_learners() {
    gauge("leader_uptime", from_.now_ms - stats_.leading_since_ms, "Time since it leads (ms)");
    counter("proposal_count", stats_.proposal_count.load(), "Transactions that it has proposed");
    gauge("learners", stats_.learners.load(), "Followers and observers that are connected");
    gauge("synced_followers", stats_.synced_followers.load(), "Followers that have everything");
    gauge("synced_non_voting_followers", 0, "Always 0: those are observers");
    gauge("synced_observers", stats_.synced_observers.load(), "Observers that have everything");
    gauge("pending_syncs", stats_.pending_syncs.load(), "Learners that are catching up");
    own(kind::gauge, "lagging_learners", stats_.lagging_learners.load(),
        "Followers and observers that serve clients, but lag by more than sync-timeout");
    own(kind::counter, "tree_differences", stats_.tree_differences.load(),
        "Trees of nodes that differed from the others at the same zxid");
    counter("digest_mismatches_count", stats_.tree_differences.load(), "The same as troupe_tree_differences");
    gauge("last_proposal_size", stats_.proposal_size_last.load(), "Bytes of the last transaction");
    gauge("max_proposal_size", stats_.proposal_size_max.load(), "Bytes of the largest transaction");
    gauge("min_proposal_size", stats_.proposal_size_min.load(), "Bytes of the smallest transaction");
  }

  void about_operations() {
    std::uint64_t total = 0;
    for (const auto& operation : counted_operations) {
      std::uint64_t count = 0;
      for (const auto op : operation.ops) {
        if (op != zk::op::notification) count += clients_.operations.of(op);
      }
      counter(std::string("op_count_") + operation.name, count, "Requests of this operation that were answered");
      total += count;
    }
    counter("op_count_total", total, "Requests that were answered");
  }

  void summaries() {
    auto add = [&](const char* name, const latency_summary& times, std::string_view help) {
      result_.summaries.push_back(summary_of(name, times, help));
    };
    add("readlatency", clients_.reads, "Of reads, from the last byte to the reply (ms)");
    add("updatelatency", clients_.updates, "Of writes, from the last byte to the reply (ms)");
    add("fsynctime", stats_.log_writes, "Writes of the log, each a group of transactions (ms)");
    add("snapshottime", stats_.checkpoint_writes, "Writes of checkpoints (ms)");
    add("election_time", stats_.without_leader, "From the loss of a leader, or the start, until it serves (ms)");
  }

  const metrics_source& from_;
  const node_stats& stats_;
  const all_client_numbers clients_;
  node_metrics result_;
};

}  // namespace

node_metrics metrics_of(const metrics_source& from) { return collector(from).run(); }

std::string metrics_text(const metrics_source& from) {
  std::string out;
  auto line = [&](const std::string& name, const auto& value) { out += fmt::format("zk_{}\t{}\n", name, value); };
  const auto all = metrics_of(from);
  for (const auto& one : all.numbers) line(one.name, one.value);
  for (const auto& one : all.summaries) {
    line("avg_" + one.name, fmt::format("{:.4f}", one.average));
    line("min_" + one.name, one.min);
    line("max_" + one.name, one.max);
    line("cnt_" + one.name, one.count);
    line("sum_" + one.name, static_cast<std::uint64_t>(one.sum));
    line("p50_" + one.name, static_cast<std::uint64_t>(one.p50));
    line("p95_" + one.name, static_cast<std::uint64_t>(one.p95));
    line("p99_" + one.name, static_cast<std::uint64_t>(one.p99));
    line("p999_" + one.name, static_cast<std::uint64_t>(one.p999));
  }
  for (const auto& type : from.stats.request_types) {
    auto name = "request_type_" + type.name;
    std::replace_if(
        name.begin(), name.end(), [](unsigned char c) { return !std::isalnum(c); }, '_');
    line(name + "_calls", type.calls.load());
    line(name + "_failures", type.failures.load());
    line(name + "_timeouts", type.timeouts.load());
    line(name + "_sum_microseconds", type.total_us.load());
    line(name + "_max_microseconds", type.max_us.load());
  }
  return out;
}

std::string mode_of(const node_stats& stats) {
  if (stats.read_only) return "read-only";
  if (stats.role == node_stats::role_is::looking) return "looking";
  if (stats.role == node_stats::role_is::leading) return stats.members.is_standalone() ? "standalone" : "leader";
  return stats.members.is_observer() ? "observer" : "follower";
}

bool leads_others(const node_stats& stats) {
  return stats.role == node_stats::role_is::leading && !stats.members.is_standalone();
}

double average_latency_ms(const client_numbers& clients) {
  return clients.latency_count ? ms(clients.latency_sum_us) / static_cast<double>(clients.latency_count) : 0;
}

std::uint64_t least_latency_ms(const client_numbers& clients) {
  return clients.latency_count ? clients.latency_min_us / 1000 : 0;
}

std::string version_text() { return "3.9.0-troupe, built on " __DATE__; }

}  // namespace troupe::gateway
