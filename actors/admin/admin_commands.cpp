#include "actors/admin/admin_commands.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstdlib>
#include <ctime>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string_view>

namespace troupe::http {

namespace {

using json = nlohmann::ordered_json;

const std::string not_serving = "This ZooKeeper instance is not currently serving requests";

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) lines.push_back(std::move(line));
  return lines;
}

/// Decimal, or hexadecimal with 0x; what is no number stays text.
json value_of(const std::string& text) {
  const bool hexadecimal = text.starts_with("0x");
  char* end = nullptr;
  if (text.empty()) return text;
  if (hexadecimal) {
    const auto number = static_cast<std::int64_t>(std::strtoull(text.c_str(), &end, 16));
    return *end == '\0' ? json(number) : json(text);
  }
  const auto whole = std::strtoll(text.c_str(), &end, 10);
  if (*end == '\0') return whole;
  const auto broken = std::strtod(text.c_str(), &end);
  return *end == '\0' ? json(broken) : json(text);
}

/// "maxClientCnxns" -> "max_client_cnxns"
std::string with_underscores(const std::string& name) {
  std::string out;
  for (const char c : name) {
    if (std::isupper(static_cast<unsigned char>(c)) != 0) out += '_';
    out += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return out;
}

/// "Mon Dec 21 04:13:25 UTC 2026" -> milliseconds since 1970; the zone is this machine's own.
std::int64_t milliseconds_of(const std::string& date) {
  std::tm parts{};
  const auto at = date.find_last_of(' ');
  const auto zone_at = at == std::string::npos || at == 0 ? at : date.find_last_of(' ', at - 1);
  if (zone_at == std::string::npos) return 0;
  if (::strptime((date.substr(0, zone_at) + date.substr(at)).c_str(), "%a %b %d %H:%M:%S %Y", &parts) == nullptr)
    return 0;
  parts.tm_isdst = -1;
  return static_cast<std::int64_t>(std::mktime(&parts)) * 1000;
}

std::string decimal(const std::string& hexadecimal_id) { return value_of(hexadecimal_id).dump(); }

// ---- commands

json sizes_of(const size_range& sizes) {
  return {{"last_buffer_size", sizes.last.load()},
          {"min_buffer_size", sizes.min.load()},
          {"max_buffer_size", sizes.max.load()}};
}

json server_stats(const admin_context& c) {
  const auto& s = c.numbers.stats;
  const auto clients = s.clients();
  json numbers = {{"packets_sent", clients.packets_sent.load()},
                  {"packets_received", clients.packets_received.load()},
                  {"fsync_threshold_exceed_count", 0},
                  {"client_response_stats", sizes_of(clients.responses)},
                  {"data_dir_size", s.state_size.load()},
                  {"log_dir_size", s.log_size.load()},
                  {"provider_null", false},
                  {"server_state", gateway::mode_of(s)},
                  {"last_processed_zxid", s.zxid.load()},
                  {"outstanding_requests", clients.outstanding.load()},
                  {"avg_latency", gateway::average_latency_ms(clients)},
                  {"max_latency", clients.latency_max_us / 1000},
                  {"min_latency", gateway::least_latency_ms(clients)},
                  {"num_alive_client_connections", s.connections.load()},
                  {"auth_failed_count", s.auth_failures.load()},
                  {"uptime", c.numbers.now_ms - s.started_ms}};
  json answer = {
      {"version", gateway::version_text()}, {"read_only", s.read_only.load()}, {"server_stats", std::move(numbers)}};
  answer["client_response"] = sizes_of(clients.responses);
  if (gateway::leads_others(s)) {
    answer["proposal_stats"] = {{"last_buffer_size", s.proposal_size_last.load()},
                                {"min_buffer_size", s.proposal_size_min.load()},
                                {"max_buffer_size", s.proposal_size_max.load()}};
  }
  answer["node_count"] = s.node_count.load();
  return answer;
}

json brief_connections(const std::string& text) {
  auto all = connections_of(text);
  for (auto& one : all) {
    for (const char* key :
         {"session_id", "last_operation", "established", "session_timeout", "last_cxid", "last_zxid",
          "last_response_time", "last_latency", "min_latency", "avg_latency", "max_latency", "unread_bytes"})
      one.erase(key);
  }
  return all;
}

json monitor(const admin_context& c) {
  json answer = json::object();
  for (const auto& line : lines_of(gateway::metrics_text(c.numbers))) {
    const auto tab = line.find('\t');
    answer[line.substr(3, tab - 3)] = value_of(line.substr(tab + 1));  // without "zk_"
  }
  return answer;
}

json configuration(const admin_context& c) {
  json answer = json::object();
  for (const auto& line : lines_of(c.numbers.opts.conf)) {
    const auto equals = line.find('=');
    if (equals == std::string::npos || line.starts_with("server.") || line.starts_with("version")) continue;
    answer[with_underscores(line.substr(0, equals))] = value_of(line.substr(equals + 1));
  }
  return answer;
}

json environment(const admin_context& c) {
  json answer = json::object();
  for (const auto& line : lines_of(c.ask("envi"))) {
    if (const auto equals = line.find('='); equals != std::string::npos)
      answer[line.substr(0, equals)] = line.substr(equals + 1);
  }
  return answer;
}

json voting_view(const admin_context& c) {
  json members = json::object();
  for (const auto& m : c.numbers.stats.members.get().members) {
    if (m.observer) continue;
    const json at = json::array({m.address.text()});
    members[std::to_string(m.id)] = {
        {"server_addresses", at}, {"election_addresses", at}, {"learner_type", "PARTICIPANT"}};
  }
  return {{"current_config", std::move(members)}};
}

json leader(const admin_context& c) {
  if (c.numbers.stats.members.is_standalone()) return {{"error", "server is not initialized"}};
  const auto id = c.numbers.stats.leader.load();
  std::string host;
  for (const auto& m : c.numbers.stats.members.get().members) {
    if (m.id == id) host = m.address.host;
  }
  return {{"is_leader", id == c.config.id}, {"leader_id", id}, {"leader_ip", host}};
}

json watch_summary(const admin_context& c) {
  const auto text = c.ask("wchs");
  std::array<std::int64_t, 3> numbers{};
  const char* at = text.c_str();
  for (auto& number : numbers) {
    while (*at != '\0' && std::isdigit(static_cast<unsigned char>(*at)) == 0) ++at;
    char* end = nullptr;
    number = std::strtoll(at, &end, 10);
    at = end;
  }
  return {{"num_connections", numbers[0]}, {"num_paths", numbers[1]}, {"num_total_watches", numbers[2]}};
}

json after_word(const admin_context& c, const char* word) {
  c.ask(word);
  return json::object();
}

json set_trace_mask(const admin_context& c, const std::string& argument) {
  std::int64_t mask = 0;
  const auto [end, failed] = std::from_chars(argument.data(), argument.data() + argument.size(), mask);
  if (failed != std::errc{} || end != argument.data() + argument.size())
    return {{"error", "setTraceMask requires long traceMask argument"}};
  std::string word = "stmk";
  for (int shift = 56; shift >= 0; shift -= 8) word += static_cast<char>(mask >> shift & 0xff);
  return {{"tracemask", value_of(c.ask(word))}};
}

struct command {
  std::vector<std::string> names;  ///< the first one is the one that the answer names
  std::function<json(const admin_context&, const std::string& argument)> run;
  bool changes = false;
};

const std::vector<command>& commands() {
  using context = admin_context;
  using text = std::string;
  static const std::vector<command> all{
      {{"configuration", "conf", "config"}, [](const context& c, const text&) { return configuration(c); }},
      {{"connection_stat_reset", "crst"}, [](const context& c, const text&) { return after_word(c, "crst"); }, true},
      {{"connections", "cons"},
       [](const context& c, const text&) {
         return json{{"connections", connections_of(c.ask("cons"))}, {"secure_connections", json::array()}};
       }},
      {{"dirs"},
       [](const context& c, const text&) {
         return json{{"datadir_size", c.numbers.stats.state_size.load()},
                     {"logdir_size", c.numbers.stats.log_size.load()}};
       }},
      {{"dump"}, [](const context& c, const text&) { return dump_of(c.ask("dump")); }},
      {{"environment", "env", "envi"}, [](const context& c, const text&) { return environment(c); }},
      {{"get_trace_mask", "gtmk"},
       [](const context& c, const text&) {
         return json{{"tracemask", c.numbers.stats.trace_mask.load()}};
       }},
      {{"hash"},
       [](const context&, const text&) {
         return json{{"digests", json::array()}};
       }},
      {{"initial_configuration", "icfg"},
       [](const context& c, const text&) {
         return json{{"initial_configuration", c.numbers.opts.conf}};
       }},
      {{"is_read_only", "isro"},
       [](const context& c, const text&) {
         return json{{"read_only", c.numbers.stats.read_only.load()}};
       }},
      {{"last_snapshot", "lsnp"},
       [](const context& c, const text&) {
         const auto& s = c.numbers.stats;
         return json{{"zxid", fmt::format("{:x}", s.checkpoint_zxid.load())},
                     {"timestamp", s.checkpoint_wall_ms / 1000}};
       }},
      {{"leader", "lead"}, [](const context& c, const text&) { return leader(c); }},
      {{"monitor", "mntr"}, [](const context& c, const text&) { return monitor(c); }},
      {{"observer_connection_stat_reset", "orst"}, [](const context&, const text&) { return json::object(); }, true},
      {{"observers", "obsr"},
       [](const context& c, const text&) {
         return json{{"synced_observers", c.numbers.stats.synced_observers.load()}, {"observers", json::array()}};
       }},
      {{"ruok"}, [](const context&, const text&) { return json::object(); }},
      {{"server_stats", "srvr"}, [](const context& c, const text&) { return server_stats(c); }},
      {{"set_trace_mask", "stmk"}, [](const context& c, const text& mask) { return set_trace_mask(c, mask); }, true},
      {{"stat_reset", "srst"}, [](const context& c, const text&) { return after_word(c, "srst"); }, true},
      {{"stats", "stat"},
       [](const context& c, const text&) {
         auto answer = server_stats(c);
         answer["connections"] = brief_connections(c.ask("cons"));
         answer["secure_connections"] = json::array();
         return answer;
       }},
      {{"system_properties", "sysp"}, [](const context&, const text&) { return json::object(); }},
      {{"voting_view"}, [](const context& c, const text&) { return voting_view(c); }},
      {{"watch_summary", "wchs"}, [](const context& c, const text&) { return watch_summary(c); }},
      {{"watches", "wchc"},
       [](const context& c, const text&) {
         return json{{"session_id_to_watched_paths", watches_of(c.ask("wchc"), true)}};
       }},
      {{"watches_by_path", "wchp"},
       [](const context& c, const text&) {
         return json{{"path_to_session_ids", watches_of(c.ask("wchp"), false)}};
       }},
      {{"zabstate", "zabs"},
       [](const context& c, const text&) {
         const bool alone = c.numbers.stats.members.is_standalone();
         const char* phase = c.numbers.stats.read_only ? "ELECTION" : "BROADCAST";
         return json{{"voting", !alone && !c.numbers.stats.members.is_observer()}, {"zabstate", alone ? "" : phase}};
       }},
  };
  return all;
}

const command* find(const std::string& name) {
  for (const auto& one : commands()) {
    if (std::find(one.names.begin(), one.names.end(), name) != one.names.end()) return &one;
  }
  return nullptr;
}

/// Names and paths may be any bytes.
std::string text_of(const json& answer) { return answer.dump(2, ' ', false, json::error_handler_t::replace) + "\n"; }

}  // namespace

