#include "persistence/repair/healing.hpp"

#include <algorithm>

#include "persistence/directory/data_directory.hpp"
#include "persistence/lmdb/lmdb_trial.hpp"
#include "persistence/log/high_water.hpp"
#include "persistence/store/slot_file.hpp"

namespace troupe::persistence {

namespace {

enum class step : char { none = 0, moving = 1, moved = 2, dropping = 3 };
constexpr char looked_at = 3;  ///< in DIR/suspect
constexpr std::size_t most_words = slot_file::max_payload - 1;

std::filesystem::path note_of(const std::filesystem::path& directory) { return directory / "recovering"; }
std::filesystem::path suspicion_of(const std::filesystem::path& directory) { return directory / "suspect"; }

/// The first byte of a note; 0: there is none. One that can't be read says no more than that it was there.
char peek(const std::filesystem::path& note, char unreadable, medium& on) {
  try {
    auto found = slot_file::peek(note, on);
    return found && !found->empty() ? found->front() : '\0';
  } catch (const data_damage&) {
    return unreadable;
  }
}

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
  if (peek(note, '\0', on) == 0) return;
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
  write_note(note_of(directory), static_cast<char>(step::moved), "", on);
}

void set_aside(const std::filesystem::path& directory, const std::string& why, bool with_identity, medium& on) {
  auto at = static_cast<step>(peek(note_of(directory), static_cast<char>(step::moving), on));
  if (at == step::none || at == step::moved) {
    const bool keep = at == step::none || was_whole(directory, on);
    if (keep) on.move(directory / "damaged", {});
    at = keep ? step::moving : step::dropping;
  }
  // Also when an earlier start wrote the note: it may not be durable, or not readable.
  write_note(note_of(directory), static_cast<char>(at), why, on);
  if (with_identity) on.move(directory / "identity", directory / "damaged" / "identity");
  finish_moving(directory, at == step::moving, on);
}

std::string words_for(const storage_settings& s, const std::string& why) {
  return why + ": this node has set its log and checkpoint aside, in " + (s.directory / "damaged").string() +
         ", and copies the data from its peers. It does not vote until then; no action is needed";
}

/// Only files that end a reader too are to blame: a bug that ends all nodes must not cost them their data.
void open_stores_warily(const storage_settings& s, medium& on, storage& out) {
  if (const auto note = crash_note_of(s.directory); on.exists(note)) {
    for (const auto* part : {"log", "state"}) require_readable(s.directory / part);
    on.move(note, {});
  }
  open_stores(s, on, out);
}

/// Damage that the node can live with, or be rid of with the help of others.
void look_for_damage(const storage_settings& s, bool everywhere, medium& on, storage& out) {
  auto checkpoint = out.state->zxid();
  auto damaged = out.log->damaged(everywhere ? out.log->state().base : checkpoint);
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
  if (std::max(out.database->level(), marked_level(s.directory, on)) < level_since("Zab.recordsWanted"))
    throw data_damage(what);
  out.healing = what + ": this node fetches them from its peers, and does not vote until then";
  out.damaged = std::move(damaged);
}

}  // namespace

bool identify_or_heal(const storage_settings& s, medium& on) {
  try {
    return check_identity(s.directory, s.ensemble, s.self, on);
  } catch (const data_damage& e) {
    if (!s.heals) throw;
    set_aside(s.directory, e.found(), true, on);
    return false;
  }
}

std::string heal_if_swapped(const storage_settings& s) {
  const auto why = foreign_part(s.directory);
  if (why.empty()) return {};
  if (!s.heals) throw data_damage(why);
  set_aside(s.directory, why, false, system_medium());
  return words_for(s, why);
}

void open_stores_or_heal(const storage_settings& s, medium& on, storage& out) {
  const auto request = s.directory / "resync";
  if (!s.heals && on.exists(request))
    throw storage_error(request.string() +
                        ": this node is a quorum by itself, so it has no peer to copy from; delete that file");
  if (!s.heals) return open_stores_warily(s, on, out);
  const auto note = note_of(s.directory);
  make_note_durable(note, on);
  auto at = static_cast<step>(peek(note, static_cast<char>(step::moved), on));
  if (at == step::moving || at == step::dropping) finish_moving(s.directory, at == step::moving, on);

  auto begin_anew = [&](const std::string& why) {
    out.log.reset(), out.state.reset(), out.database.reset();
    set_aside(s.directory, why, false, on);
    open_stores(s, on, out);
    out.healing = words_for(s, why);
  };
  const auto suspicion = peek(suspicion_of(s.directory), static_cast<char>(damage::suspected), on);
  if (on.exists(request)) {
    begin_anew(request.string() + ": the operator has asked for the data of the other nodes");
    on.move(request, {});
  } else if (suspicion == static_cast<char>(damage::beyond_mending)) {
    begin_anew(s.directory.string() + ": corruption was detected before the restart");
  } else {
    try {
      open_stores_warily(s, on, out);
      look_for_damage(s, suspicion != 0, on, out);
    } catch (const data_damage& e) {
      begin_anew(e.found());
    }
  }
  if (suspicion == static_cast<char>(damage::suspected) && out.healing.empty())
    write_note(suspicion_of(s.directory), looked_at, "", on);
  else if (suspicion != 0 && suspicion != looked_at)
    on.move(suspicion_of(s.directory), {});

  if (peek(note, static_cast<char>(step::moved), on) == 0) return;
  out.lost = out.log->state().current_epoch == 0;
  if (!out.lost) on.move(note, {});
}

std::filesystem::path crash_note_of(const std::filesystem::path& directory) { return directory / "log" / "crashed"; }

void note_damage(const std::filesystem::path& directory, damage what, medium& on) {
  if (what == damage::none) return;
  const auto file = suspicion_of(directory);
  // Where everything was looked at and nothing found, the next start would not find it either.
  if (peek(file, looked_at, on) == looked_at) what = damage::beyond_mending;
  write_note(file, static_cast<char>(what), "", on);
}

}  // namespace troupe::persistence
