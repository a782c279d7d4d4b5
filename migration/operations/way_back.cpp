#include "migration/operations/way_back.hpp"

#include <algorithm>
#include <format>
#include <set>

#include "base/hex.hpp"
#include "base/text.hpp"

namespace troupe::migration {

namespace {

using back_order = commit::way_back_order::kind;

constexpr auto hold_may_remain =
    "Writes may still be held. Run `troupe migrate back` again to go on, or with --cancel. Without a quorum, stop the "
    "nodes and use `troupe export`.";

/// A member without a client address is taken to have the same client port as this node.
constexpr auto ports_may_differ =
    "If the nodes have different client ports, name all nodes in --server, this one first.";

/// The node may lag, and then knows neither the hold nor its end.
void require_same_hold(const commit::way_back_answer& now, const tree::hold& held) {
  if (now.zxid >= held.began && (!now.hold || now.hold->began != held.began))
    throw refused("the hold was cancelled, so its export is outdated: never start ZooKeeper on it");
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
           "each. But if it did start on this hold's export, keep it running, and stop all nodes at once";
  }
  std::string problems;
  for (const auto& server : servers)
    if (!server.problem.empty()) problems += " (" + server.problem + ")";
  return "no ZooKeeper server reports a leader yet" + problems +
         ". If one has a leader, run this command again at once, with the right --zookeeper and --zookeeper-tls-ca";
}

}  // namespace

bool could_both_serve(const zab::membership& zookeeper, const zab::membership& nodes) {
  constexpr std::size_t max_searched_voters = 16;
  std::vector<node_id> voters;
  for (const auto& server : zookeeper.members)
    if (zookeeper.votes(server.id)) voters.push_back(server.id);
  if (voters.size() > max_searched_voters) return zookeeper.voters_digest() != nodes.voters_digest();
  for (std::size_t chosen = 0; chosen < std::size_t{1} << voters.size(); ++chosen) {
    std::vector<node_id> swapped;
    for (std::size_t i = 0; i < voters.size(); ++i)
      if ((chosen >> i & 1U) != 0) swapped.push_back(voters[i]);
    std::vector<node_id> remaining;
    for (const auto& node : nodes.members)
      if (std::ranges::count(swapped, node.id) == 0) remaining.push_back(node.id);
    if (zookeeper.quorum(swapped) && nodes.quorum(remaining)) return true;
  }
  return false;
}

std::uint64_t export_bytes(const commit::way_back_answer& now) {
  constexpr std::uint64_t znode_bytes = 76;  // The stored Stat, the key of the ACL, and two lengths.
  constexpr std::uint64_t session_bytes = 12;
  constexpr std::uint64_t other_bytes = 1 << 20;  // The ACLs, the small files, and the writes until the hold.
  return now.data_bytes + now.znodes * znode_bytes + now.sessions * session_bytes + other_bytes;
}

