#include "tools/migration/status_text.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "base/hex.hpp"

namespace troupe::migration {

namespace {

using status_row = std::array<std::string, 8>;

const char* digest_text(mirror::digest_check check) {
  if (check == mirror::digest_check::none) return "-";
  return check == mirror::digest_check::agrees ? "agrees" : "DIFFERS";
}

status_row row_of(const node_answer& node) {
  if (!node.status) return {"-", node.address, "no answer", "", "", "", "", ""};
  const auto& now = *node.status;
  status_row row{std::to_string(now.node), node.address, std::string(mirror::name_of(now.phase)), "", "", "", "", ""};
  if (node.has_left_zookeeper()) return row;
  if (now.holding) row[2] += ", holding";
  row[3] = to_hex(now.last_zxid);
  row[4] = now.lag_ms < 0 ? "-" : std::to_string(now.lag_ms) + " ms";
  row[5] = digest_text(now.digest);
  row[6] = std::to_string(now.znodes);
  row[7] = std::to_string(now.sessions_here.size());
  return row;
}

std::string aligned(const std::vector<status_row>& rows) {
  std::array<std::size_t, std::tuple_size_v<status_row>> widths{};
  for (const auto& row : rows)
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  std::string text;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) text.append(row[i]).append(widths[i] + 2 - row[i].size(), ' ');
    text.erase(text.find_last_not_of(' ') + 1);
    text += '\n';
  }
  return text;
}

std::string describe_sessions(const ensemble_view& view) {
  const auto in_sync = std::ranges::find_if(view.nodes, &node_answer::is_in_sync);
  if (in_sync == view.nodes.end() || !in_sync->status) return {};
  std::set<session_id> moved;
  for (const auto& node : view.nodes)
    if (node.status) moved.insert(node.status->sessions_here.begin(), node.status->sessions_here.end());
  const auto all = std::max<std::size_t>(in_sync->status->sessions, moved.size());
  return "ZooKeeper's leader: " + in_sync->status->leader + "\nsessions: " + std::to_string(moved.size()) +
         " at Troupe, " + std::to_string(all - moved.size()) + " at ZooKeeper\n";
}

}  // namespace

std::string describe_nodes(const ensemble_view& view) {
  std::vector<status_row> rows{{"node", "address", "phase", "zxid", "lag", "digest", "znodes", "sessions"}};
  rows.reserve(view.nodes.size() + 1);
  for (const auto& node : view.nodes) rows.push_back(row_of(node));
  auto text = aligned(rows);
  for (const auto& node : view.nodes)
    if (node.status && !node.status->problem.empty()) text += node.name() + ": " + node.status->problem + "\n";
  return text + describe_sessions(view);
}

std::string describe_zookeeper(zookeeper_ports& ports) {
  std::string text;
  for (const auto& server : survey_servers(ports)) try {
      const auto& address = server.address;
      if (!server.problem.empty()) {
        text += "ZooKeeper " + server.problem + "\n";
        continue;
      }
      text += "ZooKeeper " + address + ": " + server.mode + ", zxid " + to_hex(server.zxid) + ", " +
              std::to_string(server.znodes) + " znodes, clients: " + std::to_string(server.connections) + "\n";
      if (server.connections == 0) continue;
      const auto clients = ask_for_clients(ports, address);
      if (!clients) {
        text += "  add cons to 4lw.commands.whitelist to see who they are\n";
        continue;
      }
      for (const auto& client : *clients) text += "  " + client.address + ", session " + client.session + "\n";
    } catch (const unreachable& e) {
      text += std::string("  its clients could not be listed: ") + e.what() + "\n";
    }
  return text;
}

std::string describe_comparison(const std::string& address, const tree_comparison& found) {
  auto text = address + ": " + std::to_string(found.equal) + " znodes are equal, " +
              std::to_string(found.differences.size()) + " differ\n";
  for (const auto& one : found.differences) text += "  " + one.path + ": " + one.what + "\n";
  for (const auto& path : found.unreadable) text += "  " + path + ": cannot be read; give a superuser of both sides\n";
  for (const auto& path : found.masked)
    text += "  " + path + ": its ACL shows a password hash as x; give a superuser of both sides, or repair the ACL\n";
  for (const auto& path : found.busy) text += "  " + path + ": changes too often to be compared in full\n";
  return text;
}

}  // namespace troupe::migration
