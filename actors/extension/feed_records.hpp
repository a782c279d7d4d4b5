#pragma once
/// How a view reads the feed. It needs the ACLs of the transaction log, and plug-ins fix the layout of feed::change, which has none.

#include <caf/allowed_unsafe_message_type.hpp>

#include "cluster/log_record.hpp"

namespace troupe::msg {

/// View -> feed, as feed::next. Answered by `feed_records`.
struct feed_records_wanted {
  zxid_t after = 0;
};
/// As feed::batch. The list is empty only if it is too old.
struct feed_records {
  log_records list;
  bool too_old = false;
};

}  // namespace troupe::msg

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::msg::feed_records_wanted)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::msg::feed_records)
