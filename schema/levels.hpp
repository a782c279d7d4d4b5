#pragma once
/// Feature levels: how releases of Troupe serve together.
///
/// A release knows every level up to `known_level`. The ensemble's level is replicated state, and only grows. A new ensemble begins at
/// the highest level that its members allow. Later it rises only by `troupe raise-feature-level` (cluster/commit/prepare_level.cpp).
/// What the release before would not understand, or would silently lose, may be written only from its level on. So a node can go
/// back to the release before as long as the level was not raised.
///
/// To add a field, a message, a row of a checkpoint, or another meaning of one of them, give it a line in `level_table`.
/// The release's first line of a new level raises `known_level`. The code that writes it asks `level_since`.

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe {

using level_t = std::uint16_t;

/// The level of an empty tree. Stored data can be at any level from here on.
inline constexpr level_t first_level = 1;
/// Every peer knows this level, so its formats are written whatever the level of the tree is.
inline constexpr level_t base_level = 8;
/// The highest level of this release.
inline constexpr level_t known_level = 10;
/// From this level on, a block of the journal may be written before the previous one is durable (persistence/log/journal.hpp).
/// The journal is not described in schema/*.capnp, so it has no line in `level_table`.
inline constexpr level_t overlapping_syncs_level = 9;

struct level_row {
  /// As schema/*.capnp names it: "Struct.field", "Struct.field: another meaning", or "Struct: another form".
  std::string_view what;
  level_t since;
};

/// Everything that came after the schema of `base_level` (tests/schema/base_level_schema.hpp). A field which the release before may
/// safely ignore has `base_level`.
inline constexpr level_row level_table[] = {
    {"Hello.release", base_level},
    {"Transaction.previousZxid", 10},
    // Secret session passwords.
    {"OpenSession.secret", 10},
    {"StateSession.secret", 10},
    {"StateSession.secretIsWaived", 10},
    // The outcomes of the library's writes.
    {"Request.isNumbered", base_level},
    {"Transaction.call", 10},
    {"Transaction.callOp", 10},
};

/// For the log of a node that can't take part any more.
inline std::string too_old_for(level_t ensemble, level_t known) {
  return "the ensemble is at level " + std::to_string(ensemble) + ", and this release of Troupe knows level " +
         std::to_string(known) + ": start a newer release on this node";
}

/// From which level on `what` may be written. It must stand in the table: else this does not compile.
consteval level_t level_since(std::string_view what) {
  for (auto& row : level_table)
    if (row.what == what) return row.since;
  throw "level_table has no such line";
}

}  // namespace troupe