std::vector<endpoint> parse_client_ports(const std::string& servers) {
  std::vector<endpoint> ports;
  for (const auto& entry : split(servers, ',')) {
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

void require_no_later_writes(const export_site& site, const commit::way_back_answer& now) {
  if (site.newest_log() <= now.zxid) return;
  throw refused("ZooKeeper has logged transactions in " + site.name() + " that the nodes lack (from " +
                to_hex(site.newest_log()) + "; the nodes are at " + to_hex(now.zxid) +
                "). If it has served the export, stay with ZooKeeper, and stop all nodes. To discard those "
                "transactions instead, move all files out of the version-2 folders on every machine");
}

bool withdraw_outdated(export_site& site, const commit::way_back_answer& now) {
  const auto mark = site.mark();
  if (!mark || now.zxid < mark->hold || (now.hold && now.hold->began == mark->hold)) return false;
  // The second case is a folder from which the nodes were imported again.
  if (site.newest_log() >= mark->zxid || now.zxid >= mark->zxid) return false;
  site.withdraw(*mark);
  return true;
}

std::string way_back::find_successor(const std::string& address) {
  const auto server = env_.ask_successor(address);
  if (server.mode.empty() || server.is_troupe) return {};
  return "ZooKeeper serves at " + address + ", with the zxid " + to_hex(server.zxid);
}

commit::way_back_answer way_back::ask(const commit::way_back_order& order, waiting& wait,
                                      const std::string& consequence) {
  const auto addresses = env_.node_addresses();
  if (addresses.empty()) throw refused("name the nodes with --server or --config-file");
  for (;;) {
    std::string problems;
    std::string successor;
    for (std::size_t tried = 0; tried < addresses.size(); ++tried) {
      const auto& address = addresses[node_];
      try {
        // ZooKeeper would take an order for a malformed handshake, and log a part of its credentials.
        if (const auto found = tried != 0 || !has_surveyed_ ? find_successor(address) : ""; !found.empty()) {
          successor = found;
          throw unreachable(found);
        }
        auto answer = env_.ask_node(address, order);
        if (!answer.refusal.empty()) throw refused(address + ": " + answer.refusal);
        if (answer.has_leader) return answer;
        problems += " (" + address + ": has no leader)";
      } catch (const unreachable& e) {
        problems += std::string(" (") + e.what() + ")";
      }
      node_ = (node_ + 1) % addresses.size();
    }
    if (!has_surveyed_ && !successor.empty())
      throw refused("it is too late to export or cancel: " + successor +
                    ". If that is at least the export's zxid, replace this node too: ZooKeeper copies the data from "
                    "its leader. Otherwise it serves old data: stop it at once");
    wait.because("no Troupe node answers and has a leader" + problems, consequence);
  }
}

commit::way_back_answer way_back::survey() {
  waiting wait(options_);
  auto now =
      ask({}, wait,
          "This run has changed nothing. If ZooKeeper has replaced at least half of the voters, each with the export, "
          "replace this node too. Otherwise restore the quorum, or stop the nodes and use `troupe export`.");
  has_surveyed_ = true;
  return now;
}

void way_back::report_silent_nodes() {
  for (const auto& address : env_.node_addresses()) {
    try {
      if (find_successor(address).empty()) env_.ask_node(address, {});
    } catch (const unreachable& e) {
      options_.report(std::string("A node does not answer (") + e.what() + "). Its machine needs the export too. " +
                      ports_may_differ);
    }
  }
}

bool way_back::names_the_nodes(const std::string& servers) {
  const auto nodes = env_.node_addresses();
  const auto listed = parse_client_ports(servers);
  const auto own = std::ranges::count_if(listed, [&](const endpoint& port) {
    return std::ranges::find(nodes, port.text()) != nodes.end() || env_.ask_successor(port.text()).is_troupe;
  });
  return own != 0 && own == std::ssize(listed) && listed.size() >= nodes.size();
}

bool way_back::is_assumed_stopped(const std::string& address) const {
  return std::ranges::find(stopped_, address) != stopped_.end();
}

way_back::probed_servers way_back::probe_servers(const std::string& servers) {
  probed_servers found;
  for (const auto& port : parse_client_ports(servers)) {
    const auto state = env_.probe_port(port);
    if (state.is == port_state::kind::listens && !found.listener) found.listener = port;
    if (state.is != port_state::kind::unknown || is_assumed_stopped(port.text())) continue;
    found.problems += " (" + port.text() + ": " + state.error + ")";
    append_item(found.unknown, ",", port.text());
  }
  return found;
}

void way_back::check(const commit::way_back_answer& surveyed, const std::string& servers) {
  const auto& held = surveyed.hold;
  if (held && held->servers == servers) return;
  // Two ZooKeeper ensembles could start on the same export.
  if (held && (held->is_in_place() || servers == tree::servers_in_place))
    throw refused("the present hold is for ZooKeeper at " +
                  (held->is_in_place() ? "the nodes' own addresses" : held->servers) +
                  ": go on with that, or run this command with --cancel first");
  if (servers == tree::servers_in_place) return report_silent_nodes();
  const auto found = probe_servers(servers);
  if (found.listener && !held)
    throw refused(
        "a server listens at " + found.listener->text() +
        ". If it is ZooKeeper, stop it first. If ZooKeeper is to take the nodes' own addresses, give --in-place");
  // The name of a container or pod resolves only once it runs, and a hold lets nobody write.
  if (!found.unknown.empty())
    options_.report("Warning: cannot tell whether ZooKeeper runs" + found.problems +
                    ". If an address is wrong, run this command with the right --zookeeper before you start ZooKeeper, "
                    "or two clients may hold one lock.");
}

tree::hold way_back::hold(const std::string& servers) {
  // Runs on several machines take the hold from each other, so each looks for its own turn soon after its order.
  const std::chrono::milliseconds commit_time(static_cast<int>(5 + run_ % 20));
  for (waiting wait(options_);; wait.because("the hold is not committed yet", hold_may_remain)) {
    for (const auto what : {back_order::hold, back_order::status, back_order::status}) {
      const auto now = ask({.what = what, .run = run_, .servers = servers}, wait, hold_may_remain);
      if (now.hold && (now.hold->run == run_ || now.hold->has_returned)) return *now.hold;
      options_.clock.pause(commit_time);
    }
  }
}

std::uint64_t way_back::count_reconnected(const tree::hold& held) {
  const auto addresses = env_.node_addresses();
  std::uint64_t count = 0;
  for (const auto& address : std::set<std::string>(addresses.begin(), addresses.end())) {
    try {
      if (!find_successor(address).empty()) continue;
      const auto now = env_.ask_node(address, {});
      if (now.has_leader && now.hold && now.hold->began == held.began) count += now.reconnected;
    } catch (const unreachable&) {
      continue;  // Its clients count as missing.
    }
  }
  return count;
}

void way_back::await_reconnects(const tree::hold& held) {
  waiting wait(options_);
  auto now = ask({}, wait, hold_may_remain);
  for (; now.zxid < held.began; now = ask({}, wait, hold_may_remain))
    wait.because("the node has not applied the hold yet", hold_may_remain);
  require_same_hold(now, held);
  if (now.reconnect_ms <= 0) return;
  const std::chrono::milliseconds limit(now.reconnect_ms);
  const auto deadline = options_.clock.now() + limit;
  options_.report(
      std::format("Waiting up to {} s for the clients to reconnect, which gives them ZooKeeper's passwords.",
                  std::chrono::ceil<std::chrono::seconds>(limit).count()));
  for (auto count = count_reconnected(held); count < now.secret_sessions; count = count_reconnected(held)) {
    if (options_.clock.now() >= deadline)
      return options_.report(
          std::format("Warning: after their session timeout, {} of {} sessions are not connected to a node that this "
                      "command reaches. "
                      "ZooKeeper will not accept a session whose client has not reconnected during the hold.",
                      now.secret_sessions - count, now.secret_sessions));
    options_.clock.pause(std::chrono::milliseconds(250));
  }
}

std::vector<std::string> way_back::read_pages(const tree::hold& held) {
  std::vector<std::string> pages;
  for (waiting restarts(options_);;) {
    waiting wait(options_);
    auto now =
        ask({.what = back_order::page, .run = run_, .zxid = held.began, .page = pages.size()}, wait, hold_may_remain);
    require_same_hold(now, held);
    if (!held.is_in_place() && now.hold && now.hold->changed > held.changed && now.hold->run != run_)
      throw refused("another run of `troupe migrate back` has taken over the hold: go on with that one");
    if (now.page.empty() || now.zxid < held.began) {
      pages.clear();
      restarts.because(
          "the node has lost its place in the export, or sends it to another run; run one command at a time",
          hold_may_remain);
      continue;
    }
    pages.push_back(std::move(now.page));
    if (now.is_last_page) return pages;
  }
}

void way_back::export_to(export_site& site, const tree::hold& held) {
  const zookeeper::export_mark mark{held.began, held.export_zxid()};
  if (site.mark() != mark) {
    const auto pages = read_pages(held);
    const commit::way_back_answer exported{.zxid = held.changed, .hold = held};
    require_no_later_writes(site, exported);
    withdraw_outdated(site, exported);
    site.place(mark, pages);
  }
  // Somebody may have cancelled while the files were written.
  waiting wait(options_);
  const auto now = ask({}, wait, hold_may_remain);
  withdraw_outdated(site, now);
  require_same_hold(now, held);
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

bool way_back::answers_as_node(const std::string& address, std::string& problem) try {
  env_.ask_node(address, {});
  return true;
} catch (const unreachable& e) {
  problem += std::string(" (") + e.what() + ")";
  return false;
}

/// A machine that is being swapped has a closed port, so only a node's answer shows that the swap has not begun there.
void way_back::require_all_nodes() {
  std::string problems;
  std::string missing;
  const auto addresses = env_.node_addresses();
  for (const auto& address : addresses) {
    if (std::ranges::count(addresses, address) > 1)
      throw refused("cannot cancel, because several nodes seem to have the address " + address + ". " +
                    ports_may_differ);
    if (const auto successor = find_successor(address); !successor.empty())
      throw refused("it is too late to cancel: " + successor + ". Replace the remaining nodes too");
    if (!is_assumed_stopped(address) && !answers_as_node(address, problems)) append_item(missing, ",", address);
  }
  if (missing.empty()) return;
  throw refused("cannot cancel, because ZooKeeper may have replaced a node" + problems +
                ". Stop ZooKeeper there, and start the node. " + ports_may_differ +
                " If that machine is down and will not start ZooKeeper, add --assume-stopped=" + missing);
}

void way_back::check_cancel(const tree::hold& held) {
  if (held.has_returned)
    throw refused(
        "it is too late to cancel: ZooKeeper has served the export, and may have later writes. To use Troupe again, "
        "migrate from ZooKeeper");
  if (held.is_in_place()) return require_all_nodes();
  const auto found = probe_servers(held.servers);
  if (found.listener)
    throw refused("cannot cancel, because a server listens at " + found.listener->text() +
                  ". Stop all ZooKeeper servers first, unless they have served the export");
  if (!found.unknown.empty())
    throw refused("cannot tell whether ZooKeeper runs" + found.problems +
                  ". If an address is wrong, run `troupe migrate back` with the right --zookeeper. If you know that no "
                  "server runs there, add --assume-stopped=" +
                  found.unknown);
}

commit::way_back_answer way_back::cancel(const tree::hold& held) {
  const std::string unknown =
      "The cancel may still take effect, so do not start ZooKeeper before you have run `troupe migrate back` again.";
  for (waiting wait(options_);; wait.because("the cancel is not committed yet", unknown)) {
    check_cancel(held);
    auto now = ask({.what = back_order::cancel, .zxid = held.changed}, wait, unknown);
    if (now.zxid <= held.changed || (now.hold && now.hold->changed == held.changed)) continue;
    if (!now.hold) return now;
    check_cancel(*now.hold);
    throw refused("another run of `troupe migrate back` has taken over the hold: stop that run, and cancel again");
  }
}

}  // namespace troupe::migration
