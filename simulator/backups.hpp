#pragma once
/// Backups of the ensemble while it lives through its faults, by what the nodes of a real one run for them
/// (persistence/backup/keeper.hpp), into a directory in memory. One node has the turn; when it dies, or just so, another takes
/// over, and the first may do a last thing before it knows.

#include <filesystem>
#include <memory>
#include <set>
#include <string>

#include "simulator/ensemble.hpp"

namespace troupe::sim {

class backups {
 public:
  backups(world&, ensemble&);
  ~backups();
  backups(const backups&) = delete;

  void start();
  /// Once everything has converged: what was committed can be backed up to its end; and what is kept restores, as of
  /// random transactions, to the trees of the committed history.
  void judge();

 private:
  class worker;
  void tick();
  void pass_on();
  void work(worker&);
  void finish();
  void restore();
  std::set<zxid_t> moments();
  void compare(zxid_t, const tree::database& history);
  void breach(const std::string& what) { world_.breach("backups_restore", what); }

  world& world_;
  ensemble& nodes_;
  random_stream chance_;
  std::filesystem::path directory_;
  std::unique_ptr<worker> now_, former_;
  bool over_ = false;
};

}  // namespace troupe::sim
