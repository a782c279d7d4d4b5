#pragma once
/// A data directory that begins with a state from elsewhere: an import, a backup.
///
/// It belongs to nobody yet: the first node that starts on it makes it its own, whatever its id and ensemble. So the same
/// state can be given to every node of an ensemble, or to one of them, from which the others fetch it.

#include <filesystem>
#include <functional>

#include "cluster/members/history_relation.hpp"
#include "persistence/directory/storage.hpp"

namespace troupe::persistence {

using zab::lineage;

struct founding {
  storage_settings where;  ///< only the directory and the sizes count
  epoch_t epoch = 1;       ///< the last one whose leader may have written something
  /// Other directories get the same state, so no configuration file may let this one decide alone.
  bool among_others = false;
  epoch_t accepted_epoch = 0;  ///< the first leader takes an epoch above this one too
  bool replace = false;        ///< data that the directory has is set aside; otherwise it must be empty
};

/// `fill` writes the checkpoint, which is then read and verified. The files are staged (set_aside.hpp), so an error leaves the
/// directory as it was. Returns where its old files are, or an empty path if there were none. Throws storage_error.
std::filesystem::path found_directory(const founding&, const std::function<lineage(state_store&)>& fill,
                                      volume& = system_volume());
/// Only writes the files, for a caller that stages them itself.
void write_founded_files(const founding&, const std::function<lineage(state_store&)>& fill, volume&);

}  // namespace troupe::persistence
