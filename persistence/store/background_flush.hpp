#pragma once
/// A log whose deferred work (log_store::trim_pending) another thread can do, while the log goes on with writes and reads.

#include <memory>

#include "schema/levels.hpp"

namespace troupe::persistence {

/// The feature level from which the journal is a ring, and LMDB's rows hold batches. Earlier releases can read neither.
inline constexpr level_t background_flush_level = 5;

class log_flush {
 public:
  virtual ~log_flush() = default;
  /// Once, on any thread. It does nothing if the log has cancelled the flush. After a storage_error the log stops too.
  virtual void run() = 0;
};

/// Called by the thread that uses the log.
class flushes_in_background {
 public:
  enum class when {
    due,     ///< enough has gathered for a full transaction
    pending  ///< there is anything to do
  };

  virtual ~flushes_in_background() = default;
  /// The data directory is durably marked with this level, so that earlier releases refuse to open it.
  virtual void set_level(level_t) = 0;
  /// Null if there is nothing to do, if a flush has not ended yet, or below background_flush_level.
  virtual std::shared_ptr<log_flush> begin_flush(when) = 0;
  /// Takes the result of the flush, if there is one. It waits for a flush that runs, and cancels one that has not started.
  virtual void end_flush() = 0;
};

}  // namespace troupe::persistence
