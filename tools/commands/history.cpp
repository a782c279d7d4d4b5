#include "tools/commands/history.hpp"
#include "persistence/store/log_store.hpp"

#include "persistence/backup/restoring.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "tools/commands/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/progress_bar.hpp"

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

bool holds_node(const fs::path& place) {
  if (is_file(place) || names_backup(place)) return false;
  std::error_code ignored;
  return fs::exists(place / "log", ignored) || fs::exists(place / "identity", ignored) || !fs::exists(place, ignored);
}

backup::store store_at(const kept_history& h) {
  backup_place place;
  if (names_backup(h.place))
    place.config.to = fs::absolute(h.place).parent_path();
  else if (is_file(h.place))
    place.config_file = h.place;
  else
    place.config.to = h.place;
  complete(place);
  if (!h.key_file.empty()) place.config.key_file = h.key_file;
  return open_store(place.config);
}

backup::contents backups_in(const fs::path& place, backup::store& from) {
  auto all = from.list();
  for (const auto& problem : all.problems) complain(problem);
  if (names_backup(place)) {
    std::erase_if(all.bases, [&](const backup::manifest& m) { return m.name != place.stem(); });
    all.log.clear();
  }
  if (all.bases.empty()) throw persistence::storage_error(place.string() + ": holds neither a node's data nor backups");
  return all;
}

}  // namespace

std::unique_ptr<tree::database> kept_history::tree_at(std::optional<zxid_t> zxid) const {
  if (holds_node(place)) {
    persistence::stopped_directory directory(place);
    return while_reading("reading the data",
                         [&](const auto& told) { return directory.tree_at(zxid.value_or(directory.last()), told); });
  }
  auto from = store_at(*this);
  const auto all = backups_in(place, from);
  const backup::moment when{zxid, {}};
  progress_bar bar("reading the backup");
  return backup::restore(from, all, wanted(all, "", when), when, nullptr, std::ref(bar))->take_tree();
}

void kept_history::for_each_record(zxid_t first, const std::function<bool(const log_record&)>& f) const {
  if (!holds_node(place)) {
    auto from = store_at(*this);
    return backup::for_each_record(from, backups_in(place, from), first, f);
  }
  persistence::stopped_directory directory(place);
  if (first != 0 && first <= directory.first()) complain("the log begins behind " + zxid_text(directory.first()));
  directory.for_each_record(first == 0 ? 0 : first - 1, f);
}

void add_history_options(CLI::App& command, kept_history& to) {
  auto* data = command.add_option("--data", to.place, "the data-dir of a stopped node")->type_name("DATA-DIR");
  auto* backup = command
                     .add_option("--backup", to.place,
                                 "or backups: their directory, one of them (DIR/NAME), or the configuration file\nof a "
                                 "node that says where they are")
                     ->type_name("DIR")
                     ->excludes(data);
  command.add_option("--key-file", to.key_file, "if they are encrypted")->type_name("FILE")->needs(backup);
}

}  // namespace troupe::tools
