#pragma once
/// The steps of `troupe migrate back`. Their only state is the hold that the ensemble commits (cluster/tree/hold.hpp), so the command
/// can be killed and run again.

#include <optional>
#include <string>
#include <vector>

#include "actors/operations/migration/cut_over.hpp"
#include "cluster/commit/way_back_order.hpp"

namespace troupe::migration {

class way_back_environment {
 public:
  virtual ~way_back_environment() = default;
  virtual std::vector<std::string> node_addresses() const = 0;
  /// Adds the credentials. Throws unreachable.
  virtual commit::way_back_answer ask_node(const std::string& address, commit::way_back_order) = 0;
  /// The first of ZooKeeper's client ports that accepts connections. A server does that before it has a leader.
  virtual std::optional<endpoint> find_listener(const std::string& servers) = 0;
  virtual std::vector<server_report> ask_zookeeper(const std::string& servers) = 0;
};

/// Empty unless every entry of the list is HOST:PORT.
std::vector<endpoint> parse_client_ports(const std::string& servers);
bool serves_export(const server_report&, const tree::hold&);

/// The steps throw `refused`, or std::runtime_error at the timeout.
class way_back {
 public:
  /// `run` is a random number.
  way_back(way_back_environment& env, const cut_over_options& options, std::uint64_t run)
      : env_(env), options_(options), run_(run) {}

  /// The state of a node that has a leader. Changes nothing.
  commit::way_back_answer survey();
  /// The checks before a new hold.
  void check(const commit::way_back_answer& surveyed, const std::string& servers);
  /// Begins the hold, or takes it over from an earlier run. Only its result proves that the hold is in force: the surveyed node may
  /// lag, and a cancel may be in flight.
  tree::hold hold(const std::string& servers);
  /// The held state, for zookeeper::write_snapshot.
  std::vector<std::string> read_pages(const tree::hold&);
  /// Waits without a timeout until ZooKeeper serves the export, and the nodes have released their clients.
  void await_return(const tree::hold&);
  void check_cancel(const tree::hold&);
  void cancel(const tree::hold&);

 private:
  /// Tries the nodes in turn, until one that has a leader answers.
  commit::way_back_answer ask(const commit::way_back_order&, waiting&, const std::string& consequence);

  way_back_environment& env_;
  const cut_over_options& options_;
  std::uint64_t run_;
  std::size_t node_ = 0;  ///< the index of the last node that has answered
};

}  // namespace troupe::migration
