#pragma once
/// Admits the subscriptions of actor clients within their limits, and puts each into the stream at its position, like
/// a read. The watch notifier serves them from there on.
///
/// A state that does not fit into a part of one step is copied in later steps. Only one such state is copied at a time, which limits
/// their memory. A subscription enters the stream when its state is complete, and catches up from the zxid of that state.

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "base/work.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/commit/pipeline/replica.hpp"
#include "cluster/commit/reads/subscription_state.hpp"
#include "cluster/commit/stream.hpp"

namespace troupe::commit {

class subscription_service {
 public:
  struct wanted_state {
    conn_id conn = 0;
    std::int64_t number = 0;
    std::uint64_t serial = 0;
    std::int32_t xid = 0;
    std::string request{};  ///< The body of the `subscribe` that awaits the state. Empty for a restart.
  };

  subscription_service(const replica& state, const work_budget& budget) : replica_(state), budget_(budget) {}

  bool empty() const { return count_ == 0; }
  /// Lowers the limit on a state on a node with little free memory.
  void limit_states(std::size_t bytes) { state_limit_bytes_ = bytes; }

  /// No earlier request of the connection may be unanswered. If the reply has to wait for the state, this sets `awaits_state`.
  void subscribe(connection&, std::int32_t xid, std::string_view body, stream_batch&);
  void unsubscribe(connection&, std::int32_t xid, std::string_view body, stream_batch&);
  /// Asks to restart a subscription from a new state, because the log no longer has what it missed.
  void restart(conn_id conn, std::int64_t number, std::uint64_t serial) { wanted_.push_back({conn, number, serial}); }

  /// Null if no state is wanted.
  const wanted_state* next_state() const { return wanted_.empty() ? nullptr : &wanted_.front(); }
  bool is_copying() const { return copying_.has_value(); }
  bool is_budget_spent() const { return budget_.is_spent(); }
  /// Copies a part of the next state, and returns that entry once it is done. `client` is its connection, or null if that is closed.
  std::optional<wanted_state> copy_next_state(connection* client, stream_batch&);
  void before_applying(const log_record& record) {
    if (copying_) copying_->before_applying(replica_.db(), record);
  }
  /// All connections have been closed, and the tree is about to be replaced.
  void drop_states();
  void on_closed(const connection&);

 private:
  std::uint64_t slice_work() const;
  zk::err decode_subscribe(const connection&, std::string_view body, subscription&) const;
  bool fits_limits(const connection&, const subscription&) const;
  void answer_with(subscription_state&, connection&, std::int64_t number, std::int32_t xid, stream_batch&);
  void restart_with(subscription_state&, connection&, std::int64_t number, stream_batch&);
  void add(connection&, subscription);
  void remove(connection&, std::int64_t number);
  void reply(const connection&, std::int32_t xid, zk::err, stream_batch&) const;
  /// Turns the last item of the stream into one about this subscription.
  void convert_last_item(stream_item::kind, subscription, stream_batch&) const;

  const replica& replica_;
  const work_budget& budget_;
  std::deque<wanted_state> wanted_;
  std::optional<subscription_state> copying_;  ///< of the first in `wanted_`
  std::size_t count_ = 0;                      ///< of all connections
  std::size_t path_bytes_ = 0;                 ///< of all connections
  std::size_t state_limit_bytes_ = SIZE_MAX;
  std::uint64_t last_serial_ = 0;
};

}  // namespace troupe::commit
