#include "actors/admin/four_letter_words.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <ctime>
#include <map>

#include "actors/admin/metrics.hpp"
#include "actors/admin/status_json.hpp"
#include "base/hex.hpp"
#include "base/printable.hpp"
#include "cluster/commit/clickhouse/features.hpp"
#include "cluster/commit/operation_table.hpp"

namespace troupe::admin {

namespace {

/// As Java prints a date: "Fri Dec 18 18:04:08 UTC 2026".
std::string java_date(std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a %b %d %H:%M:%S %Z %Y", &parts)};
}

// ---- srvr, stat, cons

std::string version_lines(const node_view& node) {
  const auto* read_only = node.stats.read_only ? "READ-ONLY mode; serving only read-only clients\n" : "";
  return "Zookeeper version: " + version_text() + "\n" + read_only;
}

std::string server_lines(const node_view& node) {
  const auto& stats = node.stats;
  zxid_t zxid = stats.zxid;
  // A leader's epoch begins with a zxid of its own, before the first transaction.
  if (node.leads_ensemble()) zxid = std::max(zxid, make_zxid(static_cast<epoch_t>(stats.epoch), 0));
  const auto clients = stats.clients();
  const int decimals = node.config.clickhouse_keeper ? 0 : 4;
  auto out = fmt::format("Latency min/avg/max: {}/{:.{}f}/{}\n", min_latency_ms(clients), average_latency_ms(clients),
                         decimals, max_latency_ms(clients));
  out += fmt::format("Received: {}\nSent: {}\n", clients.packets_received.load(), clients.packets_sent.load());
  out += fmt::format("Connections: {}\nOutstanding: {}\n", stats.connections.load(), clients.outstanding.load());
  out += fmt::format("Zxid: {:#x}\nMode: {}\nNode count: {}\n", zxid, node.mode(), stats.node_count.load());
  if (node.leads_ensemble())
    out += fmt::format("Proposal sizes last/min/max: {}/{}/{}\n", stats.proposal_size.last.load(),
                       stats.proposal_size.min.load(), stats.proposal_size.max.load());
  return out;
}

std::string session_fields(const connection_report& conn) {
  const auto& stats = conn.stats;
  return fmt::format(
      ",sid={},lop={},est={},to={},lcxid={:#x},lzxid={:#x},lresp={},llat={},minlat={},avglat={},maxlat={}",
      to_hex(conn.session), commit::about(stats.last_op).word, conn.established_ms, conn.timeout_ms,
      static_cast<std::uint32_t>(stats.last_xid), stats.last_zxid, stats.last_response_ms, stats.last_latency_ms(),
      stats.min_latency_ms(), stats.average_latency_ms(), stats.max_latency_ms());
}

std::string connection_lines(const std::vector<connection_report>& connections, bool with_sessions) {
  std::string out;
  for (const auto& conn : connections) {
    const bool has_session = conn.session != 0;
    out += fmt::format(" /{}:{}[{}](queued={},recved={},sent={}{})\n", conn.address, conn.port, has_session ? 1 : 0,
                       conn.outstanding, conn.stats.received, conn.stats.sent,
                       with_sessions && has_session ? session_fields(conn) : "");
  }
  return out + "\n";
}

std::string print_srvr(const word_input& in) { return version_lines(in.node) + server_lines(in.node); }

std::string print_stat(const word_input& in) {
  return version_lines(in.node) + "Clients:\n" + connection_lines(in.reported.connections, false) +
         server_lines(in.node);
}

std::string print_cons(const word_input& in) { return connection_lines(in.reported.connections, true); }

// ---- dump

std::string dump_sessions(const sessions_report& sessions) {
  std::string out = "SessionTracker dump:\n";
  if (!sessions.leading) {
    out += fmt::format("Global Sessions({}):\n", sessions.timeouts_ms.size());
    for (const auto& [id, timeout_ms] : sessions.timeouts_ms) out += fmt::format("{}\t{}ms\n", to_hex(id), timeout_ms);
    return out;
  }
  std::size_t count = 0;
  for (const auto& [expires_ms, ids] : sessions.by_expiry_ms) count += ids.size();
  out += fmt::format("Session Sets ({})/({}):\n", sessions.by_expiry_ms.size(), count);
  for (const auto& [expires_ms, ids] : sessions.by_expiry_ms) {
    out += fmt::format("{} expire at {}:\n", ids.size(), java_date(expires_ms));
    for (const auto id : ids) out.append("\t").append(to_hex(id)).append("\n");
  }
  return out;
}

std::string dump_ephemerals(const ephemerals_report& owners) {
  auto out = fmt::format("ephemeral nodes dump:\nSessions with Ephemerals ({}):\n", owners.size());
  for (const auto& [id, paths] : owners) {
    out.append(to_hex(id)).append(":\n");
    for (const auto& path : paths) out.append("\t").append(path).append("\n");
  }
  return out;
}

std::string dump_connections(const std::vector<connection_report>& connections, std::int64_t now_ms) {
  constexpr std::int64_t bucket_ms = 10'000;  // as in ZooKeeper
  std::map<std::int64_t, std::vector<const connection_report*>> buckets;
  for (const auto& conn : connections) buckets[(conn.expires_ms / bucket_ms + 1) * bucket_ms].push_back(&conn);
  auto out = fmt::format("Connections dump:\nConnections Sets ({})/({}):\n", buckets.size(), connections.size());
  using namespace std::chrono;
  const auto wall_ms = duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
  for (const auto& [expires_ms, bucket] : buckets) {
    out += fmt::format("{} expire at {}:\n", bucket.size(), java_date(wall_ms + expires_ms - now_ms));
    for (const auto* conn : bucket)
      out += fmt::format("\tip: /{}:{} sessionId: {}\n", conn->address, conn->port, to_hex(conn->session));
  }
  return out;
}

std::string print_dump(const word_input& in) {
  return dump_sessions(in.reported.sessions) + dump_ephemerals(in.reported.ephemerals) +
         dump_connections(in.reported.connections, in.node.now_ms);
}

// ---- Watches

std::string print_wchs(const word_input& in) {
  const auto& totals = in.reported.watch_summary;
  return fmt::format("{} connections watching {} paths\nTotal watches:{}\n", totals.connections, totals.paths,
                     totals.watches);
}

std::string print_wchc(const word_input& in) {
  auto& watches = in.reported.watches;
  sort_by_session(watches);
  std::string out;
  for (std::size_t i = 0; i < watches.size(); ++i) {
    if (i == 0 || watches[i].session != watches[i - 1].session) out.append(to_hex(watches[i].session)).append("\n");
    out.append("\t").append(printable(watches[i].path)).append("\n");
  }
  return out + "\n";
}

std::string print_wchp(const word_input& in) {
  auto& watches = in.reported.watches;
  sort_by_path(watches);
  std::string out;
  for (std::size_t i = 0; i < watches.size(); ++i) {
    if (i == 0 || watches[i].path != watches[i - 1].path) out.append(printable(watches[i].path)).append("\n");
    out.append("\t").append(to_hex(watches[i].session)).append("\n");
  }
  return out + "\n";
}

// ---- ClickHouse Keeper's words

commit::keeper_features announced_features(const node_view& node) {
  if (!node.config.clickhouse_keeper) return {};
  return commit::served_features();
}

std::string print_apiv(const word_input& in) {
  return std::to_string(commit::api_version(announced_features(in.node)));
}

std::string print_ftfl(const word_input& in) {
  const auto features = announced_features(in.node);
  std::string out;
  for (std::size_t i = 0; i < features.size(); ++i)
    out += fmt::format("{}\t{}\n", commit::feature_name(i), features[i] ? 1 : 0);
  return out;
}

/// Raft's log index is the zxid here, and its term is the epoch.
std::string print_lgif(const word_input& in) {
  const auto& stats = in.node.stats;
  const zxid_t committed = stats.zxid;
  const zxid_t last = std::max<zxid_t>(stats.last_logged, committed);
  const zxid_t first = std::min<zxid_t>(stats.log_base + 1, last);
  return fmt::format(
      "first_log_idx\t{0}\nfirst_log_term\t{1}\nlast_log_idx\t{2}\nlast_log_term\t{3}\nlast_committed_log_idx\t{4}\n"
      "leader_committed_log_idx\t{4}\ntarget_committed_log_idx\t{4}\nlast_snapshot_idx\t{5}\n",
      first, epoch_of(first), last, epoch_of(last), committed, stats.checkpoint_zxid.load());
}

// ---- Other words

std::string print_mntr(const word_input& in) {
  std::string out;
  const bool is_keeper = in.node.config.clickhouse_keeper;
  for (auto [name, value] : monitor_entries(in.node)) {
    // ClickHouse parses the values as integers.
    if (is_keeper && std::holds_alternative<double>(value)) value = std::int64_t{std::llround(std::get<double>(value))};
    out += fmt::format("zk_{}\t{}\n", name, scalar_text(value));
    if (is_keeper && name == "learners") out += fmt::format("zk_followers\t{}\n", scalar_text(value));
  }
  return out;
}

std::string print_envi(const word_input&) {
  std::string out = "Environment:\n";
  for (const auto& [key, value] : environment()) out += fmt::format("{}={}\n", key, value);
  return out;
}

std::string print_isro(const word_input& in) {
  if (in.node.stats.has_returned) return "null";
  if (in.node.stats.read_only) return "ro";
  return in.node.has_leader() ? "rw" : "null";
}

std::string print_dirs(const word_input& in) {
  const auto& stats = in.node.stats;
  return fmt::format("datadir_size: {}\nlogdir_size: {}\n", stats.state_size.load(), stats.log_size.load());
}

/// For `troupe status`.
std::string print_diag(const word_input& in) {
  const auto now = in.node.stats.status.get();
  return (now ? encoded_status(*now, in.node.stats) : "The node is starting.") + "\n";
}

/// For `troupe status --safe-to-stop`. The results appear in the status.
std::string print_rchk(const word_input& in) {
  in.node.stats.status.request_restart_check();
  return "The nodes run their restart checks.\n";
}

std::string print_conf(const word_input& in) { return conf_text(in.node.current_conf()); }
std::string print_trace_mask(const word_input& in) { return std::to_string(in.node.stats.trace_mask.load()); }
std::string print_ruok(const word_input&) { return "imok"; }
std::string print_crst(const word_input&) { return "Connection stats reset.\n"; }
std::string print_srst(const word_input&) { return "Server stats reset.\n"; }
/// Like a ZooKeeper that keeps no digests.
std::string print_hash(const word_input&) { return {}; }

constexpr four_letter_word word_table[]{
    {.name = "apiv", .print = print_apiv, .works_without_leader = true},
    {.name = "conf", .print = print_conf, .works_without_leader = true},
    {.name = "cons", .print = print_cons, .needs = query::connections},
    {.name = "crst", .print = print_crst, .needs = query::reset_connection_stats},
    {.name = "diag", .print = print_diag, .works_without_leader = true},
    {.name = "dirs", .print = print_dirs},
    {.name = "dump", .print = print_dump, .needs = query::dump, .also_lists_connections = true, .shows_paths = true},
    {.name = "envi", .print = print_envi, .works_without_leader = true},
    {.name = "ftfl", .print = print_ftfl, .works_without_leader = true},
    {.name = "gtmk", .print = print_trace_mask},
    {.name = "hash", .print = print_hash},
    {.name = "isro", .print = print_isro, .works_without_leader = true},
    {.name = "lgif", .print = print_lgif},
    {.name = "mntr", .print = print_mntr},
    {.name = "rchk", .print = print_rchk, .works_without_leader = true},
    {.name = "ruok", .print = print_ruok, .works_without_leader = true},
    {.name = "srst", .print = print_srst, .needs = query::reset_server_stats},
    {.name = "srvr", .print = print_srvr},
    {.name = "stat", .print = print_stat, .needs = query::connections},
    {.name = "stmk", .print = print_trace_mask, .sets_trace_mask = true},
    {.name = "wchc", .print = print_wchc, .needs = query::watches, .shows_paths = true},
    {.name = "wchp", .print = print_wchp, .needs = query::watches, .shows_paths = true},
    {.name = "wchs", .print = print_wchs, .needs = query::watch_summary},
};

}  // namespace

const four_letter_word* find_word(std::string_view name) {
  for (const auto& word : word_table) {
    if (word.name == name) return &word;
  }
  return nullptr;
}

std::vector<std::string> words_without_paths() {
  std::vector<std::string> names;
  for (const auto& word : word_table)
    if (!word.shows_paths) names.emplace_back(word.name);
  return names;
}

std::optional<std::string> refusal_of(const four_letter_word& word, const node_view& node) {
  // `troupe status` needs both diag and rchk, so one name in the list allows both.
  const auto allows = [&](const std::string& allowed) {
    return allowed == "*" || allowed == word.name || (allowed == "diag" && word.name == "rchk");
  };
  if (std::none_of(node.config.words.begin(), node.config.words.end(), allows))
    return fmt::format("{} is not executed because it is not in the whitelist.\n", word.name);
  if (word.shows_paths && node.config.hides_paths)
    return fmt::format("{} is not executed because {}.\n", word.name, paths_hidden_reason);
  // Load balancers take a mode for a sign of service. The metrics of a node whose clients have returned to ZooKeeper stay readable.
  const bool hides_mode = node.stats.has_returned && (word.name == "srvr" || word.name == "stat");
  if (hides_mode || (!word.works_without_leader && !node.serves_clients()))
    return "This ZooKeeper instance is not currently serving requests\n";
  return std::nullopt;
}

}  // namespace troupe::admin
