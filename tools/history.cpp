#include "tools/history.hpp"
#include "persistence/log_store.hpp"

#include "persistence/backup/restoring.hpp"
#include "persistence/stopped_directory.hpp"
#include "tools/backup_place.hpp"
#include "tools/commands.hpp"

namespace troupe::tools {

namespace fs = std::filesystem;
using persistence::zxid_text;

namespace {

bool holds_node(const fs::path& place) {
  std::error_code ignored;
  return fs::exists(place / "log", ignored) || fs::exists(place / "identity", ignored) || !fs::exists(place, ignored);
}

backup::contents backups_in(const fs::path& place, backup::store& from) {
  auto all = from.list();
  for (const auto& problem : all.problems) complain(problem);
  if (all.bases.empty()) throw persistence::storage_error(place.string() + ": holds neither a node's data nor backups");
  return all;
}

backup::store store_at(const kept_history& h) {
  backup_config config;
  config.to = h.place;
  config.key_file = h.key_file;
  return open_store(config);
}

}  // namespace

std::unique_ptr<tree::database> kept_history::tree_at(std::optional<zxid_t> zxid) const {
  if (holds_node(place)) {
    persistence::stopped_directory directory(place);
    return directory.tree_at(zxid.value_or(directory.last()));
  }
  auto from = store_at(*this);
  const auto all = backups_in(place, from);
  const backup::moment when{zxid, {}};
  return backup::restore(from, all, wanted(all, "", when), when)->take_tree();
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
  auto* backup =
      command.add_option("--backup", to.place, "or a directory of backups")->type_name("DIR")->excludes(data);
  command.add_option("--key-file", to.key_file, "if they are encrypted")->type_name("FILE")->needs(backup);
}

}  // namespace troupe::tools
