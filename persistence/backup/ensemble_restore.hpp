#pragma once
/// `troupe restore --into`: a backup becomes the data of a new ensemble.

#include "persistence/backup/new_timeline.hpp"
#include "persistence/backup/restoring.hpp"

namespace troupe::backup {

struct restore_request {
  manifest base;
  moment when{};
  destinations into{};
  std::string mark{};  ///< of the same restore on another machine; empty: this is the first
};

struct restore_plan {
  epoch_t epoch = 0;
  zab::history_identity parent;
  std::vector<std::string> warnings;
};

struct restored_directory {
  zxid_t zxid = 0;
  std::int64_t time_ms = 0;
  std::size_t znodes = 0;
  std::string mark;                 ///< if generated: "RANDOM-at-ZXID-epoch-EPOCH"
  std::filesystem::path set_aside;  ///< the previous files; empty: there were none
};

/// Both steps throw invalid_request or persistence::storage_error.
class ensemble_restore {
 public:
  /// Surveys the repository and the directories, and writes nothing.
  ensemble_restore(const store&, const contents&, restore_request, std::int64_t now_ms, std::uint32_t random);

  const restore_plan& plan() const { return plan_; }
  /// Fills one of the requested directories.
  restored_directory execute(const std::filesystem::path& directory, const progress& = no_progress) const;

 private:
  const store& store_;
  const contents& all_;
  restore_request request_;
  std::uint32_t random_;
  restore_plan plan_;
};

std::optional<zxid_t> zxid_in_mark(std::string_view mark);
/// Throws invalid_request if the ensemble with this mark has taken the backup itself.
void require_older_than_mark(const contents&, const manifest&, const std::string& mark);

}  // namespace troupe::backup
