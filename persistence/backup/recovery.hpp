#pragma once
/// `troupe recover`: a new ensemble from the remaining data directories or from the backup repository, after a quorum is lost for good.

#include <memory>
#include "persistence/backup/coverage.hpp"
#include "persistence/backup/new_timeline.hpp"
#include "persistence/repair/survivors.hpp"
#include "persistence/store/memory_store.hpp"

namespace troupe::backup {

/// A tree from which the new ensemble can begin. It is held in memory, because its source may be replaced.
struct recovery_source {
  std::unique_ptr<persistence::memory_state> rows;  ///< null: the source is absent, or has a problem
  std::string problem;                              ///< why the source cannot be read
  zxid_t zxid = 0;
  std::int64_t time_ms = 0;
  std::size_t znodes = 0;
  std::uint64_t sum = 0;
  lineage origin;
  zab::history_identity parent;  ///< of an ensemble that begins with this tree
  known_epoch last_epoch;        ///< may be known despite a problem
};

struct surviving_data : recovery_source {
  std::vector<std::string> notes;
  zxid_t lost_from = 0;  ///< as in persistence::survivors::result
};

struct archived_data : recovery_source {
  std::string taken_by;
  std::vector<std::string> warnings;  ///< contents::problems
  std::optional<gap> open_gap;
  zxid_t once_held = 0;  ///< the last transaction that was archived, restorable or not
};

enum class recovery_choice : std::uint8_t { undecided, data, repository };

struct recovery_plan {
  const recovery_source* source = nullptr;
  epoch_t epoch = 0;  ///< Of the recovered data. The same inputs give the same epoch and mark, on any machine.
  epoch_t accepted_epoch =
      0;  ///< The first leader begins above it, and so above an earlier recovery from the same inputs.
  lineage founded;
  destinations into;
};

class recovery {
 public:
  /// Throws persistence::storage_error if the directories belong to different ensembles.
  void survey_data(const persistence::survivors&, const progress& = no_progress);
  /// `known_archived`: as for coverage_of.
  void survey_repository(store&, zxid_t known_archived, const progress& = no_progress);
  /// The repository was named, but cannot be opened.
  void note_unreadable_repository(std::string why) { archive_.problem = std::move(why); }

  const surviving_data& data() const { return data_; }
  const archived_data& archive() const { return archive_; }
  /// If so, zxids do not tell which source has more writes.
  bool sources_differ_in_timeline() const;

  /// Throws invalid_request if only the operator can choose the source, and
  /// persistence::storage_error if a source or a directory is unusable. The plan refers to this object.
  recovery_plan plan(recovery_choice, destinations, std::int64_t now_ms) const;
  /// Fills one of the plan's directories. Returns where its previous files are, or an empty path.
  static std::filesystem::path execute(const recovery_plan&, const std::filesystem::path& directory,
                                       const progress& = no_progress);

 private:
  void read_repository(store&, zxid_t known_archived, const progress&);
  void require_data_is_newest() const;

  surviving_data data_;
  archived_data archive_;
};

}  // namespace troupe::backup
