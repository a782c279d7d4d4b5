#include "cluster/zab/checkpoint_transfers.hpp"

#include <utility>

namespace troupe::zab {

void checkpoint_transfers::begin(node_id learner, const resume_point& wanted, effects& fx) {
  if (const auto found = open_.find(learner); found != open_.end() && std::exchange(found->second.interrupted, false)) {
    auto& one = found->second;
    if (wanted == one.at) return;
    const bool lost_only_the_ack =
        one.chunk && !one.chunk->last && wanted == resume_point{one.at.zxid, one.at.index + 1};
    if (lost_only_the_ack) return read_next(learner, one, fx);
  }
  close(learner, fx);
  open_[learner] = {};
  fx.snapshot_reads.push_back({learner, 0, false});
}

const snap_chunk* checkpoint_transfers::chunk_for(node_id learner) const {
  const auto found = open_.find(learner);
  return found != open_.end() && found->second.chunk ? &*found->second.chunk : nullptr;
}

bool checkpoint_transfers::on_read(node_id learner, snap_chunk chunk, effects& fx) {
  if (auto& stale = stale_reads_[learner]; stale != 0) {
    --stale;
    return true;
  }
  const auto found = open_.find(learner);
  if (found == open_.end()) return false;
  auto& one = found->second;
  if (one.at.index == 0) one.at.zxid = chunk.zxid;
  const bool fits = one.at == resume_point{chunk.zxid, chunk.index};
  one.chunk = std::move(chunk);
  if (!fits) close(learner, fx);
  return fits;
}

void checkpoint_transfers::on_acknowledged(node_id learner, std::int64_t now_ms, effects& fx) {
  auto& one = open_.at(learner);
  one.acknowledged_ms = now_ms;
  one.complete = one.chunk.value().last;
  if (!one.complete) read_next(learner, one, fx);
}

void checkpoint_transfers::read_next(node_id learner, transfer& one, effects& fx) {
  one.chunk.reset();
  fx.snapshot_reads.push_back({learner, ++one.at.index, false});
}

/// Only the acknowledgement of the first chunk proves that the learner's part is from this transfer.
void checkpoint_transfers::interrupt(node_id learner, effects& fx) {
  const auto found = open_.find(learner);
  if (found == open_.end()) return;
  if (found->second.at.index == 0 || found->second.complete) return close(learner, fx);
  found->second.interrupted = true;
}

void checkpoint_transfers::close(node_id learner, effects& fx) {
  const auto closed = open_.extract(learner);
  if (!closed) return;
  if (!closed.mapped().chunk) ++stale_reads_[learner];
  fx.snapshot_reads.push_back({learner, 0, true});
}

void checkpoint_transfers::give_up(std::int64_t time_ms, effects& fx) {
  for (auto next = open_.begin(); next != open_.end();) {
    const auto& [learner, one] = *next++;
    if (one.interrupted && one.acknowledged_ms <= time_ms) close(learner, fx);
  }
}

}  // namespace troupe::zab
