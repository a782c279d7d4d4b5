#pragma once
/// The feed: tells actors inside the node what was committed, from the log, at their own pace.
///
/// It exits with the node.
/// Invariants: nothing that is not committed is told, and nothing that is, is left out between two `next` of which the
///         second goes on where the first ended; without a waiting request nobody is asked anything.

#include <deque>
#include <optional>
#include <set>

#include "actors/common/isolated_actor.hpp"
#include "actors/extension/node_actor.hpp"

namespace troupe::actors {

/// Requests that may wait; one more is answered with an error.
inline constexpr std::size_t max_feed_requests = 1024;

struct feed_recipients {
  supervisor_inbox supervisor;
  commit_inbox commit;
  log_writer_inbox log_writer;
};

class feed_actor : public isolated_actor<feed_inbox, feed_recipients> {
 public:
  /// It runs on CAF's workers. Besides its inbox it answers feed::next, from custom actors, with a feed::batch, and the
  /// requests of views (feed_records.hpp).
  feed_actor(caf::actor_config&, std::size_t chunk_bytes);
  caf::behavior make_behavior() override;
  void on_exit() override;

 private:
  caf::response_promise add_request(const feed::next&, bool wants_records);
  void serve();
  void on_past_records(msg::past_records&);

  struct request {
    feed::next what;
    caf::response_promise promise;
    caf::actor_addr who;
    bool wants_records = false;
  };
  const std::size_t chunk_bytes_;
  std::deque<request> waiting_;
  std::set<caf::actor_addr> known_;     ///< who has asked and lives
  zxid_t committed_ = 0;                ///< as far as we heard
  std::optional<zxid_t> asked_commit_;  ///< behind what, while the answer is to come
  std::uint64_t reading_ = 0;           ///< serial of the read under way, for waiting_.front(); 0: none
  std::uint64_t last_serial_ = 0;
};

/// A committed record as values. At the boundary between what is stored and what users see.
feed::transaction told(zxid_t, const shared_bytes& payload);

}  // namespace troupe::actors
