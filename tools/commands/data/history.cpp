#include "tools/commands/data/history.hpp"

#include <algorithm>

#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/store/log_store.hpp"
#include "tools/commands/backup/command_environment.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/progress_bar.hpp"

namespace troupe::tools {

namespace fs = std::filesystem;
using persistence::zxid_text;

namespace {

bool is_file(const fs::path& place) {
  std::error_code ignored;
  return fs::is_regular_file(place, ignored);
}

/// "STORE/NAME", as `troupe backup list` prints it, or one of its two files.
bool names_backup(const fs::path& place) {
  const auto kind = place.extension();
  return (kind.empty() || kind == ".json" || kind == ".backup") &&
         is_file(fs::path(place).replace_extension(".json")) && is_file(fs::path(place).replace_extension(".backup"));
}

/// A directory is recognized by its content, whichever option named it.
std::filesystem::path path_of(const kept_history& h) { return h.place.empty() ? h.repository.config.to : h.place; }

bool holds_node(const fs::path& place) {
  if (place.empty() || place.native().starts_with("s3://") || is_file(place) || names_backup(place)) return false;
  std::error_code ignored;
  return fs::exists(place / "log", ignored) || persistence::read_directory(place).has_identity ||
         !fs::exists(place, ignored);
}

backup::store store_at(const kept_history& h) {
  auto repository = h.repository;
  const auto path = path_of(h);
  repository.config.to = names_backup(path) ? fs::absolute(path).parent_path() : path;
  complete(repository);
  return open_store(repository);
}

backup::contents backups_in(const kept_history& h, backup::store& from) {
  const auto place = path_of(h);
  command_environment env(h.repository, from);
  auto all = names_backup(place) ? from.list(backup::series_of(place.stem().string()))
                                 : backup::list_own_head(env, h.repository.configured_data());
  for (const auto& problem : all.problems) complain(problem);
  if (names_backup(place)) {
    std::erase_if(all.bases, [&](const backup::manifest& m) { return m.name != place.stem(); });
    all.log.clear();
  }
  if (all.bases.empty())
    throw persistence::storage_error(place.empty() ? "the repository has no base backup"
                                                   : place.string() + ": holds neither a node's data nor backups");
  return all;
}

/// The base backup that has replaced a corrupted file leads on to the later log.
void omit_marked_files(backup::contents& all) {
  auto intact = backup::without_marked_files(all);
  if (intact.bases.empty()) return;
  for (const auto& name : all.corrupted) complain(name + " is left out, because it has failed a restore test");
  all = std::move(intact);
}

}  // namespace

std::unique_ptr<tree::database> kept_history::tree_at(std::optional<zxid_t> zxid) const {
  const auto path = path_of(*this);
  if (holds_node(path)) {
    persistence::stopped_directory directory(path);
    return while_reading("reading the data",
                         [&](const auto& told) { return directory.tree_at(zxid.value_or(directory.last()), told); });
  }
  auto from = store_at(*this);
  const auto all = backups_in(*this, from);
  const backup::moment when{zxid, {}};
  progress_bar bar("reading the backup");
  return backup::restore(from, all, backup::choose_base(all, "", when), when, std::ref(bar))->take_tree();
}

void kept_history::for_each_record(zxid_t first, const std::function<bool(const log_record&)>& f) const {
  const auto path = path_of(*this);
  if (!holds_node(path)) {
    auto from = store_at(*this);
    auto all = backups_in(*this, from);
    omit_marked_files(all);
    if (const auto warning = from.omit_backups_without_key(all); !warning.empty()) complain(warning);
    command_environment env(repository, from);
    backup::warn_of_gaps(env, all, first);
    return backup::for_each_record(from, all, first, f);
  }
  persistence::stopped_directory directory(path);
  if (first != 0 && first <= directory.first())
    complain("the transaction log begins after " + zxid_text(directory.first()));
  directory.for_each_record(first == 0 ? 0 : first - 1, f);
}

void add_history_options(CLI::App& command, kept_history& to) {
  add_place_options(command, to.repository);
  command.add_option("--data", to.place, "the data-dir of a stopped node, instead of a backup repository")
      ->type_name("DATA-DIR")
      ->excludes("--repository")
      ->excludes("--config-file")
      ->excludes("--as-started")
      ->excludes("--zoo-cfg");
}

}  // namespace troupe::tools
