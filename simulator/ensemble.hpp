#pragma once
/// The nodes of one seed: their starts and ends, and whose turn it is. Each turn is one message of one actor.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "simulator/checks/observer.hpp"
#include "simulator/clients/client.hpp"
#include "simulator/history/history.hpp"
#include "simulator/network.hpp"
#include "simulator/node.hpp"
#include "simulator/ports.hpp"
#include "simulator/stage.hpp"

namespace troupe::sim {

/// Wall clocks begin here; so session ids of a run look like those of a real ensemble.
inline constexpr std::int64_t wall_start_ms = 1'700'000'000'000;

class ensemble {
 public:
  ensemble(stage&, world&);
  ~ensemble();
  ensemble(const ensemble&) = delete;

  // ---- the life of nodes
  void start(node_id);
  void stop(node_id);  ///< as by SIGTERM: its stores are closed
  void crash(node_id, bool power);
  /// Its links are read so much later than its clients when it goes on. False: it is down, or stands still already.
  bool pause(node_id, std::int64_t ms, std::int64_t links_late_us = 0);
  bool stall(node_id, std::int64_t ms);         ///< its disk; the same
  void resume_disk(node_id);                    ///< ends a stall
  void reload(node_id);                         ///< as by SIGHUP
  void resume_checkpoint(node_id);              ///< ends node::checkpoint_hangs
  bool freeze_clock(node_id, std::int64_t ms);  ///< false: it stands still already
  void wipe(node_id);
  void take_copy(node_id);  ///< of its files
  void put_copy_back(node_id);

  // ---- other ensembles than the first (lineages.cpp)
  /// `troupe recover`: the directories of `into` get what the stopped `survivors` hold, and begin the ensemble that counts from
  /// now on. Nodes that are not wiped afterwards stay with the old one.
  void recover(const std::vector<node_id>& survivors, const std::vector<node_id>& into,
               const std::vector<zab::member>& members);
  /// These nodes get the directories that a restore or recovery has made of `history`.
  void begin_lineage(log_records history, const std::map<node_id, std::unique_ptr<disk>>&,
                     const std::vector<zab::member>&);
  /// As observer::history_up_to, in the newest ensemble that knows the transaction.
  log_records history_up_to(zxid_t) const;
  /// The wiped node is going to bootstrap an ensemble of its own. No client reaches it until it has rejoined.
  void expect_stray(node_id);
  bool clients_reach_strays = false;  ///< for scripts, which keep the history of each ensemble apart
  /// The next start of the stopped node sets its data aside.
  void expect_empty_start(node_id id) { on_emptied(at(id)); }
  std::size_t lineage() const { return current_; }
  bool belongs(node_id id) const { return nodes_.at(id)->lineage == current_; }  ///< to the ensemble that counts
  bool is_stray(node_id id) const { return nodes_.at(id)->lineage > current_; }

  // ---- several machines with one node id (replaced_machines.cpp)
  struct machine {
    node_id id;
    std::shared_ptr<const disk::image> files;
    configuration_file file;
    std::string host;
    std::size_t lineage;
    zab::instance_id instance;
    observer::saved_view view;
  };
  machine machine_of(node_id);  ///< of a stopped node
  /// Stops the node, whose next start is on that machine. Returns the machine that it had.
  machine switch_to(const machine&);
  /// By a committed record, and the operator has not taken it back.
  bool is_retired(zab::instance_id instance) const {
    return retired_.contains(instance) && !taken_back_.contains(instance);
  }
  void take_back(zab::instance_id instance) { taken_back_.insert(instance); }
  /// These nodes connect only to each other, whatever becomes of the network's faults.
  void isolate(std::set<node_id> ids) { isolated_ = std::move(ids); }

  /// What is known of the ensemble at one moment, from which clones and snapshots go their own way.
  struct branch {
    std::size_t lineage;
    zab::membership members;
  };
  branch branch_off();
  /// Stops these nodes. Their next start is on these machines, as the ensemble that counts.
  void continue_on(const branch&, const std::vector<machine>&);

  /// One turn of an actor or one event of the world.
  void step();

