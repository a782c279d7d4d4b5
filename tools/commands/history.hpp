#pragma once
/// What commands look into: the files of a stopped node, or backups.

#include <CLI/CLI.hpp>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>

#include "cluster/log_record.hpp"
#include "cluster/tree/database.hpp"

namespace troupe::tools {

struct kept_history {
  std::filesystem::path place;     ///< a data-dir, a directory of backups, one of them, or a node's configuration file
  std::filesystem::path key_file;  ///< of the backups; empty: none

  /// As it was right after this transaction; nothing: as it is.
  std::unique_ptr<tree::database> tree_at(std::optional<zxid_t>) const;
  /// From `from` on, oldest first, until `f` returns false. Complains if the log begins later.
  void for_each_record(zxid_t from, const std::function<bool(const log_record&)>& f) const;
};

/// --data, --backup and --key-file, of which one of the first two must be there.
void add_history_options(CLI::App&, kept_history&);

}  // namespace troupe::tools
