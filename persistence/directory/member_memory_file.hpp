#pragma once
/// DIR/log/memory: for each member u8 id, u64 bytes, u64 version (cluster/health/member_memory.hpp). It is a hint file
/// (persistence/store/hint_file.hpp): a node without it learns the figures from its leader.

#include <filesystem>
#include <vector>

#include "cluster/health/node_health.hpp"
#include "persistence/store/medium.hpp"

namespace troupe::persistence {

std::vector<health::member_memory> read_member_memories(const std::filesystem::path& directory, medium&);
void write_member_memories(const std::filesystem::path& directory, const std::vector<health::member_memory>&, medium&);

}  // namespace troupe::persistence
