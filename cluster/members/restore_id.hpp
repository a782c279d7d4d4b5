#pragma once
/// The id of a restore or a recovery, which the new data directories keep as their mark (DIR/restored).
/// Its text is [drill:]NAME[-in-SERIES][-at-ZXID][-epoch-EPOCH]. An operator may choose a bare name.

#include <cstdint>
#include <optional>
#include <string>

#include "schema/ids.hpp"

namespace troupe::zab {

/// Zxids are signed, and the new ensemble needs room for its own elections.
inline constexpr epoch_t highest_first_epoch = 0x7ff00000;
inline constexpr auto lone_clone_prefix = "clone:";

struct restore_id {
  restore_id() = default;
  /// Files, manifests and Hellos have the text. Any text is an id, whose text() is the same again: a malformed part stays in the name.
  restore_id(const std::string& text);
  restore_id(const char* text) : restore_id(std::string(text)) {}

  /// It is part of the id, because the id also reaches the nodes that join with an empty data directory.
  bool drill = false;
  std::string name{};
  /// The series of the backup, or from 0.11.0 its counter. After a fork, a zxid alone no longer names one transaction.
  std::optional<std::uint64_t> series{};
  std::optional<zxid_t> zxid{};
  /// With it each machine gets the same epoch, whatever its clock and the repository say by then.
  std::optional<epoch_t> epoch{};

  std::string text() const;
  bool empty() const { return *this == restore_id(); }  ///< no restore or recovery has begun the history
  /// A single clone of a member fences nobody, and is not the successor of its original in a backup repository.
  bool is_lone_clone() const { return name.starts_with(lone_clone_prefix); }
  bool has_malformed_epoch() const;
  bool operator==(const restore_id&) const = default;
};

}  // namespace troupe::zab
