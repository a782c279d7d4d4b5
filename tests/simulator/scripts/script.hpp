#pragma once
/// Drives simulated nodes through a known order of events. simulator/README.md explains how to write a script.
///
/// Virtual time passes only within the steps that wait: requests of clients, commands, `restart` and the expectations. The invariants
/// are checked all the while, and the clients' history at the end. A step that fails throws, and so ends the script.

#include <doctest/doctest.h>

#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "simulator/checks/status_check.hpp"
#include "simulator/clients/writer.hpp"
#include "simulator/ensemble.hpp"
#include "simulator/server_log.hpp"

namespace troupe::sim {

/// One node id, or several in braces.
struct node_list : std::vector<node_id> {
  node_list() = default;
  node_list(int id) : vector{static_cast<node_id>(id)} {}
  node_list(std::initializer_list<node_id> ids) : vector(ids) {}
  std::string text() const;
};

/// The machines 1 to 6 exist, and none of them runs. The files of the first `voters` list those nodes.
struct script_setup {
  int voters = 3;
  bool members_from_file = false;  ///< as with a zoo.cfg that does not enable reconfig
  bool is_upgraded = false;        ///< each node runs its `installed_release`, and the feature level may be low
};

class script {
 public:
  using machine = ensemble::machine;
  using znodes = std::set<std::string>;

  /// Runs the steps with several seeds, which vary the delays and the order of messages. Returns the report of the first failure, or
  /// an empty text.
  static std::string run(const script_setup&, const std::function<void(script&)>& steps);

  // ---- processes (script.cpp). A node that stops itself is started again, as by systemd.
  void start(const node_list&);
  void stop(const node_list&);
  void kill(const node_list&);
  /// Stops and starts one node after the other. Like an Ansible role, it does not wait for a quorum in between.
  void restart(const node_list&);
  void reload(const node_list&);
  /// Waits until the nodes have stopped themselves. They are not started again.
  void await_exit(const node_list&);
  void pass(std::int64_t ms);
  node_id leader() const { return nodes_.leader(); }
  node_list running();
  node& at(node_id id) { return nodes_.at(id); }

  // ---- configuration files and machines
  /// Edits the files of the nodes `files`, so that they list these members at their present addresses.
  void list(const node_list& files, const node_list& voters, const node_list& observers = {});
  /// The stopped node has another address from now on. No file changes.
  void move(node_id, const std::string& host);
  void change_port(node_id, std::uint16_t port);
  /// Tells the checks that these empty nodes are going to bootstrap a second ensemble. It waits for nothing.
  void expect_own_ensemble(const node_list&);

  // ---- disks
  /// Another program leaves only so much free space to these nodes, until `free_disks`.
  void fill_disks(const node_list&, std::uint64_t free_bytes = 0);
  void free_disks(const node_list&);
  /// The node's disk answers nothing for so long. The step does not wait.
  void stall_disk(node_id id, std::int64_t ms) { nodes_.stall(id, ms); }

  // ---- data directories. Only `snapshot` works on a running node.
  void wipe(const node_list&);
  /// The node's data directory, configuration file and address at this moment.
  machine snapshot(node_id);
  /// Gives the node a copy of the data directory, as `cp -a` makes it: the creation times show that the files are new.
  void copy(const machine& from, node_id to);
  /// Gives the node the very same files again, as a volume snapshot does. The checks let the node serve on them.
  void roll_back(const machine&);
  /// The stopped node gets that machine's data directory, file and address. Returns the machine that the node had before.
  machine switch_to(const machine&);
  /// Tells the checks that this machine may serve again, although the ensemble has replaced it. It does not affect the nodes.
  void allow_return(const machine& one) { nodes_.take_back(one.instance); }
  /// What the checks know of the ensemble at this moment. After `rewind`, they accept the loss of all later writes.
  ensemble::branch remember_history() { return nodes_.branch_off(); }
  void rewind(const ensemble::branch&, const std::vector<machine>&);
  void request_resync(node_id);
  void slow_down_disk(node_id id, std::int64_t ms_per_write) { at(id).busy_after_write_us = 1000 * ms_per_write; }

  // ---- peer connections
  void disconnect(const node_list& these, const node_list& those);
  void connect(const node_list& these, const node_list& those);
  /// Messages in this direction wait until `release`. After the peer timeout the connection breaks.
  void hold(node_id from, node_id to) { nodes_.links().hold(from, to, true); }
  void release(node_id from, node_id to) { nodes_.links().hold(from, to, false); }

