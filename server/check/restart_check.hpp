#pragma once
/// The restart check: would this node start and rejoin with the files that are on its disk now? It runs the code of the real start,
/// and changes nothing. It blocks while it reads files, resolves names and waits for peers.

#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "server/check/own_ports.hpp"
#include "server/config/configuration.hpp"

namespace troupe::actors {

struct check_options {
  /// The caller will create the data directory and give it to the user. So the user only has to reach its place.
  bool creates_data_dir = false;
  /// The ports that will be free at the start, such as ZooKeeper's. Nothing: those of the node that uses the data directory, if one runs.
  std::optional<held_ports> held{};
  bool asks_peers = true;
  /// The files are not installed yet, so a peer that their revocation list names counts as a refusal.
  bool reports_revoked_peers = false;
  bool checks_repository = true;
  /// Loading runs the code of the plug-ins in this process, for good. Without this option, they only have to be readable.
  bool loads_plugins = false;
  std::stop_token stop{};  ///< ends the waits for peers
};

struct peer_problem {
  node_id peer = 0;
  std::string reason;

  bool operator==(const peer_problem&) const = default;
};

/// Each text is one line that names the cause. The peers are asked only if `errors` is empty.
struct check_result {
  std::vector<std::string>
      errors{};  ///< in the node's own files: the node would not start, or would not serve as itself
  std::vector<std::string> repository_errors{};  ///< the node would start, but could take no backups
  /// Why peers with the same CAs and `members` would refuse the node's certificate. An answer of a peer outranks this prediction.
  std::vector<std::string> certificate_warnings{};
  std::vector<node_id> accepting_peers{};
  std::vector<peer_problem> refusals{};  ///< the peer refuses this node, or this node would refuse the peer
  std::vector<peer_problem>
      unchecked{};  ///< the peer is unreachable or revoked, runs an earlier release or ZooKeeper, or was not asked
  bool is_locked_out = false;  ///< the members that do not refuse the node are not a quorum with it

  bool passes() const { return errors.empty() && repository_errors.empty() && refusals.empty(); }
};

/// `load` reads the configuration.
check_result check_restart(const std::function<configuration_result()>& load, const check_options& options = {});

/// The error of a check that its caller has abandoned.
std::string check_timeout_text(int timeout_s);

}  // namespace troupe::actors
