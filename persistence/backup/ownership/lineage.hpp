#pragma once
/// Whose data a base backup or a log file holds, and what a restore may chain together. Pure.

#include <string>
#include <string_view>
#include "cluster/members/history_relation.hpp"
#include "persistence/backup/repository/manifest.hpp"
#include "persistence/directory/founding.hpp"

namespace troupe::backup {

using zab::lineage;
using zab::relation;
using zab::restore_id;

inline lineage lineage_of(const manifest& base) { return {base.history, base.timeline}; }

/// An id that every machine derives from the same text. Never 0.
std::uint64_t derived_id(std::string_view text);
/// Stands in for the unknown history of data that belongs to this repository. It outlasts every backup. Unknown for the id 0.
zab::history_identity repository_ancestor(std::uint64_t repository_id);
/// The parent of an ensemble that is restored from this backup. A backup without an id is identified by its checksum.
zab::history_identity parent_identity(const manifest&, std::uint64_t repository_id = 0);
std::string history_id_text(const zab::history_identity&);

/// The label of a log file has these lines: the identity, the mark, and, if the file begins an epoch, the epoch id of the transaction
/// before the file. Empty if no id is known.
std::string to_label(const lineage&, epoch_id previous);
/// 0 if the label has none.
epoch_id previous_epoch_id(std::string_view label);
/// Throws std::runtime_error if the label is malformed.
lineage parse_label(std::string_view);
/// Throws std::runtime_error if a log file with this label must not be applied to the base backup.
void require_log_of(const manifest&, std::string_view label);

}  // namespace troupe::backup
