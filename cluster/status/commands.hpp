#pragma once
/// The shell commands that findings name for one node. They depend on how that node was started.

#include <string>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// Quoted for a shell, if it needs that.
std::string shell_word(const std::string&);

class node_commands {
 public:
  /// A node that has never reported is assumed to be deployed like the others.
  node_commands(const ensemble_view&, node_id);

  const deployment& deployed() const { return deployed_; }
  bool shares_machine_with_all() const { return deployed_.started_by == deployment::kind::troupe_up; }
  /// The node is the main process of a container that is not a pod. Its commands are for the container's host.
  bool runs_in_container() const;

  /// The ensemble serves, and the other voters are a quorum if all of them run.
  bool can_be_spared() const { return can_be_spared_; }

  std::string start() const;
  /// Empty for a pod, which Kubernetes would start again.
  std::string stop() const;
  std::string restart() const;
  /// Stops the node, runs the command and starts the node. For a pod it is only the command.
  std::string while_stopped(const std::string& command) const;
  /// For a process that does not react to SIGTERM.
  std::string forced_restart() const;
  /// For a node that serves: the command does nothing while the quorum needs the node. `preparation` runs before the restart.
  std::string safe_restart(const std::string& preparation = {}) const;
  std::string reload() const;
  /// Runs a command where the node's files are.
  std::string on_node(const std::string& command) const;
  /// The same for a node that may be stopped.
  std::string on_files(const std::string& command) const;
  /// `troupe ARGUMENTS` with the option that names the ensemble.
  std::string for_ensemble(const std::string& arguments) const;
  /// `troupe ARGUMENTS` with the option that names the node's configuration file.
  std::string for_node(const std::string& arguments) const;
  /// The same for a subcommand that asks a question.
  std::string for_node_with_input(const std::string& arguments) const;
  /// `troupe ARGUMENTS` with the option that names the HTTP port. Empty if there is none.
  std::string for_http_port(const std::string& arguments) const;
  /// Both are quoted, and placeholders if unknown.
  std::string data_dir() const;
  std::string config_file() const;
  std::string config_option() const;
  /// For the end of a remedy that changes the configuration: what a container or a service with a zoo.cfg needs besides. Otherwise it is empty.
  std::string edit_note() const;

 private:
  std::string pid() const;
  std::string container() const;

  node_id id_;
  deployment deployed_;
  std::string http_url_;
  bool can_be_spared_ = false;  ///< the ensemble serves, and the other voters are a quorum if all of them run
};

}  // namespace troupe::status
