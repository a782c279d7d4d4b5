#include "tools/shell/advice.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "schema/zookeeper_records.hpp"
#include "tools/shell/formats.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

/// "a, b, c and 997 more"
std::string some_of(const std::vector<std::string>& names) {
  constexpr std::size_t most = 10;
  std::string text;
  for (std::size_t i = 0; i < std::min(most, names.size()); ++i) text += (i == 0 ? "" : ", ") + names[i];
  return names.size() <= most ? text : text + " and " + std::to_string(names.size() - most) + " more";
}

/// The lowest znode above `path` that is there, with its children.
std::string what_is_there(const std::string& path, znodes& nodes) {
  constexpr std::int32_t most_listed = 1'000;  // a slip of the finger must not make a server list a million names
  std::string missing = path;
  for (;;) {
    const auto parent = parent_of(missing);
    try {
      const std::string first = missing == path ? "" : missing + " is missing. ";
      if (const auto stat = nodes.exists(parent); stat && stat->num_children > most_listed)
        return first + parent + " has " + std::to_string(stat->num_children) + " other children";
      const auto found = nodes.list(parent);
      if (std::binary_search(found.names.begin(), found.names.end(), name_of(missing))) return "";
      return first + parent + (found.names.empty() ? " exists, and has no children" : " has " + some_of(found.names));
    } catch (const refusal& e) {
      if (e.code != zk::err::no_node || parent == "/") return "";
      missing = parent;
    }
  }
}

std::string who_may(const std::string& path, znodes& nodes) {
  std::string text =
      "addauth digest USER:PASSWORD adds an identity, and the option --tls-certificate logs in with a certificate";
  for (const auto& place : {path, parent_of(path)}) try {
      const auto entries = joined(nodes.acl(place).first, ", ", [](const auto& entry) {
        return entry.who.scheme + ":" + entry.who.name + ":" + zk::permissions_text(entry.perms);
      });
      return "ACL of " + place + ": " + entries + ". " + text;
    } catch (const refusal& e) {  // of what is not there yet, the parent decides
      if (e.code != zk::err::no_node) return "This session may not read its ACL either. " + text;
    }
  return text;
}

}  // namespace

std::string advice_for(const refusal& refused, znodes& nodes) try {
  const auto& path = refused.path;
  if (refused.code == zkclient::login_required)
    return "The server admits only clients that have logged in (enforce-auth-schemes). Give --sasl=USER:PASSWORD, "
           "--jaas, --kerberos, --auth or --tls-certificate, or the --config-file of a node that has a peer-secret";
  if (path.empty()) return "";
  switch (refused.code) {
    case zk::err::no_node:
      if (path.starts_with("/zookeeper/ask/"))
        return "There is no such actor on this server, or it is not a view and lacks the option ask-by-create = true";
      return what_is_there(path, nodes);
    case zk::err::no_auth:
      if (path.starts_with("/zookeeper/ask/")) return "The command ask prints why the actor refuses this client";
      return who_may(path, nodes);
    case zk::err::invalid_acl:
      return "An entry has an unknown scheme, or an id that does not fit its scheme. The forms are world:anyone, "
             "digest:USER:HASH, ip:ADDRESS, sasl:USER, x509:SUBJECT and, after a login, auth:. Schemes are in lower "
             "case";
    case zk::err::bad_version:
      if (const auto stat = nodes.exists(path))
        return "Its data has version " + std::to_string(stat->version) + " now, its ACL " +
               std::to_string(stat->aversion);
      return "";
    case zk::err::not_empty:
      if (const auto stat = nodes.exists(path))
        return std::to_string(stat->num_children) + " children; rm -r " + path + " deletes them, too";
      return "";
    case zk::err::node_exists:
      return "set " + path + " changes its data";
    case zk::err::not_read_only:
      return "This server has lost its quorum: it is read-only until a quorum is back";
    case zk::err::system_error:
      if (path.starts_with("/zookeeper/call/")) return "If the handler has failed, the server log has its message";
      if (path.starts_with("/zookeeper/ask/"))
        return "The command ask prints the actor's message, which a create cannot return";
      return "Troupe returns this error when the ensemble lacks disk space or memory: see `troupe status`";
    case zk::err::unimplemented:
      return "This server does not support the request";
    default:
      return "";
  }
} catch (const std::exception&) {
  return "";
}

std::string advice_for(const connection_lost& lost) {
  if (dynamic_cast<const not_connected*>(&lost) != nullptr) return "connect starts a new session";
  if (dynamic_cast<const unknown_outcome*>(&lost) != nullptr)
    return "Check the outcome before you retry: get, stat and ls work as soon as a server is available";
  if (dynamic_cast<const zkclient::tls_required*>(&lost) != nullptr)
    return "On a node's machine, --config-file=FILE uses that node's TLS files; beside --server, add --node-tls";
  if (dynamic_cast<const zkclient::connection_closed*>(&lost) != nullptr)
    return "A server that closes the connection immediately has no quorum, or `troupe migrate back` holds its writes "
           "and new sessions. `troupe status --server=HOST:PORT` shows which";
  return "Check that a node runs at this address, or choose other servers with -server HOST:PORT,...";
}

}  // namespace troupe::tools::cli
