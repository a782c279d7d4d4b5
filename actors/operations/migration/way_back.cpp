#include "actors/operations/migration/way_back.hpp"

#include <sstream>

#include "base/hex.hpp"

namespace troupe::migration {

namespace {

using back_order = commit::way_back_order::kind;

constexpr auto hold_may_remain =
    "Writes may still be held. Run `troupe migrate back` again to go on, or with --cancel. Without a quorum, stop the "
    "nodes and use `troupe export`.";

/// The node may lag, and then knows neither the hold nor its end.
void require_same_hold(const commit::way_back_answer& now, const tree::hold& held) {
  if (now.zxid >= held.began && (!now.hold || now.hold->began != held.began))
    throw refused("the hold was cancelled, so its export is outdated: delete it, and never start ZooKeeper on it");
}

bool runs_on_export(const server_report& server, const tree::hold& held) {
  const auto epoch = epoch_of(server.zxid);
  return epoch >= held.export_epoch && epoch < held.export_epoch + tree::epochs_per_export;
}

std::string why_not_served(const std::vector<server_report>& servers, const tree::hold& held) {
  for (const auto& server : servers) {
    if (server.mode.empty() || server.mode == "read-only") continue;
    if (server.mode == "standalone" && runs_on_export(server, held))
      return server.address + " runs standalone: stop it, and list all servers in its zoo.cfg";
    return server.address + " serves other data than the export (zxid " + to_hex(server.zxid) +
           "): stop all servers, move their version-2 folders out of dataDir and dataLogDir, and copy the export to "
           "each";
  }
  return "no ZooKeeper server at " + held.servers + " has a leader yet";
}

}  // namespace

std::vector<endpoint> parse_client_ports(const std::string& servers) {
  std::vector<endpoint> ports;
  std::istringstream list(servers);
  for (std::string entry; std::getline(list, entry, ',');) {
    const auto port = parse_endpoint(entry);
    if (!port) return {};
    ports.push_back(*port);
  }
  return ports;
}

bool serves_export(const server_report& server, const tree::hold& held) {
  // Several standalone servers would each have a tree of their own.
  const bool is_only_server = server.mode == "standalone" && held.servers.find(',') == std::string::npos;
  const bool has_quorum = server.mode == "leader" || server.mode == "follower" || server.mode == "observer";
  return (has_quorum || is_only_server) && !server.is_troupe && runs_on_export(server, held);
}

commit::way_back_answer way_back::ask(const commit::way_back_order& order, waiting& wait,
                                      const std::string& consequence) {
  const auto addresses = env_.node_addresses();
  if (addresses.empty()) throw refused("name the nodes with --server or --config-file");
  for (;;) {
    std::string problems;
    for (std::size_t tried = 0; tried < addresses.size(); ++tried) {
      const auto& address = addresses[node_];
      try {
        auto answer = env_.ask_node(address, order);
        if (!answer.refusal.empty()) throw refused(address + ": " + answer.refusal);
        if (answer.has_leader) return answer;
        problems += " (" + address + ": has no leader)";
      } catch (const unreachable& e) {
        problems += std::string(" (") + e.what() + ")";
      }
      node_ = (node_ + 1) % addresses.size();
    }
    wait.because("no node of release 0.6 or later answers and has a leader" + problems, consequence);
  }
}

commit::way_back_answer way_back::survey() {
  waiting wait(options_);
  return ask({}, wait, "This run has changed nothing. Without a quorum, stop the nodes and use `troupe export`.");
}

void way_back::check(const commit::way_back_answer& surveyed, const std::string& servers) {
  if (surveyed.level < tree::hold_level)
    throw refused("the ensemble is at feature level " + std::to_string(surveyed.level) + ", and the hold needs " +
                  std::to_string(tree::hold_level) +
                  ": start all members with this release and without `max-feature-level`, or use `troupe export`");
  if (const auto listener = env_.find_listener(servers))
    throw refused("a server listens at " + listener->text() +
                  ". If it is ZooKeeper, stop it first. If ZooKeeper is to take the nodes' own ports, stop the nodes "
                  "and use `troupe export`");
}

tree::hold way_back::hold(const std::string& servers) {
  for (waiting wait(options_);; wait.because("the hold is not committed yet", hold_may_remain)) {
    const auto now = ask({.what = back_order::hold, .run = run_, .servers = servers}, wait, hold_may_remain);
    if (now.hold && (now.hold->run == run_ || now.hold->has_returned)) return *now.hold;
  }
}

std::vector<std::string> way_back::read_pages(const tree::hold& held) {
  std::vector<std::string> pages;
  for (waiting restarts(options_);;) {
    waiting wait(options_);
    auto now = ask({.what = back_order::page, .run = run_, .page = pages.size()}, wait, hold_may_remain);
    require_same_hold(now, held);
    if (now.hold && now.hold->changed > held.changed && now.hold->run != run_)
      throw refused("another run of `troupe migrate back` has taken over the hold: go on with that one");
    if (now.page.empty()) {
      pages.clear();
      restarts.because("the node has lost its place in the export", hold_may_remain);
      continue;
    }
    pages.push_back(std::move(now.page));
    if (now.is_last_page) return pages;
  }
}

void way_back::await_return(const tree::hold& held) {
  auto patient = options_;
  patient.timeout = std::chrono::hours(24 * 365);
  bool is_served = false;
  for (waiting wait(patient);;) {
    const auto servers = is_served ? std::vector<server_report>{} : env_.ask_zookeeper(held.servers);
    for (const auto& server : servers) is_served = is_served || serves_export(server, held);
    waiting for_node(options_);
    const auto now = ask({.what = is_served ? back_order::release : back_order::status, .zxid = held.began}, for_node,
                         is_served ? "ZooKeeper serves the export. Stop all nodes, so that no client stays with them."
                                   : hold_may_remain);
    require_same_hold(now, held);
    if (now.hold && now.hold->has_returned) return;
    wait.because(is_served ? "the release is not committed yet" : why_not_served(servers, held), hold_may_remain);
  }
}

void way_back::check_cancel(const tree::hold& held) {
  if (held.has_returned)
    throw refused(
        "it is too late to cancel: ZooKeeper has served the export, and may have later writes. To use Troupe "
        "again, migrate from ZooKeeper");
  if (const auto listener = env_.find_listener(held.servers))
    throw refused("cannot cancel, because a server listens at " + listener->text() +
                  ". Stop all ZooKeeper servers first, unless they have served the export");
}

void way_back::cancel(const tree::hold& held) {
  const std::string unknown =
      "The cancel may still take effect, so do not start ZooKeeper before you have run `troupe migrate back` again.";
  for (waiting wait(options_);; wait.because("the cancel is not committed yet", unknown)) {
    check_cancel(held);
    const auto now = ask({.what = back_order::cancel, .zxid = held.changed}, wait, unknown);
    if (now.zxid <= held.changed || (now.hold && now.hold->changed == held.changed)) continue;
    if (!now.hold) return;
    check_cancel(*now.hold);
    throw refused("another run of `troupe migrate back` has taken over the hold: stop that run, and cancel again");
  }
}

}  // namespace troupe::migration
