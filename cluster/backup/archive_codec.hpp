#pragma once
/// The encoding of the archive state, for messages of other folders that contain it.

#include "cluster/backup/archive_state.hpp"
#include "schema/backup.capnp.h"

namespace troupe::backup {

void write_archive_state(wire::ArchiveState::Builder, const archive_state&);
archive_state read_archive_state(wire::ArchiveState::Reader);

}  // namespace troupe::backup