  // ---- commands (commands.cpp). Each one is repeated until it has taken effect.
  void add_voter(node_id);  ///< or promotes an observer
  void add_observer(node_id);
  void remove_members(const node_list&);
  void record_address(node_id);  ///< `troupe member address`, with the node's present address
  void transfer_leadership(node_id);
  /// Sends `troupe raise-feature-level` once, and does not wait for its outcome.
  void request_feature_level();
  /// Unlike the others, this sends one `reconfig` with these voters as the only members, and does not wait for its outcome.
  void request_members(const node_list& voters);

  // ---- clients (clients.cpp)
  /// Creates the znode through this node, in a session of its own.
  void write(node_id, const std::string& path);
  client& open_session(node_id);
  /// Sends the creates without a pause, and waits for all replies.
  void write(client&, const std::vector<std::string>& paths, const std::string& data = {});
  /// The same with ephemeral znodes. Returns how many were created.
  std::size_t lock(client&, const std::vector<std::string>& paths, const std::string& data = {});
  /// The client connects to that node, which must accept its session.
  void move(client&, node_id);
  void close_session(client&);
  /// A client of the library. The first one writes to /writer1000.
  writer& open_writer(node_id);
  /// The write ends with this code.
  void expect_outcome(const writer&, writer::number, std::int32_t code);

  // ---- expectations (expectations.cpp). Each one waits for as long as an ensemble may take to converge.
  /// Passes as soon as the condition holds once. To show that something never happens, use `expect_always`.
  void expect(const std::string& what, const std::function<bool()>& condition);
  /// The condition holds after every step, for longer than any timeout of a node.
  void expect_always(const std::string& what, const std::function<bool()>& condition);
  /// The nodes serve under one leader, and have applied all its transactions.
  void expect_in_sync(const node_list&);
  void expect_service(const node_list&);
  /// The running nodes stop serving, and do not serve again for longer than any timeout of a node.
  void expect_no_service(const node_list&);
  /// The nodes are in sync, and each running member has this membership.
  void expect_members(const node_list& voters, const node_list& observers = {});
  /// Clients of each node find exactly these znodes below the root, beside /zookeeper.
  void expect_znodes(const node_list&, const znodes&);
  /// Kills the nodes `failing`. The other running nodes must accept a write, and keep the znodes that the script has written.
  void expect_to_survive(const node_list& failing);
  /// The status on `viewer` has this finding, with `text` in its summary.
  void expect_finding(node_id viewer, const std::string& id, const std::string& text);
  /// The same, with `text` in the command of one of its remedies.
  void expect_remedy(node_id viewer, const std::string& id, const std::string& text);
  void expect_no_warnings(const node_list& viewers);
  /// Any node has logged this text since the script began, so an earlier line counts too.
  void expect_log(const std::string& text);
  /// Whether the server log of any node has had this text.
  bool has_logged(const std::string& text) const;

 private:
  /// The clients of one ensemble. The same zxid means different things in each, so each has its own history.
  struct client_group {
    history::history seen;
    std::deque<client> clients;
    std::deque<writer> writers;
    znodes written;
  };

  script(stage&, const script_setup&, std::uint64_t seed);
  void step();
  void announce(const std::string& step);
  void require_stopped(node_id);
  void try_to_start(node_id);
  zab::member entry_of(node_id, bool is_observer = false);
  void repeat_command(const std::string& name, const std::function<void()>& send, const std::function<bool()>& is_done);
  void change_members(const std::string& name, const std::function<void(std::vector<zab::member>&)>& edit);
  bool is_settled();
  bool are_in_sync(const node_list&);
  client_group& group_of(const client&);
  history::result await_reply(client&, history::call_id);
  znodes read_root(node_id);
  void judge_histories();

  world world_;
  std::vector<std::string> log_lines_;
  std::optional<server_log> server_log_;
  std::map<std::size_t, client_group> groups_;  ///< by node::lineage
  std::set<std::size_t> inherited_;             ///< the lineages that begin with the transactions of another one
  ensemble nodes_;
  status_check status_{world_, nodes_};
  random_stream chance_ = world_.chance_of("script");
  std::map<node_id, std::uint16_t> ports_;  ///< those that `change_port` has changed
  std::int64_t next_supervision_ms_ = 0;
};

}  // namespace troupe::sim

#define TROUPE_SCRIPT(steps, title, ...)                                 \
  static void steps(troupe::sim::script& s);                             \
  TEST_CASE(title) {                                                     \
    const auto failure = troupe::sim::script::run({__VA_ARGS__}, steps); \
    if (!failure.empty()) FAIL(failure);                                 \
  }                                                                      \
  static void steps(troupe::sim::script& s)

/// A test case whose body drives the script `s`. The arguments after the title initialize its script_setup.
#define SCRIPT(...) TROUPE_SCRIPT(DOCTEST_ANONYMOUS(script_steps_), __VA_ARGS__)
