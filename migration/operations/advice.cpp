#include "migration/operations/advice.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <sstream>

#include "base/hex.hpp"
#include "base/text.hpp"

namespace troupe::migration {

namespace {

constexpr std::int32_t default_request_bytes = 0xfffff;  ///< of jute.maxbuffer and of max-request-size
constexpr std::int64_t default_id_base = 1000;           ///< of mirror-id-base
constexpr std::size_t sha1_in_base64 = 28;

std::array<int, 3> parse_version(const std::string& version) {
  std::array<int, 3> number{};
  char dot = 0;
  std::istringstream(version) >> number[0] >> dot >> number[1] >> dot >> number[2];
  return number;
}

/// ZOOKEEPER-2590.
bool checks_acl_of_exists(const server_report& server) {
  const auto number = parse_version(server.version);
  return number >= std::array{3, 9, 2} || (number >= std::array{3, 8, 4} && number < std::array{3, 9, 0});
}

/// In earlier versions of ZooKeeper, an observer counts when a leader looks for its quorum.
bool can_be_mirrored(const std::string& version) {
  const auto number = parse_version(version);
  return (number >= std::array{3, 4, 13} && number < std::array{3, 5, 0}) || number >= std::array{3, 5, 4};
}

/// ZOOKEEPER-4915.
bool deletes_unused_containers(const server_report& server) {
  return parse_version(server.version) >= std::array{3, 10, 0};
}

void advise_on_version(const server_report& server, advice& to) {
  const auto number = parse_version(server.version);
  const auto has_version = server.address + " has the version " + server.version;
  if (number[0] == 0)
    to.obstacles.push_back(server.address + " reports the version '" + server.version +
                           "', which is not one of ZooKeeper's. Name ZooKeeper's client ports in --zookeeper");
  else if (!can_be_mirrored(server.version))
    to.obstacles.push_back(has_version + "; Troupe mirrors 3.4.13, 3.4.14, and 3.5.4 or later. " +
                           "Upgrade it, or use `troupe import`");
  else if (number >= std::array{3, 11, 0})
    to.warnings.push_back(has_version + ", but this release of Troupe was tested only up to ZooKeeper 3.10. " +
                          "Use a newer release of Troupe, or rehearse the migration on a copy of the ensemble");
}

void advise_on_servers(const std::vector<server_report>& servers, advice& to) {
  for (const auto& server : servers) {
    if (!server.problem.empty()) {
      to.obstacles.push_back(server.problem + ". Every server that is named must serve, and must allow `srvr` in " +
                             "4lw.commands.whitelist");
      continue;
    }
    if (server.is_troupe) {
      to.obstacles.push_back(server.address + " is a Troupe node. Name ZooKeeper's client ports in --zookeeper");
      continue;
    }
    to.facts.push_back(server.address + ": ZooKeeper " + server.version + ", " + server.mode + ", zxid " +
                       to_hex(server.zxid) + ", " + std::to_string(server.znodes) + " znodes, " +
                       std::to_string(server.connections) + " connections");
    if (server.mode == "standalone")
      to.obstacles.push_back(server.address + " is standalone, so it has no quorum port to mirror. Stop it and use " +
                             "`troupe import`");
    else if (server.mode == "read-only")
      to.obstacles.push_back(server.address + " has no quorum. Repair the ensemble first");
    advise_on_version(server, to);
  }
}

void advise_on_members(const member_list& members, advice& to) {
  if (members.servers.empty()) {
    to.settings.emplace_back(
        "ZooKeeper does not report its members. Set `mirror` to the host and first port of each voter's server line in "
        "zoo.cfg");
    return;
  }
  to.facts.push_back("members: " + std::to_string(members.voters()) + " voters, " +
                     std::to_string(members.servers.size() - members.voters()) + " observers");
  auto voters = members.servers;
  std::erase_if(voters, [](const auto& one) { return one.second.observer; });
  if (std::erase_if(voters, [](const auto& one) { return one.second.address.host.empty(); }) != 0)
    to.settings.emplace_back(
        "some server lines of /zookeeper/config could not be parsed: add those voters to `mirror` yourself");
  to.settings.push_back("set mirror = \"" +
                        joined(voters, ",", [](const auto& one) { return one.second.address.text(); }) + "\"");
  const auto is_wildcard = [](const auto& one) { return one.second.address.host == "0.0.0.0"; };
  if (std::ranges::any_of(voters, is_wildcard))
    to.settings.emplace_back("in `mirror`, replace 0.0.0.0 by the name of the server that answered");
  if (members.servers.contains(255))
    to.obstacles.emplace_back(
        "the server id 255 makes session ids that read as TTLs. Give that server another id, and restart its clients");
  const auto may_clash = [](const auto& one) {
    return one.first > default_id_base && one.first < default_id_base + 255;
  };
  if (std::ranges::any_of(members.servers, may_clash))
    to.settings.push_back("set mirror-id-base = " + std::to_string(members.servers.rbegin()->first) +
                          ", so that no node takes the id of a server");
}

const char* cut_over_text(reconfig_state state) {
  switch (state) {
    case reconfig_state::allowed:
      return "cut-over: by reconfig, which this identity may send";
    case reconfig_state::needs_identity:
      return "cut-over: by reconfig, with an identity that may write /zookeeper/config (--auth=super:PASSWORD); this "
             "one may not";
    case reconfig_state::disabled:
      return "cut-over: guided, with a stop of ZooKeeper. For a shorter pause set reconfigEnabled=true, with a rolling "
             "restart";
    case reconfig_state::unsupported:
      break;
  }
  return "cut-over: guided, with a stop of ZooKeeper, which has no reconfig";
}

void advise_on_schemes(const tree_survey& tree, advice& to) {
  static const std::map<std::string, std::string> known{
      {"world", ""},
      {"digest", ""},
      {"ip", ""},
      {"sasl", "give the nodes ZooKeeper's JAAS file as `sasl-users`, and its keytab for Kerberos"},
      {"x509", "give the nodes a client port with TLS that asks for certificates"}};
  to.facts.push_back("ACL schemes: " + joined(tree.schemes, ", ", [](const auto& one) { return one.first; }));
  for (const auto& [scheme, path] : tree.schemes) {
    auto use = "the ACL of " + path;
    use.append(" has the scheme ").append(scheme);
    const auto found = known.find(scheme);
    if (found == known.end())
      to.obstacles.push_back(use +
                             ", which Troupe does not have. Its clients would be refused: change these ACLs first");
    else if (!found->second.empty())
      to.settings.push_back(use + ": " + found->second);
  }
  if (std::ranges::any_of(tree.digest_lengths, [](std::size_t length) { return length != sha1_in_base64; }))
    to.settings.emplace_back(
        "a digest ACL has a hash that is not SHA-1: set `digest-algorithm` to ZooKeeper's digestAlg");
}

void advise_on_tree(const tree_survey& tree, advice& to) {
  to.facts.push_back("tree: " + std::to_string(tree.znodes) + " znodes (" + std::to_string(tree.ephemerals) +
                     " ephemeral), " + std::to_string(tree.data_bytes) + " bytes of data" +
                     (tree.largest_path.empty() ? ""
                                                : "; the largest is " + tree.largest_path + ", " +
                                                      std::to_string(tree.largest_bytes) + " bytes"));
  advise_on_schemes(tree, to);
  if (tree.largest_bytes > default_request_bytes)
    to.settings.push_back(tree.largest_path +
                          " is larger than the default allows: set `max-request-size` to ZooKeeper's " +
                          "jute.maxbuffer");
  if (tree.unreadable != 0)
    to.settings.push_back(std::to_string(tree.unreadable) +
                          " znodes and their subtrees could not be read, so their ACL " +
                          "schemes are unknown: check again with --auth=super:PASSWORD");
}

/// At its peak a node has the snapshot and two trees, and the check `room` wants a quarter to be free.
void advise_on_size(const tree_survey& tree, const std::optional<node_settings>& node, advice& to) {
  constexpr std::uint64_t mib = 1 << 20;
  constexpr std::uint64_t peak_bytes_per_znode = 800;
  const auto peak_bytes = 96 * mib + tree.znodes * peak_bytes_per_znode + 4 * (tree.data_bytes + tree.path_bytes);
  const auto needed_mib = peak_bytes * 4 / 3 / mib;
  to.facts.push_back("memory: about " + std::to_string(needed_mib) + " MiB for each node while it mirrors");
  if (!node) return;
  if (node->memory_bytes != 0 && node->memory_bytes / mib < needed_mib)
    to.obstacles.push_back("the node has " + std::to_string(node->memory_bytes / mib) + " MiB: raise `memory` to " +
                           std::to_string(needed_mib) + " MiB");
  if (static_cast<std::uint64_t>(tree.largest_bytes) > node->max_request_bytes)
    to.obstacles.push_back("the node would refuse to write " + tree.largest_path + ": raise `max-request-size`");
}

void advise_on_logins(const ensemble_survey& survey, const std::optional<node_settings>& node, advice& to) {
  const auto has_usual_port = [](const server_report& one) { return one.address.ends_with(":2181"); };
  if (!survey.demands_login && !std::ranges::all_of(survey.servers, has_usual_port))
    to.settings.push_back("set mirror-clients = \"" +
                          joined(survey.servers, ",", [](const server_report& one) { return one.address; }) + "\"");
  if (!survey.demands_login || (node && node->demands_login)) return;
  const std::string remedy =
      "set `enforce-auth-schemes = [\"sasl\"]`. If ZooKeeper demands only a client certificate, demand one on the "
      "nodes too, and set `mirror-check-logins = false`";
  if (node)
    to.obstacles.push_back(
        "ZooKeeper refuses a client without a login, but the node may admit clients that ZooKeeper refuses: " + remedy);
  else
    to.warnings.push_back("ZooKeeper refuses a client without a login, so the nodes serve no client until you " +
                          remedy);
}

void advise_on_settings(const ensemble_survey& survey, const std::optional<node_settings>& node, advice& to) {
  if (survey.has_local_sessions.value_or(true))
    to.settings.push_back(std::string(survey.has_local_sessions
                                          ? "ZooKeeper has local sessions"
                                          : "look for localSessionsEnabled in zoo.cfg, because `mntr` does not tell") +
                          ": a local session expires when its client moves to Troupe");
  if (!survey.limits) {
    to.settings.emplace_back(
        "ZooKeeper's settings are unknown: allow `conf` in 4lw.commands.whitelist, or compare them yourself");
    return;
  }
  const auto compare = [&](const std::string& key, std::int64_t client_limits::*field, const char* unit) {
    const auto theirs = (*survey.limits).*field;
    if (node && node->limits.*field == theirs) return;
    auto line = "set " + key + " = " + std::to_string(theirs) + unit + ", as in ZooKeeper";
    if (node) line += "; the node has " + std::to_string(node->limits.*field) + unit;
    to.settings.push_back(std::move(line));
  };
  compare("min-session-timeout", &client_limits::min_session_timeout_ms, "ms");
  compare("max-session-timeout", &client_limits::max_session_timeout_ms, "ms");
  compare("max-client-connections", &client_limits::connections_per_address, "");
}

}  // namespace

advice advise(const ensemble_survey& survey, const std::optional<node_settings>& node) {
  advice out;
  advise_on_servers(survey.servers, out);
  if (!survey.problem.empty()) out.obstacles.push_back(survey.problem);
  if (!survey.reconfig || std::ranges::any_of(survey.servers, &server_report::is_troupe)) return out;
  const auto is_in_ensemble = [](const server_report& one) { return !one.mode.empty() && one.mode != "standalone"; };
  if (!survey.members.servers.empty() || std::ranges::any_of(survey.servers, is_in_ensemble)) {
    advise_on_members(survey.members, out);
    out.facts.emplace_back(cut_over_text(*survey.reconfig));
  }
  advise_on_settings(survey, node, out);
  advise_on_logins(survey, node, out);
  if (std::ranges::any_of(survey.servers, deletes_unused_containers) && !(node && node->deletes_unused_containers))
    out.settings.emplace_back(
        "set unused-container-timeout = 300s: by default this ZooKeeper deletes a container that never had a child "
        "after that time, but a node keeps it");
  if (!survey.tree) return out;
  advise_on_tree(*survey.tree, out);
  if (survey.tree->restricted != 0 && !std::ranges::all_of(survey.servers, checks_acl_of_exists))
    out.warnings.push_back(
        "not every client may read " + survey.tree->restricted_path +
        " (znodes of this kind: " + std::to_string(survey.tree->restricted) +
        "). This ZooKeeper answers `exists` without that permission, but Troupe answers NOAUTH, as ZooKeeper 3.8.4 and "
        "3.9.2 do. Curator's creatingParentsIfNeeded then fails below such a znode: give its clients READ on it");
  advise_on_size(*survey.tree, node, out);
  return out;
}

}  // namespace troupe::migration