json connections_of(const std::string& text) {
  static const std::vector<std::pair<std::string, std::string>> names{{"queued", "outstanding_requests"},
                                                                      {"recved", "packets_received"},
                                                                      {"sent", "packets_sent"},
                                                                      {"sid", "session_id"},
                                                                      {"lop", "last_operation"},
                                                                      {"est", "established"},
                                                                      {"to", "session_timeout"},
                                                                      {"lcxid", "last_cxid"},
                                                                      {"lzxid", "last_zxid"},
                                                                      {"lresp", "last_response_time"},
                                                                      {"llat", "last_latency"},
                                                                      {"minlat", "min_latency"},
                                                                      {"avglat", "avg_latency"},
                                                                      {"maxlat", "max_latency"},
                                                                      {"unread", "unread_bytes"}};
  json all = json::array();
  for (const auto& line : lines_of(text)) {  // " /ADDRESS:PORT[1](queued=0,recved=1,...)"
    const auto bracket = line.rfind('['), open = line.rfind('('), close = line.rfind(')');
    if (!line.starts_with(" /") || bracket == std::string::npos || open == std::string::npos || close < open) continue;
    json one = {{"remote_socket_address", line.substr(2, bracket - 2)},
                {"interest_ops", line[bracket + 1] == '1' ? 1 : 0}};
    std::istringstream fields(line.substr(open + 1, close - open - 1));
    for (std::string field; std::getline(fields, field, ',');) {
      const auto equals = field.find('=');
      const auto known =
          std::find_if(names.begin(), names.end(), [&](auto& n) { return n.first == field.substr(0, equals); });
      if (equals != std::string::npos && known != names.end()) one[known->second] = value_of(field.substr(equals + 1));
    }
    all.push_back(std::move(one));
  }
  return all;
}

