#pragma once
/// Keeps the backups of an ensemble up to date, beside one of its nodes: it does what the plan says is due, and reports what the
/// repository holds. It knows nothing of processes or assignments; worker.hpp runs it.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cluster/backup/messages.hpp"
#include "persistence/backup/node_log.hpp"
#include "persistence/backup/plan.hpp"
#include "persistence/backup/repository_id.hpp"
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
  /// A node that stays behind the repository for so long reports a failure.
  std::int64_t lag_patience_ms = 10'000;
  std::int64_t longest_retry_ms = 60'000;
  std::uint32_t location = 0;  ///< archive_state::location of the configured repository
};

struct keeper_callbacks {
  std::function<std::int64_t()> now_ms;  ///< since 1970
  std::function<void(const notice&)> log;
  /// Whenever the state may have changed, also during long work.
  std::function<void(const archive_state&)> report = [](const archive_state&) {};
  /// A failure after which the work continues.
  std::function<void(const std::string& why)> failed = [](const std::string&) {};
  std::function<void()> check_cancelled = [] {};         ///< throws persistence::storage_error if the work has to end
  std::function<void()> check_disk_space = [] {};        ///< the same if the node's disk may take no more
  std::function<void(bool hurried)> rest = [](bool) {};  ///< between the steps of long work
  std::function<void()> give_way = [] {};                ///< between the steps of archiving, which cannot wait
  /// The node's commit point, asked during long work. 0: archiving waits for the end of that work.
  std::function<zxid_t()> committed = [] { return zxid_t{0}; };
  /// Why a restore test cannot start (`starting`) or continue within the node's memory limit; empty if it can.
  std::function<std::string(bool starting)> memory_shortage = [](bool) { return std::string(); };
  std::function<std::uint64_t()> new_id = new_repository_id;
};

class keeper {
 public:
  /// `known`: what the ensemble has recorded of its backups.
  keeper(store&, node_files, const keeper_settings&, keeper_callbacks, archive_state known = {});
  ~keeper();
  keeper(const keeper&) = delete;
  keeper& operator=(const keeper&) = delete;

  /// Does what is due next, if anything is. Throws persistence::storage_error.
  void work(zxid_t committed);
  /// Only reads the repository, to which another process writes, and reports its contents. Throws the same.
  void observe(zxid_t committed);
  const situation& now() const { return now_; }
  archive_state state() const;

 private:
  // ---- keeper_survey.cpp: what the repository holds
  bool survey(bool may_write);
  bool read_repository(bool may_write);
  bool lease_has_expired(bool may_write);
  void wait_for_node(zxid_t end);
  void accept_repository(std::optional<std::uint64_t> id, bool may_write);
  void plan_from_listing(bool may_write);
  void read_proof();
  void request_test(std::int64_t failed_ms);
  bool listing_is_unchanged();
  void set_listing(contents);
  const manifest* newest_base() const;

  // ---- keeper.cpp: the work
  void begin_step(zxid_t committed);
  void do_step(step);
  void take_base();
  void list_again();
  void between_steps();
  void keep_log_meanwhile();
  void keep_log();
  void warn_of_gap() const;
  void merge_log();
  void prove();
  void check_files(const contents&, const manifest&);
  void note_failed_test(bool damaged);
  void publish() const { callbacks_.report(state()); }

  store& store_;
  node_files node_;
  keeper_settings settings_;
  keeper_callbacks callbacks_;
  situation now_;
  archive_state state_;  ///< but for the fields that `state` takes from `now_`

  bool surveyed_ = false;  ///< `listing_` and `now_` describe the repository
  contents listing_;
  lineage admitted_;                 ///< of the node, at the last survey
  bool starts_timeline_ = false;     ///< the newest base backup in `listing_` is from before a restore or recovery
  std::vector<log_piece> unmerged_;  ///< that follow on each other
  std::optional<std::int64_t> lags_since_ms_;
  std::int64_t requested_ms_ = 0;  ///< the last proof::failed_ms that has led to a restore test

  step long_work_ = step::nothing;  ///< in progress; `log`: it is merged
  zxid_t begun_at_ = 0;             ///< what was committed at its beginning
  zxid_t base_ends_at_ = 0;         ///< of the base backup that is being taken
  std::int64_t kept_ms_ = 0;        ///< the time of the last transaction that this object has archived
  bool closes_gap_ = false;
  std::string memory_shortage_;  ///< that has stopped the present restore test
  unsigned log_failures_ = 0;    ///< in a row, during long work
  std::int64_t log_again_ms_ = 0;
};

}  // namespace troupe::backup
