#include "server/http/console_node.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "actors/admin/admin_commands.hpp"
#include "actors/admin/metrics.hpp"
#include "base/hex.hpp"
#include "cluster/status/ensemble_status.hpp"
#include "server/http/node_query.hpp"
#include "server/http/own_client.hpp"

namespace troupe::http {

namespace {

using json = nlohmann::ordered_json;

constexpr std::uint64_t most_ephemerals_listed = 100'000;  ///< requests wait while the node lists them

const char* state_of(zab::learner_position::doing what) {
  using doing = zab::learner_position::doing;
  if (what == doing::in_step) return "in step";
  if (what == doing::lagging) return "lagging";
  return what == doing::copying ? "copying" : "catching up";
}

/// Each node knows whom it reaches; only a leader knows how far they are.
json member_of(const zab::member& who, const console_context& c, const other_nodes::view& others) {
  json member = {{"id", who.id}, {"address", who.address.text()}, {"role", who.observer ? "observer" : "voter"}};
  if (who.id == c.config.id) {
    member["state"] = "self";
    member["zxid"] = to_hex(others.logged != 0 ? others.logged : c.node.stats.zxid.load());
    return member;
  }
  const bool linked = others.linked.test(who.id);
  member["state"] = linked ? "linked" : "unreached";
  const auto position =
      std::find_if(others.positions.begin(), others.positions.end(), [&](const auto& one) { return one.id == who.id; });
  if (!linked || position == others.positions.end()) return member;
  member["state"] = state_of(position->what);
  member["zxid"] = to_hex(position->logged);
  // How many transactions a former epoch had is not known here.
  if (epoch_of(position->logged) == epoch_of(others.logged)) member["behind"] = others.logged - position->logged;
  return member;
}

void require_serving(const admin::node_view& node) {
  if (!node.serves_clients()) throw no_answer("this node is not serving clients");
}

/// Whether a caller without a certificate is refused, whatever password it gives.
bool needs_certificate(const console_context& c) {
  const auto& schemes = c.config.enforced_schemes;
  if (schemes.empty()) return c.node.config.hides_paths;
  return c.config.demands_certificates() || schemes == std::vector<std::string>{"x509"};
}

json metrics_json(const admin::node_view& node) {
  json metrics = json::object();
  for (const auto& [row, value] : admin::sample_metrics(node)) {
    if (row->type == admin::metric::kind::text || row->is_only_for_prometheus()) continue;
    if (const auto* times = std::get_if<admin::summary>(&value)) {
      metrics[row->name] = {
          {"count", times->count}, {"sum", times->sum}, {"p50", times->p50}, {"p99", times->p99}, {"max", times->max}};
    } else {
      metrics[row->name] = admin::scalar_json(std::get<admin::scalar>(value));
    }
  }
  return metrics;
}

}  // namespace

json overview_of(const console_context& c) {
  const auto& stats = c.node.stats;
  const auto ensemble = stats.status.get();
  const auto* own = ensemble ? ensemble->view.report_of(c.config.id) : nullptr;
  json node = {{"id", c.config.id},
               {"ensemble", c.config.ensemble},
               {"version", admin::version_text()},
               {"state", c.node.mode()},
               {"leader", c.node.has_leader() ? stats.leader.load() : 0},
               {"epoch", stats.epoch.load()},
               {"zxid", to_hex(stats.zxid)},
               {"clients_at", stats.members.own_addresses().clients.text()},
               {"needs_certificate", needs_certificate(c)},
               {"data_dir", c.config.data_dir.string()}};
  if (own != nullptr && !own->deployed.config_file.empty())
    node["config_option"] = (own->deployed.is_zoo_cfg ? "--zoo-cfg=" : "--config-file=") + own->deployed.config_file;
  json members = json::array();
  const auto others = stats.others.get();
  for (const auto& who : stats.members.get().members) members.push_back(member_of(who, c, others));
  return {{"node", std::move(node)}, {"members", std::move(members)}, {"numbers", metrics_json(c.node)}};
}

json clients_of(const console_context& c) {
  require_serving(c.node);
  json connections = json::array();
  for (const auto& gateway : {c.gateway, c.actor_gateway}) {
    if (!gateway) continue;
    for (const auto& conn : query_node(gateway, admin::query::connections).connections) {
      auto& entry = connections.emplace_back(admin::connection_json(conn));
      if (conn.session != 0) entry["session_id"] = to_hex(conn.session);
      entry["throttled"] = conn.throttled;
      // A connection within the node has no port.
      if (conn.port == 0) entry["through"] = gateway.actor() == c.gateway.actor() ? "http" : "actor";
    }
  }
  return {{"connections", std::move(connections)}};
}

json ephemerals_of(const console_context& c, const std::string& session) {
  json owners = json::array();
  if (c.node.config.hides_paths) return {{"owners", owners}, {"hidden", true}};
  require_serving(c.node);
  if (c.node.stats.ephemerals_count > most_ephemerals_listed) return {{"owners", owners}, {"too_many", true}};
  const std::size_t max_paths = session.empty() ? 3 : 100;
  auto ephemerals = query_node(c.commit, admin::query::dump).ephemerals;
  for (auto& [owner, paths] : ephemerals) {
    if (!session.empty() && session != to_hex(owner)) continue;
    const auto count = paths.size();
    paths.resize(std::min(count, max_paths));
    owners.push_back({{"session", to_hex(owner)}, {"count", count}, {"paths", paths}});
  }
  return {{"owners", std::move(owners)}};
}

}  // namespace troupe::http
