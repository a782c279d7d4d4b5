#pragma once
/// What commands look into: the files of a stopped node, or backups.

#include <CLI/CLI.hpp>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>

#include "cluster/log_record.hpp"
#include "cluster/tree/database.hpp"
#include "tools/commands/backup/backup_place.hpp"

namespace troupe::tools {

struct kept_history {
  /// A data-dir, or what names a repository, or one base backup in a directory. Empty: `repository` has commands or a
  /// configuration file.
  std::filesystem::path place;
  backup_place repository;

  bool is_named() const { return !place.empty() || repository.is_named(); }
  /// As it was right after this transaction; nothing: as it is.
  std::unique_ptr<tree::database> tree_at(std::optional<zxid_t>) const;
  /// From `from` on, oldest first, until `f` returns false. Complains if the log begins later.
  void for_each_record(zxid_t from, const std::function<bool(const log_record&)>& f) const;
};

/// --data, or the options that name a repository.
void add_history_options(CLI::App&, kept_history&);

}  // namespace troupe::tools
