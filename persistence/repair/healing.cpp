#include "persistence/repair/healing.hpp"

#include <algorithm>

#include "base/clock.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/lmdb/lmdb_trial.hpp"
#include "persistence/log/high_water.hpp"
#include "persistence/store/slot_file.hpp"

namespace troupe::persistence {

namespace {

enum class step : char { none = 0, moving = 1, moved = 2, dropping = 3 };
constexpr char looked_at = 3;  ///< in DIR/suspect
constexpr std::size_t most_words = slot_file::max_payload - 1;

void write_note(const std::filesystem::path& note, char what, std::string_view why, medium& on) {
  try {
    slot_file::peek(note, on);
  } catch (const data_damage&) {
    on.move(note, {});
  }
  slot_file file(note, on);
  auto text = what + std::string(why.substr(0, most_words));
  file.write(text, true);
  file.write(text, true);
  on.sync_directory(note.parent_path());
}

/// An interrupted start may have left the note in the page cache only. A power failure would then lose the note but keep
/// what this start does because of it, and the node would take itself for a new one instead of one that lost its data.
void make_note_durable(const std::filesystem::path& note, medium& on) {
  const slot_file synced_by_opening(note, on);
  on.sync_directory(note.parent_path());
}

/// Whether the log had entered an epoch: else it is a part of what the others have, and of no use to anybody.
bool was_whole(const std::filesystem::path& directory, medium& on) {
  try {
    auto mark = high_water::peek(directory / "log", on);
    return mark && mark->current_epoch > 0;
  } catch (const data_damage&) {
    return true;
  }
}

void finish_moving(const std::filesystem::path& directory, bool keep, medium& on) {
  for (auto part : {"log", "state"}) on.move(directory / part, keep ? directory / "damaged" / part : "");
  write_note(directory / repair_file, static_cast<char>(step::moved), "", on);
}

/// A note that cannot be read says no more than that it was there.
step step_of(const directory_state& found, step unreadable) {
  return static_cast<step>(found.repair_step.or_if_corrupt(static_cast<char>(unreadable)));
}

/// Data from before a resync may have the only copy of some writes, so it is kept. It cannot stay in DIR/damaged, where it would say
/// that the operator has given up the present data. A corrupt copy is deleted, because the node has since copied everything that was
/// committed, and a failing disk would otherwise fill up with such copies. Returns a sentence for the warning.
std::string clear_damaged_folder(const std::filesystem::path& directory, volume& on) {
  const auto damaged = directory / "damaged";
  if (!on.exists(damaged)) return {};
  if (!was_given_up(damaged, on)) {
    on.move(damaged, {});
    return ". It has also deleted the corrupt copy in " + damaged.string();
  }
  for (auto time_ms = on.now_ms();; ++time_ms) {
    const auto kept = directory / ("damaged-" + utc_text(time_ms));
    if (on.exists(kept)) continue;
    on.move(damaged, kept);
    return ". Its data from before the last resync has moved to " + kept.string();
  }
}

void open_or_create_stores(const storage_settings& s, volume& on, storage& out) {
  for (const auto* part : {"log", "state"}) on.make_directory(s.directory / part);
  open_stores(s, on, out);
}

/// Only files that end a reader too are to blame: a bug that ends all nodes must not cost them their data.
void open_stores_warily(const storage_settings& s, volume& on, storage& out) {
  if (read_directory(s.directory, on).has_crashed) {
    for (const auto* part : {"log", "state"}) require_readable(s.directory / part);
    on.move(s.directory / crash_file, {});
  }
  open_or_create_stores(s, on, out);
}

/// Damage that the node can live with, or be rid of with the help of others.
void look_for_damage(const storage_settings& s, bool everywhere, storage& out) {
  auto checkpoint = out.state->zxid();
  // The replay has verified the records up to the tree's zxid.
  auto damaged = out.log->damaged(everywhere ? out.log->state().base : out.database->zxid());
  if (damaged.empty()) return;
  auto place = (s.directory / "log").string() + ": ";
  if (damaged.front() <= checkpoint) {
    out.log->trim(checkpoint);
    out.log->write({});
    out.healing = place + "trimmed corrupt records from " + zxid_text(damaged.front()) +
                  " on; the checkpoint covers them, so nothing is lost";
  }
  std::erase_if(damaged, [&](zxid_t zxid) { return zxid <= checkpoint; });
  if (damaged.empty()) return;
  auto what =
      place + std::to_string(damaged.size()) + " records are corrupt, the first is " + zxid_text(damaged.front());
  out.healing = what + ": this node fetches them from its peers, and does not vote until then";
  out.damaged = std::move(damaged);
}

}  // namespace

std::string set_stores_aside(const std::filesystem::path& directory, const std::string& why,
                             const std::vector<const char*>& more, volume& on) {
  std::string of_damaged;
  auto at = step_of(read_directory(directory, on), step::moving);
  if (at == step::none || at == step::moved) {
    const bool keep = at == step::none || was_whole(directory, on);
    if (keep) of_damaged = clear_damaged_folder(directory, on);
    at = keep ? step::moving : step::dropping;
  }
  // Also when an earlier start wrote the note: it may not be durable, or not readable.
  write_note(directory / repair_file, static_cast<char>(at), why, on);
  // After a repair these files still describe the stores in DIR/damaged, and after a resync they do not.
  const bool keeps_more = at == step::moving || !was_given_up(directory / "damaged", on);
  for (const auto* name : more) on.move(directory / name, keeps_more ? directory / "damaged" / name : "");
  finish_moving(directory, at == step::moving, on);
  return why + ": this node has set its log and checkpoint aside, in " + (directory / "damaged").string() +
         ", and copies the data from its peers. It does not vote until then; no action is needed" + of_damaged;
}

std::string discard_stores(const std::filesystem::path& directory, volume& on) {
  const auto of_damaged = clear_damaged_folder(directory, on);
  write_note(directory / repair_file, static_cast<char>(step::dropping), "no room for a snapshot", on);
  finish_moving(directory, false, on);
  return directory.string() +
         ": this node has discarded its outdated log and checkpoint to make room for the leader's snapshot, and does "
         "not vote until it has copied that" +
         of_damaged;
}

void open_stores_or_heal(const storage_settings& s, volume& on, storage& out) {
  if (!s.heals) return open_stores_warily(s, on, out);
  const auto found = read_directory(s.directory, on);
  const auto note = s.directory / repair_file;
  if (step_of(found, step::none) != step::none) make_note_durable(note, on);
  const auto at = step_of(found, step::moved);
  if (at == step::moving || at == step::dropping) finish_moving(s.directory, at == step::moving, on);

  bool is_repairing = at != step::none;
  const auto begin_anew = [&](const std::string& why) {
    out.log.reset();
    out.state.reset();
    out.database.reset();
    out.healing = set_stores_aside(s.directory, why, {}, on);
    is_repairing = true;
    open_or_create_stores(s, on, out);
  };
  const auto suspicion = found.suspicion.or_if_corrupt(static_cast<char>(damage::suspected));
  if (suspicion == static_cast<char>(damage::beyond_mending) && out.healing.empty()) {
    begin_anew(s.directory.string() + ": corruption was detected before the restart");
  } else {
    try {
      open_stores_warily(s, on, out);
      look_for_damage(s, suspicion != 0, out);
    } catch (const data_damage& e) {
      begin_anew(e.found());
    }
  }
  if (suspicion == static_cast<char>(damage::suspected) && out.healing.empty())
    write_note(s.directory / suspicion_file, looked_at, "", on);
  else if (suspicion != 0 && suspicion != looked_at)
    on.move(s.directory / suspicion_file, {});

  if (!is_repairing) return;
  if (out.log->state().current_epoch != 0) return on.move(note, {});
  // Data that the operator has given up is not lost, and must not keep the node from taking that of a restored peer.
  out.lost = !was_given_up(s.directory / "damaged", on);
}

bool was_given_up(const std::filesystem::path& damaged, medium& on) {
  return read_directory(damaged, on).origin->has_value();
}

void note_damage(const std::filesystem::path& directory, damage what, medium& on) {
  if (what == damage::none) return;
  // Where everything was looked at and nothing found, the next start would not find it either.
  if (what == damage::suspected && read_directory(directory, on).suspicion.or_if_corrupt(looked_at) == looked_at)
    what = damage::beyond_mending;
  write_note(directory / suspicion_file, static_cast<char>(what), "", on);
}

}  // namespace troupe::persistence
