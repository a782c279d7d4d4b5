#pragma once
/// Calls of plug-ins, in batches. A node runs their handlers on another thread, and the way there and back costs as much as several
/// requests. So a loop over requests stops at its first call, and gives the executor that call and the rest of the loop.

#include <functional>
#include <string_view>
#include <utility>

#include "cluster/extension/executor.hpp"

namespace troupe::extension {

/// All that it refers to is valid until its outcome is delivered.
struct call {
  const registered& type;
  std::string_view request;
  request_context& context;
};

/// Completes a call with its outcome, and continues the loop up to the next call, which it returns. Null: the loop has ended.
using continuation = std::function<const call*(outcome)>;

class batch_executor : public executor {
 public:
  /// Returns when the loop has ended. The continuation may run on another thread, but only while the caller waits here. Its work
  /// (base/work.hpp) and its exceptions are the caller's. It must not begin another batch.
  virtual void run_batch(const call& first, const continuation&) = 0;
};

/// Runs a loop over requests. `until_call()` continues the loop and returns its next call, or null at its end. `complete(outcome)`
/// finishes that call. `types` may be null if there is no call.
template <class UntilCall, class Complete>
void run_with_calls(const request_types* types, UntilCall until_call, Complete complete) {
  const call* next = until_call();
  if (next == nullptr) return;
  const auto proceed = [&](outcome result) {
    complete(std::move(result));
    return until_call();
  };
  if (auto* in_batches = dynamic_cast<batch_executor*>(types->how.get())) return in_batches->run_batch(*next, proceed);
  while (next != nullptr) next = proceed(types->how->run(next->type, next->request, next->context));
}

}  // namespace troupe::extension
