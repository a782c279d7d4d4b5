#pragma once
/// What a node does about data that can't be trusted, if there are others who can give it theirs.
///
/// A record behind the checkpoint that can't be read stays where it is: others may have it (cluster/zab/mending.hpp). One that
/// the checkpoint covers is trimmed away. Anything else is set aside, all of it, and the node begins without data: it
/// has forgotten what it acknowledged and promised, and counts in no quorum of discovery until it has entered an epoch with
/// everything that was committed (peer_state::lost). So whatever was acknowledged is still decided by those that have it.
///
/// Outdated data that leaves no room for the snapshot of a serving leader (damage::superseded) goes the same way, but is removed,
/// and by the process that has decided so. At a later start the disk may have room, and the quorum may need the data.
///
///   DIR/damaged/     log/, state/ and identity as they were found: one copy, of the last time that the node was whole.
///                    After DIR/resync it also has the files that name the ensemble
///   DIR/damaged-TIME the DIR/damaged of an earlier resync, which may have the only copy of some writes
///   DIR/recovering   slot_file: u8 1 while they are moved (3: dropped, since they were no more than a part of what others
///                    have), 2 then; text: why. Written before the first is moved. It counts as long as the log has entered no
///                    epoch, and is removed at the first start after that.
///   DIR/suspect      u8 damage (log_store.hpp): why the node ended; 3: all was looked at, and nothing found
///   DIR/log/crashed  empty: the node died of a signal, so that LMDB's files are tried before they are opened (lmdb_trial.hpp)
///
/// A crash between any two of these steps leaves what the next start finishes. That start syncs DIR/recovering before it acts on it.

#include "persistence/directory/storage.hpp"

namespace troupe::persistence {

/// Moves both stores and these files to DIR/damaged, and returns the warning for the operator.
std::string set_stores_aside(const std::filesystem::path& directory, const std::string& why,
                             const std::vector<const char*>& more, volume&);

/// Deletes both stores to make room for a snapshot, and returns the warning for the operator.
std::string discard_stores(const std::filesystem::path& directory, volume&);

/// open_stores, and what is told above. Fills in `lost`, `damaged` and `healing`.
void open_stores_or_heal(const storage_settings&, volume&, storage&);

/// A repair sets aside only the stores, but a resync also the files that say whose they are.
bool was_given_up(const std::filesystem::path& damaged, medium&);

/// For the next start, from a node that ends because of its data.
void note_damage(const std::filesystem::path& directory, damage, medium& = system_medium());

}  // namespace troupe::persistence
