#pragma once
/// A medium as the owner of a whole data directory needs it: with directories, locks and free space. The stores need only `medium`.

#include "persistence/store/medium.hpp"

namespace troupe::persistence {

/// Failures throw storage_error.
class volume : public medium {
 public:
  /// False if there is nothing of this name. Refuses a path that is not a directory.
  virtual bool has_directory(const std::filesystem::path&) const = 0;
  virtual std::vector<std::string> list(const std::filesystem::path& directory) const = 0;
  /// True for an empty directory, and for a disk without regular files, which may have a `lost+found`.
  virtual bool is_empty_store(const std::filesystem::path&) const = 0;
  virtual std::uint64_t free_bytes(const std::filesystem::path& directory) const = 0;
  /// Since 1970, for the names of folders.
  virtual std::int64_t now_ms() const = 0;

  /// Durably, if there is none.
  virtual void make_directory(const std::filesystem::path&) = 0;
  /// The same for a command. What root creates belongs to the owner of the directory above it.
  virtual void make_owned_directory(const std::filesystem::path&) = 0;
  /// If root runs this, the path and everything below it get the owner of the directory above it.
  virtual void give_to_owner(const std::filesystem::path&) = 0;

  enum class lock_kind : std::uint8_t {
    exclusive,  ///< of a node, or of a command that moves the data
    staging     ///< keeps nodes and other replacements out, but admits commands that only read
  };
  /// Held for the life of the result. Refuses, and names the holder, if the directory is in use.
  virtual std::shared_ptr<void> lock(const std::filesystem::path& directory, lock_kind) = 0;
};

/// The same object as system_medium().
volume& system_volume();

}  // namespace troupe::persistence
