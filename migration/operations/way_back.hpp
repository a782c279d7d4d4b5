#pragma once
/// The steps of `troupe migrate back`. Their only state is the hold that the ensemble commits (cluster/tree/hold.hpp), so the command
/// can be killed and run again.

#include <optional>
#include <string>
#include <vector>

#include "cluster/commit/way_back_order.hpp"
#include "cluster/members/membership.hpp"
#include "migration/operations/cut_over.hpp"
#include "migration/zookeeper/export_folders.hpp"

namespace troupe::migration {

struct port_state {
  enum class kind : std::uint8_t { closed, listens, unknown };
  kind is = kind::unknown;
  std::string error{};
};

class way_back_environment {
 public:
  virtual ~way_back_environment() = default;
  /// This machine's node comes first, because a node sends one export at a time.
  virtual std::vector<std::string> node_addresses() const = 0;
  /// Adds the credentials. Throws unreachable.
  virtual commit::way_back_answer ask_node(const std::string& address, commit::way_back_order) = 0;
  /// Asks for `srvr` at a node's address, where ZooKeeper may answer by now.
  virtual server_report ask_successor(const std::string& address) = 0;
  /// A ZooKeeper server listens before it has a leader.
  virtual port_state probe_port(const endpoint&) = 0;
  virtual std::vector<server_report> ask_zookeeper(const std::string& servers) = 0;
};

/// The directories of the ZooKeeper server that is to replace this machine's node (migration/zookeeper/export_folders.hpp).
class export_site {
 public:
  virtual ~export_site() = default;
  virtual std::string name() const = 0;
  virtual std::optional<zookeeper::export_mark> mark() const = 0;
  virtual zxid_t newest_log() const = 0;
  virtual void place(const zookeeper::export_mark&, const std::vector<std::string>& pages) = 0;
  virtual void withdraw(const zookeeper::export_mark&) = 0;
};

/// Throws `refused` if ZooKeeper has logged transactions there that the nodes lack.
void require_no_later_writes(const export_site&, const commit::way_back_answer& now);
/// Withdraws the export of a cancelled hold, unless ZooKeeper has written to it. Returns whether it has done so.
bool withdraw_outdated(export_site&, const commit::way_back_answer& now);

/// True if swapping the machines one by one may give ZooKeeper a quorum while the remaining nodes still have theirs.
bool could_both_serve(const zab::membership& zookeeper, const zab::membership& nodes);
/// About the size of ZooKeeper's snapshot of that state.
std::uint64_t export_bytes(const commit::way_back_answer&);

/// Empty unless every entry of the list is HOST:PORT.
std::vector<endpoint> parse_client_ports(const std::string& servers);
bool serves_export(const server_report&, const tree::hold&);

/// The steps throw `refused`, or std::runtime_error at the timeout.
class way_back {
 public:
  /// `run` is a random number. `stopped`: addresses that need not answer, because the operator knows that no server runs there.
  way_back(way_back_environment& env, const cut_over_options& options, std::uint64_t run,
           std::vector<std::string> stopped = {})
      : env_(env), options_(options), run_(run), stopped_(std::move(stopped)) {}

  /// The state of a node that has a leader. Changes nothing.
  commit::way_back_answer survey();
  /// True if the list has the addresses of all nodes, and no other.
  bool names_the_nodes(const std::string& servers);
  /// The checks before `hold`.
  void check(const commit::way_back_answer& surveyed, const std::string& servers);
  /// Begins the hold, or takes it over from an earlier run. Only its result proves that the hold is in force: the surveyed node may
  /// lag, and a cancel may be in flight.
  tree::hold hold(const std::string& servers);
  /// Waits until the clients with secret session passwords have got ZooKeeper's, for at most their session timeout.
  void await_reconnects(const tree::hold&);
  /// The held state, for zookeeper::write_snapshot.
  std::vector<std::string> read_pages(const tree::hold&);
  /// Makes sure that the site has the export of this hold.
  void export_to(export_site&, const tree::hold&);
  /// Waits without a timeout until ZooKeeper serves the export, and the nodes have released their clients.
  void await_return(const tree::hold&);
  void check_cancel(const tree::hold&);
  /// Returns the state after the cancel.
  commit::way_back_answer cancel(const tree::hold&);

 private:
  struct probed_servers {
    std::optional<endpoint> listener;  ///< the first server that listens
    std::string unknown;               ///< the addresses that neither accept nor refuse a connection
    std::string problems;              ///< their errors
  };

  /// Tries the nodes in turn, until one that has a leader answers.
  commit::way_back_answer ask(const commit::way_back_order&, waiting&, const std::string& consequence);
  /// Says where ZooKeeper serves in the place of that node. Empty if it does not.
  std::string find_successor(const std::string& address);
  void report_silent_nodes();
  std::uint64_t count_reconnected(const tree::hold&);
  bool answers_as_node(const std::string& address, std::string& problem);
  bool is_assumed_stopped(const std::string& address) const;
  probed_servers probe_servers(const std::string& servers);
  void require_all_nodes();

  way_back_environment& env_;
  const cut_over_options& options_;
  std::uint64_t run_;
  std::vector<std::string> stopped_;
  bool has_surveyed_ = false;
  std::size_t node_ = 0;  ///< the index of the last node that has answered
};

}  // namespace troupe::migration
