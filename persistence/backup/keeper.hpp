#pragma once
/// Keeps the backups of an ensemble up to date, beside one of its nodes: what the plan says is due is done. It knows nothing of
/// processes and of whose turn it is: tools/backup_service.cpp runs it, and so does the simulator.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "persistence/backup/node_log.hpp"
#include "persistence/backup/plan.hpp"
#include "persistence/backup/store.hpp"

namespace troupe::backup {

struct keeper_settings {
  policy when;
  std::size_t keep = 7;  ///< base backups
  std::int64_t keep_for_ms = 0;
  std::size_t piece_bytes = std::size_t{8} << 20;  ///< of the log in one file
  std::size_t pieces_to_merge = 100;
  /// Long work is hurried once the ensemble has gone on by so many transactions. While a checkpoint is read, the node can use
  /// none of its pages again; and the log behind a first backup must still be there at its end.
  zxid_t hurry_after = 50'000;
};

struct keeper_surroundings {
  std::function<std::int64_t()> now_ms;                  ///< since 1970
  std::function<void(const std::string& line)> tell;     ///< for the operator: begins with "info " or "warn "
  std::function<void()> go_on = [] {};                   ///< throws persistence::storage_error if the work has to end
  std::function<void()> leave_room = [] {};              ///< the same if the node's disk may take no more
  std::function<void(bool hurried)> rest = [](bool) {};  ///< between the steps of long work
  /// What the node knows of by now, asked during long work. 0: the log has to wait for its end.
  std::function<zxid_t()> committed = [] { return zxid_t{0}; };
};

class keeper {
 public:
  keeper(store&, node_files, keeper_settings, keeper_surroundings);

  /// Does what is due next, if anything is. `committed`: what the node knows of. Throws persistence::storage_error.
  void work(zxid_t committed);
  /// Others may have written to the store: it is read anew before the next work, as after a failure.
  void forget() { begun_ = false; }
  const situation& now() const { return now_; }

 private:
  void begin();
  void require_ours(const manifest&) const;
  zxid_t end_of_log(const contents&, const manifest& newest);
  void do_step(step);
  void take_base();
  void between_steps(zxid_t begun_at);
  void keep_log();
  void merge_log();
  void prove();

  store& store_;
  node_files node_;
  keeper_settings settings_;
  keeper_surroundings surroundings_;
  situation now_;
  std::vector<log_piece> unmerged_;  ///< that follow on each other
  bool begun_ = false;
};

}  // namespace troupe::backup
