#pragma once
/// The id of a restore or a recovery, which the new data directories keep as their mark (DIR/restored).
/// Its text is [drill:]NAME[-in-SERIES][-at-ZXID][-epoch-EPOCH]. An operator may choose a bare name.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "schema/ids.hpp"

namespace troupe::backup {

/// Zxids are signed, and the new ensemble needs room for its own elections.
inline constexpr epoch_t highest_first_epoch = 0x7ff00000;

struct restore_id {
  bool drill = false;
  std::string name{};
  /// The counter of the series. After a fork, a zxid alone no longer names one transaction.
  std::optional<std::uint64_t> series{};
  std::optional<zxid_t> zxid{};
  /// With it each machine gets the same epoch, whatever its clock and the repository say by then.
  std::optional<epoch_t> epoch{};

  std::string text() const;
};

/// The result's text() is `text` again. Throws invalid_request if the text has an epoch that is not valid.
restore_id parse_restore_id(std::string_view text);

}  // namespace troupe::backup
