#pragma once
/// Who changed a znode and its children of late, as the log of the node has it.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "actors/admin/node_stats.hpp"
#include "actors/inboxes.hpp"

namespace troupe::http {

inline constexpr std::size_t max_past_data_bytes = 64 << 10;

struct past_change {
  enum class kind : std::uint8_t { created, deleted, data_changed, acl_changed };

  zxid_t zxid = 0;
  std::int64_t time_ms = 0;
  session_id session = 0;  ///< 0: a local session, or the ensemble itself
  node_id origin = 0;      ///< the node of the client that asked for it; 0: no client did
  kind what = kind::created;
  std::string path;
  std::int32_t version = 0;  ///< after the change: of the ACL for acl_changed, otherwise of the data
  /// Nothing: the change wrote no data, is that of a child, or wrote more than max_past_data_bytes.
  std::optional<std::string> data;
  bool is_null = false;  ///< the data is null rather than empty
};

enum class change_scope : std::uint8_t {
  znode_and_children,  ///< all changes of the znode, and the creations and deletions of its children
  existence,           ///< only the creations and deletions of the path itself
};

struct recent_changes {
  std::vector<past_change> list;  ///< the newest first
  zxid_t since = 0;               ///< it was looked at behind this; what is older is told by `troupe log`
  zxid_t until = 0;               ///< the last transaction that was looked at
};

/// Reads at least up to `seen`, if the log on disk has that transaction. Throws no_answer.
recent_changes changes_of(const std::string& path, change_scope, zxid_t seen, const log_writer_inbox& log_writer,
                          const node_stats&);

}  // namespace troupe::http
