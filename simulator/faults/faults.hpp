#pragma once
/// What goes wrong, when, drawn from the seed. README.md tells how to add a kind.

#include "simulator/clients/client.hpp"
#include "simulator/ensemble.hpp"
#include "simulator/faults/fault_kinds.hpp"

namespace troupe::sim {

class faults {
 public:
  faults(world&, ensemble&, std::vector<std::unique_ptr<client>>&);
  /// Draws what happens in the next millisecond, and so on until `stop`.
  void start();
  /// Ends all faults: heals the network and the disks, starts who is down; an operator wipes what refuses to start. In
  /// some seeds a minority of the voters stays down until `relent`.
  void stop();
  void relent();
  /// No new faults until `resume`; heals the network and the disks.
  void suspend();
  void resume() { active_ = true; }

 private:
  void tick();
  void disk_faults();
  bool slow_down_disk(node_id);
  void network_faults();
  void node_faults();
  // ---- occasions.cpp
  void occasions();
  void freeze_leader();
  void freeze(node_id leader, int patience_ms);
  void wipe_behind();
  void older_copy();
  bool survives_loss(node_id, std::vector<node_id>& behind) const;
  void leave_with_those_behind(node_id, const std::vector<node_id>& behind, random_stream&);
  void rot_apart();
  bool move_client();
  void maroon();
  void hide(node_id elected);
  void fail_truncation(node_id);
  // ---- changing.cpp
  bool change_members();
  bool hand_over();
  void ask_for_level();
  bool fired(const char* what);  ///< counts it; always true
  bool partition(node_id, node_id);
  bool one_way(node_id);
  bool cut_client(node_id);
  void fail_disk(node&, random_stream&, std::uint64_t within);  ///< at one of the next writes or syncs
  void rolling_restart();
  void disturb_recovery(node&);
  void forsake_some();
  bool change_needs_forsaken() const;
  void operate();
  void restart_later(node_id);
  void restart_later(node_id, std::int64_t within_ms);
  bool power(random_stream& chance) const {
    return chance.draw(100) < static_cast<std::uint64_t>(world_.set.power_cut_share);
  }
  bool may_lose_data(node_id) const;
  void watch_recovery();

  world& world_;
  ensemble& nodes_;
  std::vector<std::unique_ptr<client>>& clients_;
  bool active_ = false;
  node_id recovering_ = 0;       ///< its data were lost; until it has them again, nobody else loses any
  node_id marooned_ = 0;         ///< no link is healed as long as there is one
  std::vector<node_id> spared_;  ///< the other nodes, while a minority stays down

  // ---- chance of what all kinds share, then the kinds
  random_stream victims_{world_.chance_of("victims")}, restarts_{world_.chance_of("restarts")};
  random_stream heals_{world_.chance_of("heal")}, end_{world_.chance_of("end of faults")};
  fault break_link_{world_, &options::break_link};
  fault partition_{world_, &options::partition};
  fault one_way_{world_, &options::one_way};
  fault clog_{world_, &options::clog};
  fault cut_client_{world_, &options::cut_client};
  fault rot_apart_{world_, &options::rot_apart};
  fault crash_{world_, &options::crash};
  fault stop_{world_, &options::stop};
  fault crash_in_write_{world_, &options::crash_in_write};
  fault pause_{world_, &options::pause};
  fault crash_all_{world_, &options::crash_all};
  fault rolling_restart_{world_, &options::rolling_restart};
  fault wall_jump_{world_, &options::wall_jump};
  fault freeze_clock_{world_, &options::freeze_clock};
  fault stall_{world_, &options::stall};
  fault slow_disk_{world_, &options::slow_disk};
  fault io_error_{world_, &options::io_error};
  fault disk_full_{world_, &options::disk_full};
  fault rot_{world_, &options::rot};
  fault lost_commit_{world_, &options::lost_commit};
  fault wipe_{world_, &options::wipe};
  fault freeze_leader_{world_, &options::freeze_leader};
  fault move_client_{world_, &options::move_client};
  fault crash_in_copy_{world_, &options::crash_in_copy};
  fault wipe_behind_{world_, &options::wipe_behind};
  fault older_copy_{world_, &options::older_copy};
  fault maroon_{world_, &options::maroon};
  fault hide_elected_{world_, &options::hide_elected};
  fault fail_truncation_{world_, &options::fail_truncation};
  fault change_members_{world_, &options::change_members};
  fault hand_over_{world_, &options::hand_over};
  fault upgrade_{world_, &options::upgrade};
};

}  // namespace troupe::sim
