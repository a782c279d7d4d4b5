/// The finding about clients that have seen more than the ensemble has.

#include <algorithm>

#include "base/hex.hpp"
#include "cluster/status/commands.hpp"
#include "cluster/status/rules.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

zxid_t newest_zxid(const ensemble_view& view) {
  zxid_t newest = 0;
  for (const auto& entry : view.nodes)
    if (entry.report) newest = std::max({newest, entry.report->zxid, entry.report->last_logged});
  return newest;
}

finding client_is_ahead(const ensemble_view& view, const node_report& report, zxid_t newest) {
  const auto& [count, client] = report.ahead;
  finding found{"client-ahead", severity::warning, report.id,
                "the client at " + client.address + " has seen zxid " + to_hex(client.seen_zxid) +
                    ", but the data of the nodes ends at " + to_hex(newest) +
                    ": the nodes have lost data, or the client comes from another ensemble; " + node_text(report.id) +
                    " has recently had " + std::to_string(count) +
                    (count == 1 ? " such connection" : " such connections")};
  const node_commands node(view, report.id);
  found.remedies.push_back(
      {"Check that each node has its own volume, and not an empty one or an older copy. If the data is lost, restore "
       "a backup before clients write more.",
       node.on_node("df " + node.data_dir()),
       {action::decide}});
  found.remedies.push_back(
      {"If the nodes have the data that you want, check the connect string of the client, and restart the client."});
  return found;
}

}  // namespace

/// If any node has the client's zxid, no data is lost: the refusing node only lagged, or had lost the leadership without knowing it.
void diagnose_clients(const ensemble_view& view, std::vector<finding>& out) {
  const auto newest = newest_zxid(view);
  for (const auto& entry : view.nodes)
    if (entry.report && entry.report->ahead.count != 0 && entry.report->ahead.last.seen_zxid > newest)
      out.push_back(client_is_ahead(view, *entry.report, newest));
}

}  // namespace troupe::status
