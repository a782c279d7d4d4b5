#pragma once
/// What the restore tests of one `backup verify --all` have found so far. The log of each base backup includes the logs of all later ones,
/// so without these findings the work would grow with the square of their number. All tests must use the same list of log files.

#include <map>
#include <tuple>

#include "persistence/backup/repository/restoring.hpp"

namespace troupe::backup {

struct test_findings {
  /// Everything of a base backup that decides which log files belong to it: its series, its history and its timeline.
  using owner = std::tuple<series_id, std::string, std::string>;
  static owner owner_of(const manifest& base) { return {series_of(base.name), base.history.text(), base.timeline}; }

  /// A restored tree at the end of a log file. From equal states, the rest of the log leads to the same result.
  struct replay_state {
    owner of;
    std::uint64_t tree_sum = 0, session_sum = 0;
    std::size_t znodes = 0;
    level_t level = first_level;
    epoch_id epoch = 0;
    std::int64_t time_ms = 0;
    bool operator==(const replay_state&) const = default;
  };
  struct replay {
    replay_state start;
    verdict reached;  ///< if the replay has failed, the tree before the file at which it failed
  };

  std::map<zxid_t, replay> replays;                        ///< by the zxid of their start
  std::map<owner, std::map<std::string, bool>> is_intact;  ///< by file name
  /// The trees to which a base backup, by its name, leads at the checkpoint of later ones. Many backups may share a checkpoint.
  std::map<std::pair<std::string, zxid_t>, tree_outline> outlines;
};

/// As `verify` of restoring.hpp, but the replay ends where it reaches the start of an earlier one. So test the newest backup first.
verdict verify(const store&, const contents&, const manifest&, test_findings&, const progress&,
               tree::tree_sum ensemble_digest = {});

/// As `mark_corrupted_files` of corrupted_files.hpp, but reads no file that an earlier call has read.
void mark_corrupted_files(store&, const contents&, const manifest&, test_findings&);

}  // namespace troupe::backup
