#pragma once
/// Which history a data directory, a peer or a backup belongs to. Zxids and epochs cannot tell, because every ensemble uses the same.
///
/// A history gets a random id when it begins: at a bootstrap, a restore, a recovery, an import, or the first start of a standalone
/// node. A history that begins with the data of another history records that parent, and the parent's ancestors.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::zab {

struct ancestor {
  std::uint64_t id = 0;
  zxid_t branch_zxid = 0;  ///< The last transaction of the ancestor that its child has inherited.

  bool operator==(const ancestor&) const = default;
};

/// Older ancestors are forgotten, so that an identity fits into a Hello.
inline constexpr std::size_t max_ancestors = 32;

struct history_identity {
  std::uint64_t id = 0;               ///< 0: unknown, as in data and backups of earlier releases.
  std::vector<ancestor> ancestors{};  ///< The parent first.

  bool operator==(const history_identity&) const = default;

  /// The identity of a history that continues this one after `branch_zxid`. An unknown parent is not recorded.
  history_identity child(std::uint64_t child_id, zxid_t branch_zxid) const;
  bool descends_from(std::uint64_t other) const;
  /// "ID PARENT@ZXID GRANDPARENT@ZXID", in hexadecimal.
  std::string text() const;
};

/// Returns nothing unless the entire text is well-formed.
std::optional<history_identity> parse_history_identity(std::string_view text);

}  // namespace troupe::zab
