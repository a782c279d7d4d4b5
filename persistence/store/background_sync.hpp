#pragma once
/// A log whose appends other threads can sync, so that a write need not wait for the sync of the write before it.

#include <functional>
#include <span>

#include "cluster/zab/effects.hpp"

namespace troupe::persistence {

/// The limit of syncs in flight. Each of them has a lane, which is a thread and a file descriptor.
inline constexpr std::size_t sync_lanes = 4;

/// Called by the thread that uses the log. A `log_store::write` may come at any time, and makes all earlier writes durable too.
class syncs_in_background {
 public:
  /// Runs once, on any thread. After a storage_error, neither its write nor a later one may be acknowledged.
  using sync_job = std::function<void()>;

  virtual ~syncs_in_background() = default;
  /// As log_store::write, but the records are durable only once the job has run. Null: nothing was written, because these
  /// operations need a `write`. The data directory must be marked with `overlapping_syncs_level`.
  virtual sync_job begin_write(std::span<const zab::persist_op>, std::size_t lane) = 0;
  /// Frees the lane after its job has run. Writes end in the order in which they began.
  virtual void end_write(std::size_t lane) = 0;
};

}  // namespace troupe::persistence
