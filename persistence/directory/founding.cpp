#include "persistence/directory/founding.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <array>

#include "cluster/tree/compact_row.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/directory/founded_files.hpp"
#include "persistence/directory/history_file.hpp"
#include "persistence/directory/origin.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/log/journaled_log.hpp"
#include "persistence/store/file_io.hpp"
#include "persistence/store/moving.hpp"
#include "persistence/store/slot_file.hpp"

namespace troupe::persistence {

namespace fs = std::filesystem;

namespace {

constexpr auto unfinished = "unfinished";
/// In this order: a directory with an identity is whole.
constexpr std::array parts{"log", "state", mark_file, history_file, origin_file, "identity"};

void require_empty(const fs::path& directory) {
  std::error_code ec;
  for (fs::directory_iterator at(directory, ec), end; !ec && at != end; at.increment(ec)) {
    const auto name = at->path().filename().string();
    if (name == unfinished || name == "lock" || name == "lost+found" || name == "new") continue;
    if (name == "ballast" || name == "last-start" || name == "pause" || name.starts_with("order")) continue;
    if (name.starts_with(set_aside_prefix) || name.starts_with(temporary_prefix)) continue;
    if ((name == "log" || name == "state") && is_empty_store(at->path())) continue;
    if (std::find(parts.begin(), parts.end(), name) != parts.end() && fs::exists(directory / unfinished)) continue;
    throw storage_error(directory.string() + ": is not empty, it has '" + name +
                        "'; use an empty data directory, or move its contents away, as `restore --replace` does");
  }
  if (ec) fail_file(directory, "read", ec.value());
}

/// An identity without a node, which releases refuse that do not know it. The first form has no level: it is for rows that all can read.
std::string nobody(level_t level) {
  if (level < tree::compact_rows_since) return {'\1', '\0'};
  return {static_cast<char>(level), '\0', '\0'};
}

/// For root, who prepares the directory of a service: what is made in it belongs to its owner.
void give_to_owner_of(const fs::path& directory, const fs::path& made) {
  inherit_owner(made, directory);
  for (const auto& entry : fs::recursive_directory_iterator(made)) inherit_owner(entry.path(), directory);
}

/// A directory that root creates, or a new disk, belongs to the owner of the directory above it.
void make_owned_directory(const fs::path& given) {
  const auto directory = (fs::absolute(given) / "").parent_path();
  fs::path walked;
  for (const auto& name : directory.parent_path()) {
    walked /= name;
    std::error_code reported_below;
    if (fs::create_directory(walked, reported_below)) inherit_owner(walked, walked.parent_path());
  }
  make_directory(given);
  struct stat found {};
  if (::stat(directory.c_str(), &found) == 0 && found.st_uid == 0) inherit_owner(directory, directory.parent_path());
}

void move_into_place(const fs::path& directory) {
  const auto made = directory / unfinished;
  for (const auto* part : parts) move_path(made / part, directory / part);
  move_path(made, {});
}

void remove_leftovers(const fs::path& directory) {
  std::error_code ignored;
  if (!fs::exists(directory / unfinished, ignored)) return;
  for (const auto* part : parts) move_path(directory / part, {});
  move_path(directory / unfinished, {});
}

}  // namespace

level_t write_founded_files(const storage_settings& where, medium& on, epoch_t epoch,
                            const std::function<lineage(state_store&)>& fill, bool among_others,
                            epoch_t accepted_epoch) {
  zxid_t checkpoint = 0;
  level_t level = first_level;
  lineage founded;
  {
    lmdb_state state(where.directory / "state", where.map_size_bytes, on);
    founded = fill(state);
    checkpoint = state.zxid();
    if (checkpoint == 0) throw storage_error("cannot create a data directory from a source that has no transaction");
    // All of it is read, and verified.
    state.for_each_row([&](const stored_entry& row) { level = level_in(row).value_or(level); });
  }
  journaled_log log({.directory = where.directory / "log",
                     .map_size_bytes = where.map_size_bytes,
                     .journal_bytes = where.journal_bytes,
                     .flush_bytes = where.flush_bytes},
                    on);
  const std::array<zab::persist_op, 3> begin{zab::set_accepted_epoch{std::max(epoch, accepted_epoch)},
                                             zab::reset_log{checkpoint}, zab::set_current_epoch{epoch}};
  log.write(begin);
  if (among_others) share_origin(where.directory, checkpoint, on);
  write_mark(where.directory, founded.mark, on);
  write_history_file(where.directory, founded.history, on);
  return level;
}

void refuse_unfinished(const fs::path& directory) {
  if (is_half_replaced(directory))
    throw storage_error(directory.string() + ": its data is being replaced; start the node, which finishes that");
  std::error_code ignored;
  if (!fs::exists(directory / unfinished, ignored)) return;
  if (const auto aside = last_set_aside(directory); !aside.empty())
    throw storage_error(directory.string() +
                        ": holds a restore or recovery that did not finish. Its earlier data is in " + aside.string() +
                        "; run the restore again, or `troupe recover --data=" + aside.string() +
                        " --into=" + directory.string() + "`");
  throw storage_error(
      directory.string() +
      ": holds an import or restore that did not finish; run it again, or remove the directory's content");
}

void require_foundable(const fs::path& directory) {
  if (check_directory(directory)) require_empty(directory);
}

bool belongs_to_nobody(const fs::path& directory) {
  const auto identity = slot_file::peek(directory / "identity");
  for (level_t level = first_level; level <= known_level; ++level)
    if (identity == nobody(level)) return true;
  return false;
}

void found_directory(const fs::path& directory, epoch_t epoch, const std::function<void(state_store&)>& fill) {
  found_marked_directory(directory, epoch, [&](state_store& state) {
    fill(state);
    return lineage{.history = {system_medium().fresh_id()}};
  });
}

void found_marked_directory(const fs::path& directory, epoch_t epoch, const std::function<lineage(state_store&)>& fill,
                            bool among_others, epoch_t accepted_epoch) {
  const bool existed = check_directory(directory);
  if (existed) require_empty(directory);
  make_owned_directory(directory);
  auto lock = lock_directory(directory);
  inherit_owner(directory / "lock", directory);
  require_empty(directory);
  try {
    remove_leftovers(directory);
    const auto made = directory / unfinished;
    make_directory(made);
    for (const auto* part : {"log", "state"}) make_directory(made / part);
    storage_settings where;
    where.directory = made;
    const auto level = write_founded_files(where, system_medium(), epoch, fill, among_others, accepted_epoch);
    {
      slot_file identity(made / "identity");
      identity.write(nobody(level), true);  // twice: both slots
      identity.write(nobody(level), true);
    }
    sync_directory(made);
    give_to_owner_of(directory, made);
    move_into_place(directory);
  } catch (...) {
    remove_leftovers(directory);
    std::error_code ignored;
    fs::remove(directory / "lock", ignored);
    if (!existed) fs::remove(directory, ignored);
    throw;
  }
}

}  // namespace troupe::persistence
