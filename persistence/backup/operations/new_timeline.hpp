#pragma once
/// What a restore and a recovery have in common: the epoch, the identity and the data directories of the new ensemble.

#include <filesystem>
#include <optional>
#include <stdexcept>
#include <vector>
#include "persistence/backup/operations/environment.hpp"

namespace troupe::backup {

/// The operator has to change an option or make a choice.
class invalid_request : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

/// Two ensembles have written to the repository, and only the operator can choose between their timelines.
class several_heads : public invalid_request {
 public:
  using invalid_request::invalid_request;
};

/// No base backup leads to the requested moment.
class unreachable_moment : public invalid_request {
 public:
  using invalid_request::invalid_request;
};

/// Transactions from before the requested time follow a transaction from after it.
class ambiguous_time : public invalid_request {
 public:
  using invalid_request::invalid_request;
};

/// A new ensemble begins so far above its source, for the elections that the source has missed.
inline constexpr std::int64_t epochs_ahead = 1000;

/// The highest epoch that a repository or a data directory shows.
struct known_epoch {
  epoch_t epoch = 0;
  std::int64_t time_ms = 0;  ///< of the source's last transaction; 0: unknown
};

/// A node does not answer a client that has seen a higher zxid than its own, so only a higher epoch lets every client learn that its
/// session has expired. An earlier restore from the same source may have left no trace, so the result grows by one for each second since
/// the source's last transaction. The clock alone would give zxids beyond 2^53, which Prometheus and JavaScript round.
epoch_t first_epoch(const std::vector<known_epoch>&, std::int64_t now_ms);
/// From when on first_epoch() gives a higher result than at `now_ms`. A command must not return earlier.
inline std::int64_t next_epoch_ms(std::int64_t now_ms) { return (now_ms / 1000 + 1) * 1000; }

/// `all` has a base backup. If the last log file cannot be read, the time is that of the newest base backup.
known_epoch known_epoch_of(const store&, const contents& all);

/// Equal arguments give the same id on each machine.
lineage branch_from(const zab::history_identity& parent, zxid_t branch_zxid, const restore_id&, epoch_t);

/// Returns once another restore or recovery would get a higher epoch than one that was planned at this time.
void wait_for_next_epoch(environment&, std::int64_t planned_ms);

/// The repository that a restored or recovered node expects. Without it, the node would take a missing mount for a new repository.
struct inherited_repository {
  std::uint64_t id = 0;  ///< 0: none
  std::uint32_t location = 0;

  /// A failure is only a warning, because the restored data is complete without the record.
  void record_in(environment&, const std::filesystem::path& data) const;
};

/// The repository that one of the old data directories remembers, or else, with `or_named`, that of the environment.
inherited_repository inherit_repository(environment&, const std::vector<std::filesystem::path>& old_data,
                                        bool or_named);

/// The parent of an ensemble that begins with this backup of the environment's repository.
zab::history_identity parent_in_repository(environment&, const manifest&);

/// The highest epoch in the small files of a data directory, which may have survived the corruption of its transaction log.
/// Warns of files that cannot be read.
epoch_t last_recorded_epoch(environment&, const std::filesystem::path& data);

struct written_directory {
  std::filesystem::path path;
  std::filesystem::path set_aside;  ///< the previous files; empty: there were none
};

}  // namespace troupe::backup
