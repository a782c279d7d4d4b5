#include "actors/http/console_node.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <sstream>

#include "actors/http/own_client.hpp"

namespace troupe::http {

namespace {

using json = nlohmann::ordered_json;

constexpr std::uint64_t most_ephemerals_listed = 100'000;  ///< requests wait while the node lists them

std::string id_text(std::int64_t id) { return fmt::format("{:#x}", static_cast<std::uint64_t>(id)); }

bool has_leader(const node_stats& stats) { return stats.role != node_stats::role_is::looking; }

const char* state_of(zab::learner_position::doing what) {
  using doing = zab::learner_position::doing;
  if (what == doing::in_step) return "in step";
  if (what == doing::lagging) return "lagging";
  return what == doing::copying ? "copying" : "catching up";
}

/// Each node knows whom it reaches; only a leader knows how far they are.
json member_of(const zab::member& who, const admin_context& c, const other_nodes::view& others) {
  json member = {{"id", who.id}, {"address", who.address.text()}, {"role", who.observer ? "observer" : "voter"}};
  if (who.id == c.config.id) {
    member["state"] = "self";
    member["zxid"] = id_text(others.logged != 0 ? others.logged : c.numbers.stats.zxid.load());
    return member;
  }
  const bool linked = others.linked.test(who.id);
  member["state"] = linked ? "linked" : "unreached";
  const auto position =
      std::find_if(others.positions.begin(), others.positions.end(), [&](const auto& one) { return one.id == who.id; });
  if (!linked || position == others.positions.end()) return member;
  member["state"] = state_of(position->what);
  member["zxid"] = id_text(position->logged);
  // How many transactions a former epoch had is not known here.
  if (epoch_of(position->logged) == epoch_of(others.logged)) member["behind"] = others.logged - position->logged;
  return member;
}

void need_clients(const node_stats& stats) {
  if (!has_leader(stats) && !stats.read_only) throw no_answer("this node serves nobody");
}

}  // namespace

json overview_of(const admin_context& c) {
  const auto& stats = c.numbers.stats;
  json node = {{"id", c.config.id},
               {"ensemble", c.config.ensemble},
               {"version", gateway::version_text()},
               {"state", gateway::mode_of(stats)},
               {"leader", has_leader(stats) ? stats.leader.load() : 0},
               {"epoch", stats.epoch.load()},
               {"zxid", id_text(stats.zxid)},
               {"clients_at", stats.members.own_addresses().clients.text()},
               {"data_dir", c.config.data_dir.string()}};
  json members = json::array();
  const auto others = stats.others.get();
  for (const auto& who : stats.members.get().members) members.push_back(member_of(who, c, others));
  json numbers = json::object();
  const auto all = gateway::metrics_of(c.numbers);
  for (const auto& one : all.numbers) {
    if (one.what != gateway::metric::kind::text) numbers[one.name] = json::parse(one.value, nullptr, false);
  }
  for (const auto& one : all.summaries) {
    numbers[one.name] = {{"count", one.count}, {"sum", one.sum}, {"p50", one.p50}, {"p99", one.p99}, {"max", one.max}};
  }
  return {{"node", std::move(node)}, {"members", std::move(members)}, {"numbers", std::move(numbers)}};
}

json clients_of(const admin_context& c) {
  need_clients(c.numbers.stats);
  auto all = connections_of(c.ask("cons") + (c.ask_actor_port ? c.ask_actor_port("cons") : ""));
  for (auto& one : all) {
    if (one.contains("session_id")) one["session_id"] = id_text(one["session_id"].get<std::int64_t>());
  }
  return {{"connections", std::move(all)}};
}

json ephemerals_of(const admin_context& c, const std::string& session) {
  need_clients(c.numbers.stats);
  json owners = json::array();
  if (c.numbers.stats.ephemerals_count > most_ephemerals_listed) return {{"owners", owners}, {"too_many", true}};
  const std::size_t most_named = session.empty() ? 3 : 100;
  std::istringstream lines(c.ask("dump"));
  std::string line;
  while (std::getline(lines, line) && !line.starts_with("Sessions with Ephemerals")) continue;
  bool wanted = false;
  while (std::getline(lines, line) && !line.starts_with("Connections dump")) {
    if (!line.starts_with('\t')) {  // "0x...:"
      const auto owner = line.substr(0, line.find(':'));
      wanted = session.empty() || session == owner;
      if (wanted) owners.push_back({{"session", owner}, {"count", 0}, {"paths", json::array()}});
    } else if (wanted) {
      auto& owner = owners.back();
      owner["count"] = owner["count"].get<std::size_t>() + 1;
      if (owner["paths"].size() < most_named) owner["paths"].push_back(line.substr(1));
    }
  }
  return {{"owners", std::move(owners)}};
}

}  // namespace troupe::http
