#pragma once
/// What is asked for when a subscription cannot go on from what is at hand.

#include <cstdint>

#include "cluster/commit/past_records.hpp"
#include "schema/ids.hpp"

namespace troupe::watch {

using commit::past_records;
using commit::past_records_wanted;

/// -> commit processor (on_state_wanted), which answers in the stream.
struct state_wanted {
  conn_id conn = 0;
  std::int64_t number = 0;
  std::uint64_t serial = 0;
};

}  // namespace troupe::watch
