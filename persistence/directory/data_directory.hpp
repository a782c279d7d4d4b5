#pragma once
/// The directory itself: whose it is, who uses it, and how much room its disk has.

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "persistence/store/medium.hpp"
#include "schema/ids.hpp"
#include "schema/levels.hpp"

namespace troupe::persistence {

/// Refuses, without creating anything, a directory that belongs to another node or ensemble, or that holds a log or a
/// checkpoint but does not say whose, or whose data need a higher level than we know. Returns whether it is identified, for good: false if `write_identity` is to be
/// called, as long as there is nothing that it says the owner of.
bool check_identity(const std::filesystem::path& directory, const std::string& ensemble, node_id self,
                    medium& = system_medium());

/// Whose it is, for messages: "node 1 of ensemble 'troupe'", "nobody yet".
std::string describe_owner(const std::filesystem::path& directory, medium& = system_medium());

/// Refuses a path that exists and is no directory. Returns whether it exists.
bool check_directory(const std::filesystem::path& directory);

/// Creates the directory (mode 0700: it holds the ACL digests and data of everybody) if there is none.
void make_directory(const std::filesystem::path& directory);

/// Takes DIR/lock for the life of the result. Refuses, naming the pid, if another process has it.
std::shared_ptr<void> lock_directory(const std::filesystem::path& directory);

/// Writes DIR/identity; the first file after the lock, so that a log without one means that it was lost.
void write_identity(const std::filesystem::path& directory, const std::string& ensemble, node_id self,
                    medium& = system_medium());

/// Log and checkpoint have an identity of their own, so that one which was swapped for another node's is known: its node has
/// forgotten what it acknowledged. Says which is whose; empty if none is another's. One that does not say counts as ours.
std::string foreign_part(const std::filesystem::path& directory);
/// Gives those that have none the identity of the directory.
void identify_parts(const std::filesystem::path& directory, const std::string& ensemble, node_id self);

/// Writes into DIR/identity that what is to come needs this level: releases that know less refuse it then. Nothing to do
/// if it says so already.
void mark_level(const std::filesystem::path& directory, level_t, medium& = system_medium());

/// What mark_level wrote last; 0 if nobody can tell.
level_t marked_level(const std::filesystem::path& directory, medium& = system_medium());

/// For those who only read: refuses data of a later release, which would pass for damaged.
void require_known_level(const std::filesystem::path& directory);

/// DIR/new says that its node has never belonged to an ensemble: whoever makes the directories of a new one writes it, and the first
/// epoch removes it. So nodes that are new are told from those that lost their data.
void mark_new(const std::filesystem::path& directory, medium& = system_medium());
bool is_marked_new(const std::filesystem::path& directory, medium& = system_medium());
void forget_new(const std::filesystem::path& directory, medium& = system_medium());

/// If `have`, which is free, is less than `min_free`: throws where there is no data yet, and returns a warning where there
/// is, whose node can serve and trim its log. Both say the numbers and what to do. Else returns an empty string.
std::string check_free_space(const std::filesystem::path& directory, std::uint64_t have, std::uint64_t min_free,
                             bool has_data);

/// Makes DIR/ballast unless the disk is too small for that. An operator removes it to repair a node whose disk is full.
void create_ballast(const std::filesystem::path& directory, std::uint64_t min_free);
inline constexpr std::uint64_t ballast_bytes = std::uint64_t{64} << 20;

/// A warning if the directory is on another machine's disk; else empty. LMDB maps its files and locks them, which network file
/// systems do only in part.
std::string warn_of_network(const std::filesystem::path& directory);
/// The name of a file system that is reached over a network, by its number in statfs(2); empty: it is none that we know.
std::string_view network_file_system(std::uint64_t type);

std::uint64_t free_bytes(const std::filesystem::path& directory);

/// The directory has another node id, but the same ensemble name and a level that this release knows.
bool is_of_another_member(const std::filesystem::path& directory, const std::string& ensemble, node_id self);
/// Gives such a directory to this node.
void reassign_directory(const std::filesystem::path& directory, node_id self);

}  // namespace troupe::persistence
