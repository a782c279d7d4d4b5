#pragma once
/// The replies to the latest writes of the library's clients, at whichever node those clients are connected. A client whose node has
/// failed asks another node for them (schema/settlement.hpp).
///
/// The replies live only in memory, because the transaction log lacks most fields of a Stat. A node makes them again while it replays
/// its log.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <unordered_map>

#include "cluster/commit/pipeline/replica.hpp"

namespace troupe::commit {

class recent_results {
 public:
  recent_results(const replica& state, std::size_t max_bytes)
      : replica_(state), max_bytes_(max_bytes), limit_bytes_(max_bytes) {
    restart();
  }

  /// The replica has just applied this transaction.
  void on_applied(wire::Transaction::Reader);
  /// Forgets everything up to the replica's present state.
  void restart();
  void fit_to_free_memory(std::size_t free_bytes);
  /// The body of the reply to `settle`. Returns nothing unless every write of the session after `since` is known.
  std::optional<std::string> list(session_id, zxid_t since) const;

 private:
  /// Results are numbered from 1, in the order of their zxids.
  struct result {
    session_id session = 0;
    zxid_t zxid = 0;
    std::uint64_t previous = 0;  ///< The number of the session's result before this one, or 0.
    std::int32_t call = 0;
    std::string reply;
  };
  struct session_results {
    std::uint64_t last = 0;
    zxid_t dropped_up_to =
        0;  ///< It is kept for each session, so that busy sessions do not make an idle one's list incomplete.
  };

  void add(wire::Transaction::Reader);
  void drop_oldest();

  const replica& replica_;
  const std::size_t max_bytes_;
  std::size_t limit_bytes_;   ///< It is less than `max_bytes_` while the node has little free memory.
  bool is_numbered_ = false;  ///< The feature level makes transactions carry the numbers of their requests.
  zxid_t known_since_ = 0;    ///< Each write of the library after this zxid has been added.
  std::deque<result> results_;
  std::uint64_t first_ = 1;                                   ///< The number of `results_.front()`.
  std::size_t bytes_ = 0;                                     ///< Of `results_`. It is at most `limit_bytes_`.
  std::unordered_map<session_id, session_results> sessions_;  ///< The open sessions that have written.
};

}  // namespace troupe::commit
