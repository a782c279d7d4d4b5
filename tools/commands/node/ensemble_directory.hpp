#pragma once
/// An ensemble on this machine, as `troupe up` lays it out:
///
///   DIR/lock              held (flock) while up or down works on DIR
///   DIR/node-I/node.conf  written once, by the first `up`; yours to edit afterwards
///   DIR/node-I/data/      the node's data
///   DIR/node-I/log        what the node says; appended
///   DIR/node-I/pid        its process id, written by the node itself too, so that one started by hand is known
///
/// With --secure there are also DIR/ca.pem, ca.key, admin.pem and app.pem, and DIR/node-I/node.pem and ca.pem.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "server/config/configuration.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/node/process.hpp"
#include "tools/common/held_lock.hpp"

namespace troupe::tools {

struct ensemble_node {
  std::filesystem::path directory;
  node_config config;

  std::filesystem::path config_file() const { return directory / "node.conf"; }
  std::filesystem::path log() const { return directory / "log"; }
  std::filesystem::path pid_file() const { return directory / "pid"; }
  /// Of whoever has the lock of the data. The pid file is asked only if nobody has: a second start by hand writes it
  /// before it fails.
  pid_t pid() const;
  process_state state() const { return state_of(pid(), config_file()); }
  std::string name() const { return directory.filename().string(); }
};

using ensemble = std::vector<ensemble_node>;

struct ensemble_plan {
  int nodes = 3;
  int base_port = 2181;  ///< client port of node 1
  std::optional<int>
      actor_base_port;  ///< likewise for clients that are actors; 0: they have no port; unset: by distance
  std::optional<int> peer_base_port;  ///< likewise for peers
  std::optional<int> http_base_port;  ///< likewise for HTTP; 0: none
  std::vector<std::string> settings;  ///< "key = value", put into group troupe of every node
  bool is_secure = false;  ///< the configuration of `troupe init`; the client and actor ports are then TLS ports
};

/// Peers listen this far above the client ports (below, where there is no room), away from ensembles at nearby ports.
constexpr int peer_port_distance = 500;
/// The same for the ports of clients that are actors, and for HTTP.
constexpr int actor_port_distance = 1000;
constexpr int http_port_distance = 1500;
constexpr int metrics_port_distance = 1750;  ///< only in a secured ensemble

/// What `plan` would be, without creating anything. Throws usage_error.
ensemble plan_ensemble(const std::filesystem::path& directory, const ensemble_plan&);
/// Writes the node.conf of each; returns what a later `read_ensemble` will.
ensemble create_ensemble(const std::filesystem::path& directory, const ensemble_plan&);
/// Whether any node has data, as after a restore or an import into the directory of a planned ensemble.
bool has_data(const ensemble&);

/// True if there is a node-I in it.
bool holds_ensemble(const std::filesystem::path& directory);
/// Reads node-1, node-2, ... Throws usage_error if there are none or if a file is wrong.
ensemble read_ensemble(const std::filesystem::path& directory);

/// Whether the file of each node has "key = value" as `create_ensemble` writes it.
bool has_setting(const ensemble&, const std::string& setting);

/// The port without TLS, or the TLS port of a node that has no other.
endpoint client_endpoint(const node_config&);
endpoint actor_endpoint(const node_config&);

std::string connect_string(const ensemble&);

/// Against others on this machine that look for free ports: those that one has found look free until its nodes listen.
struct free_ports_lock : held_lock {
  free_ports_lock();
};

}  // namespace troupe::tools
