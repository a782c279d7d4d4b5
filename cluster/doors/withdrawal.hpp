#pragma once
/// The last withdrawal of access, as the ensemble stores it, and whether the files of a node include it.
///
/// A deployment is an entry in the history of its directory (tools/deployment/history.hpp). The znode has a line "FIRST ENTRY" for each
/// directory that has withdrawn access: FIRST is the first entry of that directory's history, and ENTRY is the withdrawal. A node whose
/// history has FIRST but lacks ENTRY would admit somebody whom the other nodes refuse.

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/levels.hpp"

namespace troupe::doors {

/// Only superusers can write below /zookeeper/config.
inline constexpr std::string_view withdrawal_path = "/zookeeper/config/withdrawal";
/// A node of an earlier release would ignore the znode, and go on serving.
inline constexpr level_t withdrawal_level = 10;

/// What `troupe apply` has recorded beside the files with which a node runs. It is empty for files that were made by hand.
struct deployed_history {
  std::vector<std::string> entries{};  ///< the oldest first
  std::string ended{};         ///< the entry of the last withdrawal that has reached all machines but the skipped ones
  std::string undone{};        ///< a withdrawal that `entries` lacks, and that the operator has chosen to overwrite
  bool is_unreadable = false;  ///< The node has a history, and must assume that it lacks every withdrawal.
};

struct withdrawal_state {
  std::string entry{};     ///< the stored withdrawal of this node's directory; empty: there is none
  bool is_missed = false;  ///< The node's files lack it, so the node serves no clients.

  bool operator==(const withdrawal_state&) const = default;
};

/// `stored` is the data of the znode, or empty.
withdrawal_state judge_withdrawal(const deployed_history&, std::string_view stored);

/// The next data of the znode, if the node's last withdrawal is newer than the stored one.
std::optional<std::string> with_own_withdrawal(const deployed_history&, std::string_view stored);

/// Whether `entries` has both, and has `earlier` first.
bool precedes(const std::vector<std::string>& entries, const std::string& earlier, const std::string& later);

}  // namespace troupe::doors
