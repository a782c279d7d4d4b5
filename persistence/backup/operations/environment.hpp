#pragma once
/// Everything that `backup now`, `restore` and `recover` ask of the machine: the repository, data directories and the clock.

#include <memory>

#include "cluster/backup/archive_state.hpp"
#include "persistence/backup/repository/store.hpp"
#include "persistence/repair/survivors.hpp"

namespace troupe::backup {

using checkpoint_writer = std::function<lineage(persistence::state_store&)>;

/// Failures throw persistence::storage_error.
class environment {
 public:
  virtual ~environment() = default;

  virtual bool has_repository() const = 0;
  virtual store& repository() = 0;
  /// As in archive_state::location.
  virtual std::uint32_t repository_location() const = 0;

  /// What the node with this data directory has recorded of its backups; empty if there is no record.
  virtual archive_state read_archive_state(const std::filesystem::path&) = 0;
  virtual void record_repository(const std::filesystem::path&, std::uint64_t id, std::uint32_t location) = 0;

  virtual persistence::medium& medium_of(const std::filesystem::path&) = 0;
  /// The files of a running or stopped node. Throws if the directory is not a data directory.
  virtual node_files open_node(const std::filesystem::path&) = 0;
  /// A running node may have written a record that it has not synced yet.
  virtual void sync_journal(const std::filesystem::path&) = 0;
  virtual std::unique_ptr<persistence::survivors> open_survivors(const std::vector<std::filesystem::path>&,
                                                                 const progress&) = 0;
  virtual std::filesystem::path canonical(const std::filesystem::path&) = 0;
  /// Throws unless `create` could use the directory.
  virtual void require_usable(const std::filesystem::path&, bool replace) = 0;
  /// Returns where the previous files are, or an empty path. A failure leaves the directory as it was.
  virtual std::filesystem::path create(const persistence::founding&, const checkpoint_writer&) = 0;

  virtual std::int64_t now_ms() = 0;
  virtual void sleep_ms(std::int64_t) = 0;
  virtual std::uint32_t random() = 0;
  /// A problem that does not stop the operation.
  virtual void warn(const std::string&) = 0;
};

}  // namespace troupe::backup
