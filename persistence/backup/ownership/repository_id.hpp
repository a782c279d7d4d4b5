#pragma once
/// The object `repository.id` tells a repository from an empty directory in its place, such as a mount point without its mount.
/// It holds 16 hexadecimal digits and a newline. Release 0.2 ignores it.

#include <cstdint>
#include <optional>

#include "persistence/backup/repository/store.hpp"

namespace troupe::backup {

inline constexpr auto repository_id_name = "repository.id";

/// Nothing if the object is absent, corrupted or frozen. Throws persistence::storage_error if the repository cannot be read.
std::optional<std::uint64_t> read_repository_id(const store&);
void write_repository_id(store&, std::uint64_t id);
/// Throws repository_changed if the repository has another id, and persistence::storage_error if it has none. Needs no listing.
void require_repository_id(const store&, std::uint64_t id);
/// Only `troupe backup init` makes a place a repository, because an empty place may be a mount point without its mount. A place with
/// backups is one too, because earlier releases wrote them without an id.
bool is_repository(const std::vector<std::string>& names);
/// Throws the error for any other place.
[[noreturn]] void refuse_non_repository();
/// An empty directory in the place of the known repository is a mount point without its mount, or a repository that was deleted.
/// Throws persistence::storage_error if neither an id was `found` nor the base backup of the `known` repository is listed.
void require_presence(const contents&, std::optional<std::uint64_t> found, std::uint64_t known,
                      const std::string& known_base);
std::string repository_id_text(std::uint64_t id);

}  // namespace troupe::backup
