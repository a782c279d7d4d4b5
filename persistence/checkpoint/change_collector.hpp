#pragma once
/// Copies many changed znodes in steps, because copying them at once would stall the clients.

#include <cstddef>
#include <optional>

#include "cluster/tree/state_changes.hpp"

namespace troupe::persistence {

class change_collector {
 public:
  /// Takes one step. The last step returns the changes, which are partial if the copies have reached `max_bytes`.
  std::optional<tree::state_changes> collect(tree::database&, std::size_t max_bytes);
  bool has_begun() const { return collected_.has_value(); }
  /// The next step can wait until the clients have been served, unless they have already undone half of the last step's progress.
  bool can_pause(const tree::database& db) const { return has_begun() && db.delta_size() < outrun_at_changes_; }
  void reset() { collected_.reset(); }

 private:
  std::optional<tree::state_changes> collected_;
  std::size_t bytes_ = 0;
  std::size_t outrun_at_changes_ = 0;
};

}  // namespace troupe::persistence
