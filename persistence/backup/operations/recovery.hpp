#pragma once
/// `troupe recover`: a new ensemble from the remaining data directories or from the backup repository, after a quorum is lost for good.

#include <memory>
#include "persistence/backup/operations/replacement_plan.hpp"
#include "persistence/backup/repository/coverage.hpp"
#include "persistence/repair/survivors.hpp"

namespace troupe::backup {

/// A tree from which the new ensemble can begin. Only one tree at a time is in memory.
struct recovery_source {
  /// Writes the tree to an empty checkpoint, and returns it. Null: the source is absent, or has a problem.
  std::function<std::unique_ptr<tree::database>(persistence::state_store&, const progress&)> rows;
  std::string problem;  ///< why the source cannot be read
  zxid_t zxid = 0;
  std::int64_t time_ms = 0;
  std::size_t znodes = 0;
  std::uint64_t sum = 0;
  lineage origin;
  epoch_chain epochs;
  zab::history_identity parent;  ///< of an ensemble that begins with this tree
};

struct surviving_data : recovery_source {
  std::vector<persistence::survivor> directories;
  persistence::survivor newest;
  std::vector<persistence::survivor> superseded;  ///< their logs are longer than the newest, but of an older epoch
  std::vector<std::string> notes;
  zxid_t lost_from = 0;    ///< as in persistence::survivors::result
  known_epoch last_epoch;  ///< may be known despite a problem
};

struct archived_data : recovery_source {
  std::string taken_by;
  std::optional<gap> open_gap;
};

struct recovery_request {
  std::vector<std::filesystem::path> data;
  std::vector<std::filesystem::path> into{};
  bool in_place = false;
  recovery_choice choice = recovery_choice::undecided;
  std::filesystem::path configured_data{};  ///< `data` of known_repository.hpp
  bool clone = false;                       ///< the original ensemble may still serve
  bool ignore_lease = false;
};

/// What the choice of a source loses of the other source. Whatever only the lost nodes had is lost in any case.
enum class recovery_loss : std::uint8_t {
  nothing,
  later_transactions,
  other_timeline,  ///< zxids do not show which source has more writes
  unknown,         ///< the other source is not named, cannot be read, or has lost later transactions
};

struct recovery_plan {
  const recovery_source* source = nullptr;
  epoch_t epoch = 0;  ///< Of the recovered data. The same inputs give the same epoch and mark, on any machine.
  epoch_t accepted_epoch =
      0;  ///< The first leader begins above it, and so above an earlier recovery from the same inputs.
  lineage founded;
  recovery_loss loss = recovery_loss::unknown;
  std::vector<std::filesystem::path> directories;
  inherited_repository repository;
  std::int64_t planned_ms = 0;
  std::optional<lease_term> awaited_lease{};  ///< replacement_plan::awaits_lease
};

class recovery {
 public:
  recovery(environment& env, recovery_request request) : env_(env), request_(std::move(request)) {}

  /// Reads both sources, and writes nothing. Throws persistence::storage_error if the directories belong to different ensembles, or
  /// are the only source and unusable; data().directories then shows what was found.
  void survey(const progress& = no_progress);

  const surviving_data& data() const { return data_; }
  const archived_data& archive() const { return archive_; }
  /// If so, zxids do not tell which source has more writes.
  bool sources_differ_in_timeline() const;
  /// The directories that the recovery writes.
  std::vector<std::filesystem::path> targets() const;
  /// `chosen`: data() or archive().
  recovery_loss loss_of(const recovery_source& chosen) const;
  /// False if no source is usable, or if the repository is unreadable and the operator has not chosen the data.
  bool is_possible() const;

  /// Throws invalid_request if only the operator can choose the source, and
  /// persistence::storage_error if a source or a directory is unusable. The plan refers to this object.
  /// `around`: the survey of the configured node's peers, if the command has one.
  recovery_plan plan(replacement_input around = {}) const;
  /// Calls `on_written` after each directory.
  void execute(const recovery_plan&, const progress& = no_progress,
               const std::function<void(const written_directory&)>& on_written = {}) const;

 private:
  void survey_data(const persistence::survivors&, const progress&);
  void read_repository(const progress&);
  orders::position data_position() const;
  orders::node_state state_of_data(const local_node&) const;

  environment& env_;
  recovery_request request_;
  // These two are shared with recovery_source::rows. The tree saves loading it again for the first directory.
  std::shared_ptr<persistence::survivors> survivors_;
  std::shared_ptr<persistence::survivors::result> rebuilt_ = std::make_shared<persistence::survivors::result>();
  surviving_data data_;
  archived_data archive_;
  repository_view repository_;
};

}  // namespace troupe::backup
