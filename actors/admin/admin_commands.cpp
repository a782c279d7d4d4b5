#include "actors/admin/admin_commands.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <cctype>
#include <cmath>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>

#include "base/nesting.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "cluster/commit/operation_table.hpp"

namespace troupe::admin {

namespace {

using json = nlohmann::ordered_json;

/// A member of the answer whose value is JSON text already.
struct printed_member {
  std::string name;
  std::string value;
};

struct command_input : command_context {
  const std::string& argument;
  printed_member& printed;  ///< A command may set it, and it then comes first in the answer.
};

/// Adds a key that is known to be new. operator[] would compare it with all keys, of which there may be a million.
json& append_member(json& object, std::string key, json value) {
  return object.get_ref<json::object_t&>().emplace_back(std::move(key), std::move(value)).second;
}

// ---- Server and connections

json buffer_sizes(std::int64_t last, std::int64_t min, std::int64_t max) {
  return {{"last_buffer_size", last}, {"min_buffer_size", min}, {"max_buffer_size", max}};
}

json run_server_stats(const command_input& in) {
  const auto& stats = in.node.stats;
  const auto clients = stats.clients();
  const auto responses = buffer_sizes(clients.responses.last, clients.responses.min, clients.responses.max);
  json server = {{"packets_sent", clients.packets_sent.load()},
                 {"packets_received", clients.packets_received.load()},
                 {"fsync_threshold_exceed_count", 0},
                 {"client_response_stats", responses},
                 {"data_dir_size", stats.state_size.load()},
                 {"log_dir_size", stats.log_size.load()},
                 {"provider_null", false},
                 {"server_state", in.node.mode()},
                 {"last_processed_zxid", stats.zxid.load()},
                 {"outstanding_requests", clients.outstanding.load()},
                 {"avg_latency", average_latency_ms(clients)},
                 {"max_latency", max_latency_ms(clients)},
                 {"min_latency", min_latency_ms(clients)},
                 {"num_alive_client_connections", stats.connections.load()},
                 {"auth_failed_count", stats.auth_failures.load()},
                 {"non_mtlsremote_conn_count", stats.plain_remote_connections.load()},
                 {"non_mtlslocal_conn_count", stats.plain_local_connections.load()},
                 {"uptime", in.node.now_ms - stats.started_ms}};
  json answer = {{"version", version_text()},
                 {"read_only", stats.read_only.load()},
                 {"server_stats", std::move(server)},
                 {"client_response", responses}};
  if (in.node.leads_ensemble())
    answer["proposal_stats"] = buffer_sizes(stats.proposal_size.last, stats.proposal_size.min, stats.proposal_size.max);
  answer["node_count"] = stats.node_count.load();
  return answer;
}

json brief_connection_json(const connection_report& conn) {
  return {{"remote_socket_address", fmt::format("{}:{}", conn.address, conn.port)},
          {"interest_ops", conn.session != 0 ? 1 : 0},
          {"outstanding_requests", conn.outstanding},
          {"packets_received", conn.stats.received},
          {"packets_sent", conn.stats.sent}};
}

json with_connections(json answer, const command_input& in, json (*connection_as_json)(const connection_report&)) {
  json connections = json::array();
  for (const auto& conn : in.ask(query::connections).connections) connections.push_back(connection_as_json(conn));
  answer["connections"] = std::move(connections);
  answer["secure_connections"] = json::array();
  return answer;
}

json run_connections(const command_input& in) { return with_connections(json::object(), in, connection_json); }

json run_stats(const command_input& in) { return with_connections(run_server_stats(in), in, brief_connection_json); }

json run_monitor(const command_input& in) {
  json answer = json::object();
  for (const auto& [name, value] : monitor_entries(in.node)) answer[name] = scalar_json(value);
  return answer;
}

// ---- Configuration and ensemble

/// "maxClientCnxns" becomes "max_client_cnxns".
std::string snake_case(const std::string& name) {
  std::string out;
  for (const char c : name) {
    if (std::isupper(static_cast<unsigned char>(c)) != 0) out += '_';
    out += static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  }
  return out;
}

void add_groups_and_weights(json& answer, const zab::membership& membership) {
  std::map<node_id, const zab::member*> by_id;
  for (const auto& member : membership.members) {
    if (!member.leaving) by_id[member.id] = &member;
  }
  std::map<std::uint32_t, std::vector<unsigned>> groups;
  for (const auto& [id, member] : by_id) {
    if (member->group != 0) groups[member->group].push_back(id);
  }
  for (const auto& [group, ids] : groups) {
    const auto key = "group." + std::to_string(group);
    answer[key] = ids.size() == 1 ? json(ids.front()) : json(fmt::format("{}", fmt::join(ids, ":")));
  }
  for (const auto& [id, member] : by_id) {
    if (member->weight != 1) answer["weight." + std::to_string(id)] = member->weight;
  }
}

json run_configuration(const command_input& in) {
  const auto conf = in.node.reconfigured_conf();
  json answer = json::object();
  for (const auto& entry : conf.reported_entries())
    answer[snake_case(entry.key)] = std::visit([](const auto& value) { return json(value); }, entry.value);
  if (conf.members) add_groups_and_weights(answer, *conf.members);
  return answer;
}

json run_initial_configuration(const command_input& in) {
  return {{"initial_configuration", conf_text(in.node.config.conf)}};
}

json run_environment(const command_input&) {
  json answer = json::object();
  for (const auto& [key, value] : environment()) answer[key] = value;
  return answer;
}

json run_voting_view(const command_input& in) {
  json voters = json::object();
  for (const auto& member : in.node.stats.members.get().members) {
    if (member.observer) continue;
    const json addresses = json::array({member.address.text()});
    voters[std::to_string(member.id)] = {{"server_addresses", addresses},
                                         {"election_addresses", addresses},
                                         {"client_address", member.clients.port != 0 ? member.clients.text() : ""},
                                         {"learner_type", "participant"}};
  }
  return {{"current_config", std::move(voters)}};
}

json run_leader(const command_input& in) {
  if (in.node.stats.members.is_standalone()) return {{"error", "server is not initialized"}};
  const auto id = in.node.stats.leader.load();
  std::string host;
  for (const auto& member : in.node.stats.members.get().members) {
    if (member.id == id) host = member.address.host;
  }
  return {{"is_leader", id == in.self}, {"leader_id", id}, {"leader_ip", host}};
}

json run_observers(const command_input& in) {
  const auto& stats = in.node.stats;
  const auto members = stats.members.get();
  json observers = json::array();
  for (const auto& learner : stats.others.get().positions) {
    const auto* member = members.find(learner.id);
    if (member == nullptr || !member->observer) continue;
    observers.push_back(
        {{"sid", learner.id}, {"remote_socket_address", member->address.text()}, {"last_zxid", learner.logged}});
  }
  return {{"synced_observers", stats.synced_observers.load()}, {"observers", std::move(observers)}};
}

json run_zabstate(const command_input& in) {
  const auto& stats = in.node.stats;
  if (stats.members.is_standalone()) return {{"voting", false}, {"zabstate", ""}};
  const auto own = stats.members.own_addresses();
  const auto peers = own.peers.value_or(endpoint{}).text();
  const json peer_port = {{"all_addresses", json::array({peers})}, {"one", peers}};
  const std::int64_t zxid = stats.zxid;
  return {{"myid", in.self},
          {"is_leader", in.node.leads()},
          {"quorum_address", peer_port},
          {"election_address", peer_port},
          {"client_address", own.clients.text()},
          {"voting", !stats.members.is_observer()},
          {"last_zxid", fmt::format("{:#x}", zxid)},
          {"zab_epoch", epoch_of(zxid)},
          {"zab_counter", counter_of(zxid)},
          {"zabstate", in.node.has_leader() && !stats.read_only ? "broadcast" : "election"}};
}

// ---- Sessions and watches

json run_dump(const command_input& in) {
  const auto dump = in.ask(query::dump);
  json expiries = json::object();
  for (const auto& [expires_ms, ids] : dump.sessions.by_expiry_ms) {
    auto& same_second = expiries[std::to_string(expires_ms / 1000 * 1000)];
    for (const auto id : ids) same_second.push_back(id);
  }
  json ephemerals = json::object();
  for (const auto& [id, paths] : dump.ephemerals) append_member(ephemerals, std::to_string(id), paths);
  return {{"expiry_time_to_session_ids", std::move(expiries)},
          {"session_id_to_ephemeral_paths", std::move(ephemerals)}};
}

json run_watch_summary(const command_input& in) {
  const auto totals = in.ask(query::watch_summary).watch_summary;
  return {{"num_connections", totals.connections}, {"num_paths", totals.paths}, {"num_total_watches", totals.watches}};
}

/// A JSON object of arrays, with a line for each run of watches that have the same key. A document of a million watches would take
/// several times the memory and the time of this text.
template <class Key, class Value>
std::string grouped_json(const std::vector<data_watch>& watches, Key data_watch::* key, Value data_watch::* value) {
  const auto quoted = [](const std::string& text) {
    return json(text).dump(-1, ' ', false, json::error_handler_t::replace);
  };
  std::string out = "{";
  for (std::size_t i = 0; i < watches.size(); ++i) {
    const auto& one = watches[i];
    if (i != 0 && one.*key == watches[i - 1].*key) {
      out += ", ";
    } else {
      out += i == 0 ? "\n    " : "],\n    ";
      out.append(quoted(fmt::to_string(one.*key))).append(": [");
    }
    if constexpr (std::is_same_v<Value, std::string>)
      out += quoted(one.*value);
    else
      out += std::to_string(one.*value);
  }
  out += watches.empty() ? "}" : "]\n  }";
  return out;
}

json run_watches(const command_input& in) {
  auto watches = in.ask(query::watches).watches;
  sort_by_session(watches);
  in.printed = {"session_id_to_watched_paths", grouped_json(watches, &data_watch::session, &data_watch::path)};
  return json::object();
}

json run_watches_by_path(const command_input& in) {
  auto watches = in.ask(query::watches).watches;
  sort_by_path(watches);
  in.printed = {"path_to_session_ids", grouped_json(watches, &data_watch::path, &data_watch::session)};
  return json::object();
}

// ---- Other commands

json run_dirs(const command_input& in) {
  return {{"datadir_size", in.node.stats.state_size.load()}, {"logdir_size", in.node.stats.log_size.load()}};
}

json run_last_snapshot(const command_input& in) {
  const auto& stats = in.node.stats;
  return {{"zxid", fmt::format("{:x}", stats.checkpoint_zxid.load())}, {"timestamp", stats.checkpoint_wall_ms / 1000}};
}

json run_set_trace_mask(const command_input& in) {
  const auto mask = parse_integer<std::int64_t>(in.argument);
  if (!mask) return {{"error", "setTraceMask requires long traceMask argument"}};
  in.set_trace_mask(*mask);
  return {{"tracemask", *mask}};
}

json run_shed_connections(const command_input& in) {
  const auto body = nlohmann::json::parse(is_nested_too_deeply(in.argument) ? "" : in.argument, nullptr, false);
  const auto given = body.find("percentage");
  if (given == body.end() || !given->is_number_unsigned() || given->get<std::size_t>() > 100)
    return {{"error", R"(the body must be {"percentage": N}, with a whole number from 0 to 100)"}};
  const auto percentage = given->get<std::size_t>();
  return {{"connections_shed", in.shed_connections(percentage)}, {"percentage_requested", percentage}};
}

template <query What>
json run_reset(const command_input& in) {
  in.ask(What);
  return json::object();
}

json run_get_trace_mask(const command_input& in) { return {{"tracemask", in.node.stats.trace_mask.load()}}; }
json run_is_read_only(const command_input& in) { return {{"read_only", in.node.stats.read_only.load()}}; }
json run_hash(const command_input&) { return {{"digests", json::array()}}; }
json run_nothing(const command_input&) { return json::object(); }

struct command {
  enum class trait : std::uint8_t { none, asks_actors, changes_state, needs_login, shows_paths, streams };
  std::vector<std::string> names;  ///< the primary name, then aliases
  json (*run)(const command_input&);
  trait is = trait::none;
  bool needs_quorum = true;
};

const std::vector<command>& command_table() {
  using trait = command::trait;
  constexpr bool without_quorum = false;  // as in ZooKeeper
  static const std::vector<command> table{
      {{"configuration", "conf", "config"}, run_configuration},
      {{"connection_stat_reset", "crst"}, run_reset<query::reset_connection_stats>, trait::changes_state},
      {{"connections", "cons"}, run_connections, trait::asks_actors},
      {{"dirs"}, run_dirs},
      {{"dump"}, run_dump, trait::shows_paths},
      {{"environment", "env", "envi"}, run_environment, trait::none, without_quorum},
      {{"get_trace_mask", "gtmk"}, run_get_trace_mask, trait::none, without_quorum},
      {{"hash"}, run_hash},
      {{"initial_configuration", "icfg"}, run_initial_configuration},
      {{"is_read_only", "isro"}, run_is_read_only},
      {{"last_snapshot", "lsnp"}, run_last_snapshot},
      {{"leader", "lead"}, run_leader},
      {{"monitor", "mntr"}, run_monitor, trait::none, without_quorum},
      {{"observer_connection_stat_reset", "orst"}, run_nothing, trait::changes_state},
      {{"observers", "obsr"}, run_observers},
      {{"ruok"}, run_nothing},
      {{"server_stats", "srvr"}, run_server_stats},
      {{"set_trace_mask", "stmk"}, run_set_trace_mask, trait::changes_state, without_quorum},
      {{"shed_connections", "shed"}, run_shed_connections, trait::needs_login},
      {{"snapshot", "snap"}, nullptr, trait::streams},
      {{"stat_reset", "srst"}, run_reset<query::reset_server_stats>, trait::changes_state},
      {{"stats", "stat"}, run_stats, trait::asks_actors},
      {{"system_properties", "sysp"}, run_nothing, trait::none, without_quorum},
      {{"voting_view"}, run_voting_view},
      {{"watch_summary", "wchs"}, run_watch_summary, trait::asks_actors},
      {{"watches", "wchc"}, run_watches, trait::shows_paths},
      {{"watches_by_path", "wchp"}, run_watches_by_path, trait::shows_paths},
      {{"zabstate", "zabs"}, run_zabstate, trait::none, without_quorum},
  };
  return table;
}

const command* find_command(const std::string& name) {
  for (const auto& row : command_table()) {
    if (std::find(row.names.begin(), row.names.end(), name) != row.names.end()) return &row;
  }
  return nullptr;
}

/// Names and paths need not be valid UTF-8.
std::string json_text(const json& answer) {
  return printable_json(answer.dump(2, ' ', false, json::error_handler_t::replace)) + "\n";
}

command_answer command_error(int status, const std::string& name, const std::string& error) {
  return {status, json_text({{"command", name}, {"error", error}})};
}

}  // namespace

json connection_json(const connection_report& conn) {
  auto out = brief_connection_json(conn);
  if (conn.session != 0) {
    const auto& stats = conn.stats;
    out["session_id"] = conn.session;
    out["last_operation"] = commit::about(stats.last_op).word;
    out["established"] = conn.established_ms;
    out["session_timeout"] = conn.timeout_ms;
    out["last_cxid"] = static_cast<std::uint32_t>(stats.last_xid);
    out["last_zxid"] = stats.last_zxid;
    out["last_response_time"] = stats.last_response_ms;
    out["last_latency"] = stats.last_latency_ms();
    out["min_latency"] = stats.min_latency_ms();
    out["avg_latency"] = stats.average_latency_ms();
    out["max_latency"] = stats.max_latency_ms();
  }
  out["unread_bytes"] = conn.unsent_bytes;
  return out;
}

json scalar_json(const scalar& value) {
  constexpr double four_decimals = 10'000;
  if (const auto* fraction = std::get_if<double>(&value)) return std::round(*fraction * four_decimals) / four_decimals;
  return std::visit([](const auto& other) { return json(other); }, value);
}

command_answer run_command(const std::string& name, const std::string& argument, const command_context& context) {
  const auto* found = find_command(name);
  if (found == nullptr || found->run == nullptr) return command_error(404, name, "Unknown command: " + name);
  const auto& primary_name = found->names.front();
  if (found->is == command::trait::shows_paths && context.node.config.hides_paths)
    return command_error(403, primary_name, fmt::format("This command is disabled because {}", paths_hidden_reason));
  // ZooKeeper reports a lost quorum with status 200. Liveness probes on ruok rely on that.
  if (found->needs_quorum && !context.node.serves_clients())
    return command_error(200, name, "This ZooKeeper instance is not currently serving requests");
  printed_member printed;
  json answer = found->run({context, argument, printed});
  answer["command"] = primary_name;
  if (answer.contains("error") && found->is == command::trait::needs_login) return {400, json_text(answer)};
  if (!answer.contains("error")) answer["error"] = nullptr;
  if (printed.name.empty()) return {200, json_text(answer)};
  auto text = printable_json(std::move(printed.value));
  text.insert(0, "{\n  \"" + printed.name + "\": ").append(",").append(json_text(answer), 1);
  return {200, std::move(text)};
}

// ZooKeeper answers an unknown command with status 200, which a script takes for a success.
std::optional<command_answer> refusal_of_unserved(const std::string& name, const std::string& list_path) {
  if (find_command(name) != nullptr) return std::nullopt;
  if (name == "restore" || name == "rest")
    return command_error(
        501, "restore",
        "Troupe does not serve this command, and nothing was restored. To start new nodes from a snapshot, "
        "run `troupe import --zookeeper=FILE --into=DATA-DIR`. To restore a backup, run `troupe restore`");
  return command_error(404, name, fmt::format("Unknown command: {}. GET {} lists the commands", name, list_path));
}

bool is_snapshot(const std::string& name) {
  const auto* found = find_command(name);
  return found != nullptr && found->is == command::trait::streams;
}

std::vector<std::string> command_names() {
  std::vector<std::string> names;
  for (const auto& row : command_table()) names.push_back(row.names.front());
  return names;
}

bool may_wait(const std::string& name) {
  const auto* found = find_command(name);
  return found != nullptr && found->is != command::trait::none;
}

bool changes_state(const std::string& name) {
  const auto* found = find_command(name);
  return found != nullptr && (found->is == command::trait::changes_state || found->is == command::trait::needs_login);
}

bool needs_login(const std::string& name) {
  const auto* found = find_command(name);
  return found != nullptr && found->is == command::trait::needs_login;
}

}  // namespace troupe::admin
