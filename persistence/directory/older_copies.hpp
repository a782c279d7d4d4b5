#pragma once
/// What tells an older copy of a data directory from the data of a node that merely lags. The first has forgotten what its node
/// acknowledged, and must not make up a quorum in the absence of who has that (cluster/zab/discovery.cpp).
///
///   DIR/log/original   u64: when the file system made this very file. No program can give a copy the same time. It is made
///                      anew at each start, so that a copy that is written over it does not fit either.
///                      A u8 follows if another node has taken these files: the id of the node whose original they are.
///   DIR/log/reached    for each voter u8 id, i64 zxid: cluster/zab/voters_reach.hpp. It tells of others whose disk was put back
///                      to a snapshot, which keeps the times of files.
///
/// Both are hint files (persistence/store/hint_file.hpp): one that is missing or corrupt says nothing.
/// `reached` is written with each round of pings and never synced: after a power failure it says less.

#include <filesystem>
#include <vector>

#include "cluster/zab/messages.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

/// False where the file system does not know when files were made.
bool is_copy(const std::filesystem::path& directory, medium& = system_medium());
/// These files have all that the node has acknowledged.
void mark_original(const std::filesystem::path& directory, medium& = system_medium());
/// Before another node takes the directory of `owner`. A clone of a block device counts as a copy only through this.
void mark_borrowed(const std::filesystem::path& directory, node_id owner, medium& = system_medium());
/// If the files were only borrowed from `self`, as after a mistyped id, they are its original again.
void return_borrowed(const std::filesystem::path& directory, node_id self, medium& = system_medium());
/// For the operator of a copy that has other voters beside it.
std::string advice_on_copy(const std::filesystem::path& directory);

std::vector<zab::reach> read_reached(const std::filesystem::path& directory, medium& = system_medium());
void write_reached(const std::filesystem::path& directory, const std::vector<zab::reach>&, medium& = system_medium());

}  // namespace troupe::persistence
