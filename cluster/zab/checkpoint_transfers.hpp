#pragma once
/// The checkpoint transfers (SNAP) from this node to its learners, one chunk at a time.
///
/// A transfer outlasts its connection, and this node's leadership too, because the quorum may need that learner. The state store keeps
/// the checkpoint unchanged meanwhile, so a learner that returns goes on with the chunk that it lacks.

#include <array>
#include <map>
#include <optional>

#include "cluster/zab/effects.hpp"

namespace troupe::zab {

class checkpoint_transfers {
 public:
  /// Resumes at `wanted` if it can, and starts from the first chunk otherwise.
  void begin(node_id learner, const resume_point& wanted, effects&);
  /// The chunk that the learner has to acknowledge next. Null while it is being read.
  const snap_chunk* chunk_for(node_id learner) const;
  /// False: the state store's answer does not continue the transfer, which is closed then.
  bool on_read(node_id learner, snap_chunk, effects&);
  void on_acknowledged(node_id learner, std::int64_t now_ms, effects&);
  void interrupt(node_id learner, effects&);
  /// From now on the log may be trimmed past the checkpoint.
  void close(node_id learner, effects&);
  /// Closes the interrupted transfers whose last acknowledgement is not later than `time_ms`.
  void give_up(std::int64_t time_ms, effects&);

 private:
  struct transfer {
    resume_point at;
    std::optional<snap_chunk> chunk;
    std::int64_t acknowledged_ms = 0;
    bool complete = false;
    bool interrupted = false;
  };
  static void read_next(node_id learner, transfer&, effects&);

  std::map<node_id, transfer> open_;
  std::array<std::uint32_t, 256> stale_reads_{};  ///< answers that are still to come for closed transfers
};

}  // namespace troupe::zab
