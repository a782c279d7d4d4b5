#pragma once
/// Runs request types that did not come with Troupe, so that none of them can do harm by not coming back.
///
/// The caller hands a batch of calls to a worker, which is an actor with a thread of its own, and watches the time of each handler.
/// Every access of a handler to the tree passes a gate. If the time is over, the caller closes the gate and continues the batch with
/// another worker: whatever the handler does from then on, it can touch nothing of the caller's any more, and what it returns is
/// dropped. Until it has returned, its type answers with an error at once (SYSTEMERROR), and then serves again.
///
/// A handler that crashes or exhausts memory restarts the node (crash_trap.hpp, quarantine.hpp).

#include <caf/actor_system.hpp>
#include <memory>
#include <vector>

#include "cluster/extension/call_batch.hpp"

namespace troupe {
class extension_board;
}

namespace troupe::actors {

class guarded_executor {
 public:
  /// For the types of `known` that are not ours.
  guarded_executor(caf::actor_system&, const extension::registry& known, extension_board* = nullptr);
  ~guarded_executor();  ///< ends the actors that are not in a handler
  guarded_executor(const guarded_executor&) = delete;
  guarded_executor& operator=(const guarded_executor&) = delete;

  /// As batch_executor::run_batch.
  void run_batch(const extension::call& first, const extension::continuation&);

  /// Handlers that have not returned though their time is over. As long as there is one, the actor system cannot end.
  std::size_t stuck() const;

 private:
  struct type_state;
  struct worker;
  class batch;

  /// Fails the calls of suspended types, and returns the first other call.
  const extension::call* skip_suspended(const extension::call*, const extension::continuation&) const;

  std::vector<std::shared_ptr<type_state>> types_;  ///< by registered::position; null for ours
  /// There is one for each type. A type can block only one, so a call that may run always finds an idle worker.
  std::vector<std::shared_ptr<worker>> workers_;
};

}  // namespace troupe::actors
