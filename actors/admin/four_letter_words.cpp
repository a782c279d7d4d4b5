#include "actors/admin/four_letter_words.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <ctime>

#include "actors/admin/metrics.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::gateway {

namespace {

constexpr std::array<std::string_view, 18> known{"ruok", "srvr", "stat", "mntr", "isro", "conf",
                                                 "cons", "crst", "srst", "envi", "dirs", "wchs",
                                                 "dump", "wchc", "wchp", "gtmk", "stmk", "hash"};

bool serving(const word_context& w) { return w.stats.role != node_stats::role_is::looking || w.stats.read_only; }

std::string numbers(const word_context& w) {
  auto& s = w.stats;
  // A leader's epoch begins with a zxid of its own, before the first transaction.
  const auto zxid =
      leads_others(w.stats) ? std::max(s.zxid.load(), make_zxid(static_cast<epoch_t>(s.epoch), 0)) : s.zxid.load();
  const auto clients = s.clients();
  auto out = fmt::format(
      "Latency min/avg/max: {}/{:.4f}/{}\nReceived: {}\nSent: {}\nConnections: {}\nOutstanding: {}\nZxid: {:#x}\nMode: "
      "{}\n"
      "Node count: {}\n",
      least_latency_ms(clients), average_latency_ms(clients), clients.latency_max_us / 1000,
      clients.packets_received.load(), clients.packets_sent.load(), s.connections.load(), clients.outstanding.load(),
      zxid, mode_of(w.stats), s.node_count.load());
  if (leads_others(w.stats))
    out += fmt::format("Proposal sizes last/min/max: {}/{}/{}\n", s.proposal_size_last.load(),
                       s.proposal_size_min.load(), s.proposal_size_max.load());
  return out;
}

std::string version_line(const word_context& w) {
  const auto* more = w.stats.read_only ? "READ-ONLY mode; serving only read-only clients\n" : "";
  return "Zookeeper version: " + version_text() + "\n" + more;
}

std::string brief(const connection_facts& c) {
  return fmt::format(" /{}:{}[{}](queued={},recved={},sent={}", c.peer.address, c.peer.port, c.session ? 1 : 0,
                     c.unanswered, c.stats.received, c.stats.sent);
}

/// Without the closing bracket.
std::string details(const connection_facts& c) {
  auto& s = c.stats;
  auto out = brief(c);
  if (c.session)
    out += fmt::format(
        ",sid={:#x},lop={},est={},to={},lcxid={:#x},lzxid={:#x},lresp={},llat={},minlat={},avglat={},maxlat={}",
        static_cast<std::uint64_t>(c.session), commit::about(s.last_op).word, c.established_ms, c.timeout_ms,
        static_cast<std::uint32_t>(s.last_xid), s.last_zxid, s.last_response_ms, s.latency_last_us / 1000,
        s.latency_count ? s.latency_min_us / 1000 : 0, s.latency_count ? s.latency_sum_us / s.latency_count / 1000 : 0,
        s.latency_max_us / 1000);
  return out;
}

std::string full(const connection_facts& c) { return details(c) + ")\n"; }

/// For the node's own HTTP port: programs that read `cons` of ZooKeeper expect no further field.
std::string with_unread(const connection_facts& c) { return fmt::format("{},unread={})\n", details(c), c.unsent); }

std::string all(const word_context& w, std::string (*line)(const connection_facts&)) {
  std::string out;
  for (const auto& c : *w.connections) out += line(c);
  return out;
}

/// kazoo's server_version() reads the version here.
std::string environment() {
  utsname u{};
  ::uname(&u);
  return fmt::format("Environment:\nzookeeper.version={}\nhost.name={}\nos.name={}\nos.arch={}\nos.version={}\n",
                     version_text(), u.nodename, u.sysname, u.machine, u.release);
}

/// The configuration, with what only the running node knows.
std::string configuration(const word_context& w) {
  auto text = w.opts.conf;
  auto put_behind = [&](std::string_view key, const std::string& more) {
    const auto at = text.find(key);
    const auto end = at == text.npos ? at : text.find('\n', at);
    if (end != text.npos) text.insert(end + 1, more);
  };
  put_behind("dataDir=", fmt::format("dataDirSize={}\n", w.stats.state_size.load()));
  put_behind("dataLogDir=", fmt::format("dataLogSize={}\n", w.stats.log_size.load()));
  constexpr std::string_view heading = "membership: \n";
  const auto now = w.stats.members.get();
  if (const auto at = text.find(heading); at != text.npos && !now.members.empty())
    text.replace(at + heading.size(), text.npos, members::to_config(now));
  return text;
}

std::int64_t set_trace_mask(const word_context& w) {
  w.stats.trace_mask = jute::reader(w.argument).i64();
  return w.stats.trace_mask;
}

}  // namespace

std::string date_text(std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a %b %d %H:%M:%S %Z %Y", &parts)};
}

bool is_four_letter_word(std::string_view w) { return std::find(known.begin(), known.end(), w) != known.end(); }

bool needs_connections(std::string_view word) {
  return word == "stat" || word == "cons" || word == "crst" || word == "srst";
}

std::optional<std::string> answer(const std::string& word, const word_context& w) {
  auto& allowed = w.opts.words;
  auto refused = word + " is not executed because it is not in the whitelist.\n";
  const bool is_allowed =
      w.every_word || std::any_of(allowed.begin(), allowed.end(), [&](auto& a) { return a == "*" || a == word; });
  if (!is_allowed) return refused;
  if (word == "ruok") return "imok";
  if (word == "envi") return environment();
  if (word == "isro") return w.stats.read_only ? "ro" : serving(w) ? "rw" : "null";
  if (word == "conf" && !w.opts.conf.empty()) return configuration(w);
  if (!serving(w)) return "This ZooKeeper instance is not currently serving requests\n";
  if (needs_connections(word) && w.connections == nullptr) return {};
  auto& s = w.stats;
  if (word == "srvr") return version_line(w) + numbers(w);
  if (word == "stat")
    return version_line(w) + "Clients:\n" + all(w, [](const connection_facts& c) { return brief(c) + ")\n"; }) + "\n" +
           numbers(w);
  if (word == "cons") return all(w, w.every_word ? with_unread : full) + "\n";
  if (word == "mntr") return metrics_text({w.opts, s, w.now_ms, w.open_descriptors});
  if (word == "dirs") return fmt::format("datadir_size: {}\nlogdir_size: {}\n", s.state_size.load(), s.log_size.load());
  if (word == "gtmk") return std::to_string(s.trace_mask);
  if (word == "stmk") return std::to_string(set_trace_mask(w));
  if (word == "hash") return "";  // as of a ZooKeeper that keeps no digests
  if (word == "srst") return s.reset(), "Server stats reset.\n";
  if (word == "crst") return "Connection stats reset.\n";
  return {};  // dump, wchs, wchc, wchp
}

}  // namespace troupe::gateway
