#pragma once
/// Keeps the backups of an ensemble up to date, beside one of its nodes: what the plan says is due is done. It knows nothing of
/// processes and of whose turn it is: actors/backup/backup_service.cpp runs it, and so does the simulator.

#include <cstdint>
#include <functional>
#include <optional>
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
  /// none of its pages again.
  zxid_t hurry_after = 50'000;
  /// A node that stays behind what the store has for so long does not lag: it is of another ensemble.
  std::int64_t lag_patience_ms = 10'000;
};

struct keeper_surroundings {
  std::function<std::int64_t()> now_ms;                  ///< since 1970
  std::function<void(const std::string& line)> tell;     ///< for the operator: begins with "info " or "warn "
  std::function<void()> go_on = [] {};                   ///< throws persistence::storage_error if the work has to end
  std::function<void()> leave_room = [] {};              ///< the same if the node's disk may take no more
  std::function<void(bool hurried)> rest = [](bool) {};  ///< between the steps of long work
  std::function<void()> give_way = [] {};                ///< between the steps of keeping the log, which cannot wait
  /// What the node knows of by now, asked during long work. 0: the log has to wait for its end.
  std::function<zxid_t()> committed = [] { return zxid_t{0}; };
  /// The store has the log up to there; said during long work, too.
  std::function<void(zxid_t)> log_kept = [](zxid_t) {};
  /// The log could not be kept during long work, which goes on.
  std::function<void(const std::string& why)> log_failed = [](const std::string&) {};
};

class keeper {
 public:
  keeper(store&, node_files, keeper_settings, keeper_surroundings);
  ~keeper();
  keeper(const keeper&) = delete;
  keeper& operator=(const keeper&) = delete;

  /// Does what is due next, if anything is. `committed`: what the node knows of. Throws persistence::storage_error.
  void work(zxid_t committed);
  /// Others may have written to the store: it is read anew before the next work, as after a failure.
  void forget() { begun_ = false; }
  const situation& now() const { return now_; }

 private:
  /// Tells a transaction from one with the same zxid in another history.
  struct landmark {
    zxid_t zxid = 0;
    std::int64_t time_ms = 0;
    bool surely_committed = false;  ///< the end of a backup that was taken by hand need not be
  };

  void begin();
  zxid_t end_of_log(const contents&, const manifest& newest);
  std::optional<landmark> end_of_piece(const log_piece&);
  bool has_reached_store();
  void do_step(step);
  void take_base();
  void between_steps();
  void keep_log_meanwhile();
  void keep_log();
  void warn_of_gap() const;
  void note_kept(zxid_t);
  void merge_log();
  void prove();

  store& store_;
  node_files node_;
  keeper_settings settings_;
  keeper_surroundings surroundings_;
  situation now_;
  std::vector<log_piece> unmerged_;  ///< that follow on each other
  bool begun_ = false;

  std::optional<landmark> newest_in_store_;  ///< until the node is known to have the same
  std::optional<std::int64_t> lags_since_ms_;

  step long_work_ = step::nothing;  ///< that is under way; `log`: it is merged
  zxid_t begun_at_ = 0;             ///< what was committed at its beginning
  zxid_t base_ends_at_ = 0;         ///< of the base backup that is being taken
  bool closes_gap_ = false;
  unsigned log_failures_ = 0;  ///< in a row, during long work
  std::int64_t log_again_ms_ = 0;
};

}  // namespace troupe::backup
