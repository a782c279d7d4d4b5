#pragma once
/// What a node reports as restorable restores to exactly the tree that the committed history has at that moment.

#include <cstdint>
#include <map>
#include <string>

#include "cluster/backup/archive_state.hpp"
#include "simulator/ensemble.hpp"
#include "simulator/faults/memory_repository.hpp"

namespace troupe::sim {

class backup_check {
 public:
  backup_check(world&, ensemble&, memory_repository&);

  /// A worker has just listed the repository: a log file that its recovery point does not reach must be reported.
  void on_listed(const backup::archive_state&);
  /// A restore test has just read the newest backup of this listing.
  void on_test_passed(const backup::contents&);
  /// A node has stopped gracefully. If its log continues its ensemble's archive, nothing may be left to archive.
  void on_stopped(const backup::node_files&, zxid_t committed, const backup::archive_state& known);
  /// Restores the recovery point and a random earlier moment. `verified`: no damage can have gone unnoticed, so both must succeed.
  /// Otherwise a restore may fail, but must not give another tree.
  void restore_reported(const backup::archive_state&, bool verified);
  /// Restores random moments from whichever base backup reaches them.
  void restore_at_random();
  /// Compares every restored tree with the committed history.
  void judge();

 private:
  void restore(const backup::store&, const backup::contents&, const backup::manifest&, zxid_t, bool must_succeed);
  void restore_latest(const backup::store&, const backup::contents&);
  void breach(const std::string& what) { world_.breach("backups_restore", what); }

  world& world_;
  ensemble& nodes_;
  memory_repository& repository_;
  random_stream chance_;
  std::multimap<zxid_t, std::uint64_t> restored_;  ///< the hash of each restored tree
};

}  // namespace troupe::sim
