#pragma once
/// How much memory a node may use, and what follows for the bounds of its ports.

#include <cstddef>
#include <filesystem>
#include <string>

#include "actors/gateway/options.hpp"
#include "cluster/commit/commit_processor.hpp"

namespace troupe {

struct memory_limit {
  std::size_t bytes = 0;
  std::string reason;  ///< "the machine's limit", "the limit of the cgroup ..."
};

/// The least of what the machine has and what the cgroups of this process allow, version 1 or 2, from its own up to the root.
/// `root`: where /proc and /sys are; tests have their own.
memory_limit find_memory_limit(const std::filesystem::path& root = "/");

/// Lowers what all clients of a port together may make it keep, so that `ports` of them at their bounds leave half of the memory for
/// the tree and all else. Never raises a bound.
void fit_to_memory(gateway::options&, std::size_t memory_bytes, std::size_t ports);

/// How far a node's disk may fall behind the commits, which it keeps in memory meanwhile.
std::size_t max_unsynced_bytes(std::size_t memory_bytes);

/// How much a node may hold twice for a moment: changes on their way into a checkpoint, or a tree beside its replacement.
std::size_t max_transient_bytes(std::size_t memory_bytes);

/// Lowers the bound for replies that are built in one turn, before a port sees them.
void fit_to_memory(commit::settings&, std::size_t memory_bytes);

}  // namespace troupe
