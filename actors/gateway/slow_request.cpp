#include "actors/gateway/slow_request.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>

namespace troupe::gateway {

std::string stages_of(zxid_t zxid, std::int64_t arrived_us, std::int64_t answered_us, const batch_times& log_writes,
                      const batch_times& commits) {
  const auto log = log_writes.of(zxid);
  const auto commit = commits.of(zxid);
  if (!log || !commit) return {};
  // A follower may hear of the commit before its own disk is done. Batches may have begun before the request came.
  const auto committed_us = std::clamp(commit->done_us, arrived_us, answered_us);
  const auto begun_us = std::clamp(log->begun_us, arrived_us, committed_us);
  const auto written_us = std::clamp(log->done_us, begun_us, committed_us);
  return fmt::format(
      "{} ms queued for the transaction log, {} ms to write the log, {} ms waiting for a quorum, {} ms to reply",
      (begun_us - arrived_us) / 1000, (written_us - begun_us) / 1000, (committed_us - written_us) / 1000,
      (answered_us - committed_us) / 1000);
}

}  // namespace troupe::gateway