  std::map<node_id, std::unique_ptr<node>>& nodes() { return nodes_; }
  node& at(node_id id) { return *nodes_.at(id); }
  node_id any_node(random_stream& chance) const { return ids_[chance.draw(ids_.size())]; }
  const std::vector<node_id>& ids() const { return ids_; }
  node_config config_of(node_id) const;
  node_id leader() const;  ///< established, of the highest epoch; 0
  const zab::membership& membership() const { return membership_; }
  bool votes(node_id id) const { return membership_.votes(id); }
  static zab::member member_of(node_id);  ///< as it may be added
  /// An operator's request. False: there is no leader.
  bool ask_leader(zk::op, std::string body);
  bool reconfigure(const std::vector<zab::member>&);  ///< the same
  bool hand_over();                                   ///< the leader is about to be stopped. False: there is none
  network& links() { return *network_; }
  ports& doors() { return *ports_; }
  std::function<void(node_id)> on_elected;     ///< by the others; it gathers its followers
  std::function<void(node_id)> on_truncating;  ///< it is about to truncate its log
  std::function<void(node_id to, node_id from, const shared_bytes&)> on_backup_frame;
  std::function<void(node_id, zxid_t applied)> on_stopped;  ///< gracefully
  bool is_replacing = false;                                ///< `restore` replaces the data of running nodes
  observer& watch() { return observers_[current_]; }
  const observer& watch(std::size_t lineage) const { return observers_.at(lineage); }
  /// Everyone in service but the forsaken is up, in one epoch, with all that was committed, and nothing is under way.
  bool converged(std::string* why) const;
  bool without_sessions(std::string* why) const;
  bool led(std::string* why) const;  ///< by one whom a quorum follows

  // ---- once nothing fails any more, by the timeouts of this ensemble
  std::int64_t leads_within_ms() const;
  std::int64_t converges_within_ms() const;

 private:
  class observed_log;
  class observed_state;
  class virtual_environment;

  observer& observer_of(const node& n) { return observers_[n.lineage]; }
  void on_emptied(node&);
  void note_retired_instances(const zab::membership&);
  void pass_on_news(node&);
  void record_introduction(node& to, node_id from, const shared_bytes& frame);
  bool may_join_stray(const node& newcomer, const node& stray) const;
  void check_apart(const node& from, const node& to, const zab::message&);
  bool shake_hands(node&, node&);
  void correct_lone_file(node&, const std::string& why);
  void make_actors(node&, const node_config&, persistence::storage);
  void take_down(node&);
  void subscribe_tick(node_id, std::size_t part, std::int64_t period_ms, std::uint64_t boot);
  void to_links(node&, const envelope&);
  void send_report(const node&, const shared_bytes&);
  void from_node(node&, const envelope&);
  /// What comes by one link keeps its order, also over a pause.
  void when_awake(node_id, node_id link, std::function<void()>);
  void wake(node&, node_id link);
  void run(seat&);
  void check_work(const node&, std::size_t part, std::uint64_t work, std::uint64_t last_item_before);
  void gathers(node&);
  void follow_members(const node&);
  void abandon_outgrown(node&);
  void on_fatal(node&, const msg::fatal&);
  void choose_release(node&);
  bool fails_to_start(node&, std::uint64_t errors_before, const std::string& why);

  stage& stage_;
  world& world_;
  std::vector<node_id> ids_;
  zab::membership membership_;      ///< as the leader has it
  std::deque<observer> observers_;  ///< by node::lineage
  std::size_t current_ = 0;  ///< the lineage that counts: those before it were recovered, those after it are strays
  random_stream chance_, turn_chance_, disk_chance_, slow_chance_, release_chance_;
  std::map<node_id, std::unique_ptr<node>> nodes_;
  std::unique_ptr<network> network_;
  std::unique_ptr<ports> ports_;
  std::set<zab::instance_id> retired_;
  std::set<zab::instance_id> taken_back_;
  std::set<node_id> isolated_;
  bool upgraded_ = true;  ///< every node has had this release at the same time: none goes back
  std::vector<seat*> ready_, fresh_;
  std::uint64_t turns_ = 0;  ///< since time passed
};

}  // namespace troupe::sim