json dump_of(const std::string& text) {
  json expiries = json::object(), ephemerals = json::object();
  json* into = nullptr;
  bool sessions = false;
  for (const auto& line : lines_of(text)) {
    if (line.starts_with("SessionTracker dump") || line.starts_with("Global Sessions")) {
      sessions = true;
    } else if (line.starts_with("ephemeral nodes dump")) {
      sessions = false;
      into = nullptr;
    } else if (line.starts_with("Connections dump")) {
      break;
    } else if (const auto at = line.find(" expire at "); sessions && at != std::string::npos) {
      const auto date = line.substr(at + 11, line.size() - at - 12);
      into = &(expiries[std::to_string(milliseconds_of(date))] = json::array());
    } else if (!sessions && line.starts_with("0x") && line.ends_with(':')) {
      into = &(ephemerals[decimal(line.substr(0, line.size() - 1))] = json::array());
    } else if (line.starts_with('\t') && into != nullptr) {
      into->push_back(sessions ? value_of(line.substr(1)) : json(line.substr(1)));
    }
  }
  return {{"expiry_time_to_session_ids", std::move(expiries)},
          {"session_id_to_ephemeral_paths", std::move(ephemerals)}};
}

json watches_of(const std::string& text, bool by_session) {
  json all = json::object();
  json* into = nullptr;
  for (const auto& line : lines_of(text)) {
    if (line.starts_with('\t') && into != nullptr) {
      into->push_back(by_session ? json(line.substr(1)) : value_of(line.substr(1)));
    } else if (!line.empty()) {
      into = &(all[by_session ? decimal(line) : line] = json::array());
    }
  }
  return all;
}

admin_answer run_admin_command(const std::string& name, const std::string& argument, const admin_context& context) {
  const auto* found = find(name);
  if (found == nullptr) return {404, text_of({{"command", name}, {"error", "Unknown command: " + name}})};
  const auto& known_as = found->names.front();
  if (context.numbers.stats.role == node_stats::role_is::looking && !context.numbers.stats.read_only)
    return {503, text_of({{"command", known_as}, {"error", not_serving}})};
  json answer = found->run(context, argument);
  answer["command"] = known_as;
  if (!answer.contains("error")) answer["error"] = nullptr;
  return {200, text_of(answer)};
}

std::vector<std::string> admin_commands() {
  std::vector<std::string> names;
  for (const auto& one : commands()) names.push_back(one.names.front());
  return names;
}

bool changes_something(const std::string& name) {
  const auto* found = find(name);
  return found != nullptr && found->changes;
}

}  // namespace troupe::http
