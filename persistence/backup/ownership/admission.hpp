#pragma once
/// Into which timeline a node writes. Scheduled backups and `troupe backup now` follow the same rules.
///
/// The data of a clone equals that of a rebooted original, so no writer decides who owns the repository. It continues a timeline only if
/// its node has that timeline's token, which no copy inherits (archive_file.hpp), and if its history continues the archived one.
/// Any other writer begins its own timeline, and retires those that it seems to succeed (repository/heads.hpp).

#include <map>
#include <optional>
#include <string>
#include <vector>
#include "cluster/backup/archive_state.hpp"
#include "persistence/backup/ownership/comparison.hpp"

namespace troupe::backup {

/// Begins the mark of an ensemble that `troupe recover` has made.
inline constexpr auto recovered_prefix = "recovered-";

struct write_request {
  node_files node;
  zxid_t committed = 0;
  archive_state recorded{};  ///< what the node's ensemble knows of its backups
  member_addresses members{};
  std::uint64_t new_token = 1;  ///< random
  bool is_last = false;   ///< the writer adds nothing after `committed`: it works by hand, or its node has stopped
  bool new_key = false;   ///< the operator states that the repository's key is lost
  bool may_adopt = true;  ///< false: another writer has claimed the timeline without a lease first
};

struct archived_transaction {
  zxid_t zxid = 0;
  std::int64_t time_ms = 0;
  bool surely_committed = false;  ///< false for a base backup, which an earlier release may have taken by hand
};

/// Where the archive of a timeline ends.
struct archive_end {
  struct corrupted_piece {
    log_piece piece;
    std::string problem;
  };

  zxid_t archived = 0;    ///< as in `comparison`
  zxid_t must_reach = 0;  ///< the node lags behind the timeline until it has committed this transaction
  std::optional<archived_transaction> end{};
  std::vector<corrupted_piece> corrupted{};  ///< log files after `end`, which have to be written again
};

/// For a new timeline, `archived` is the end of the parent that it continues, or 0.
struct admission : archive_end {
  node_history writer{};
  series_id series = 0;
  std::uint64_t token = 0;
  bool new_timeline = false;  ///< the series has no base backup yet
  bool adopts = false;        ///< the series has no lease, so a worker has to claim it first
  bool confirmed = true;      ///< false: the node lags, and may not write to the series
  std::vector<inherited_series> parents{};
  member_addresses members{};
  std::map<series_id, retirement> succeeded{};  ///< to be retired once the series has a base backup
};

/// Only reads. Throws persistence::storage_error, with the remedy, if the node belongs to a drill or lacks the key.
admission admit(const store&, const contents&, std::optional<std::uint64_t> repository_id, const write_request&);

/// Backups by hand share a series without a lease, and take minutes. Lists the series of `admitted` again, and throws
/// repository_changed if another history has added a base backup since the admission.
contents list_as_owner(store&, const contents& admitted, const node_history& writer);

/// Writes the manifest, retires the timelines that the writer succeeds, and returns the listing. Throws as list_as_owner does.
contents publish(store&, store::prepared_base&, const contents& admitted, const admission&);

}  // namespace troupe::backup
