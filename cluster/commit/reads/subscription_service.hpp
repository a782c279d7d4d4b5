#pragma once
/// Admits the subscriptions of actor clients within their limits, and puts each into the stream at its position, like
/// a read. The watch notifier serves them from there on.

#include <cstdint>
#include <string_view>

#include "cluster/commit/connection.hpp"
#include "cluster/commit/pipeline/replica.hpp"
#include "cluster/commit/stream.hpp"

namespace troupe::commit {

class subscription_service {
 public:
  explicit subscription_service(const replica& state) : replica_(state) {}

  bool empty() const { return count_ == 0; }
  /// Lowers the limits on one state, and on the states of one step, on a node with little free memory.
  void limit_states(std::size_t bytes) { state_limit_bytes_ = bytes; }

  /// False if this step has collected too much state already. The caller must then close the connection.
  [[nodiscard]] bool subscribe(connection&, std::int32_t xid, std::string_view body, stream_batch&);
  void unsubscribe(connection&, std::int32_t xid, std::string_view body, stream_batch&);
  /// Restarts a subscription from the present state, because the log no longer has what it missed. Returns like `subscribe`.
  [[nodiscard]] bool restart(connection&, std::int64_t number, std::uint64_t serial, stream_batch&);
  void on_closed(const connection&);

 private:
  zk::err decode_subscribe(const connection&, std::string_view body, subscription&) const;
  bool fits_limits(const connection&, const subscription&) const;
  void add(connection&, subscription);
  void remove(connection&, std::int64_t number);
  void reply(const connection&, std::int32_t xid, zk::err, stream_batch&) const;
  /// Turns the last item of the stream into one about this subscription.
  void convert_last_item(stream_item::kind, subscription, stream_batch&) const;

  const replica& replica_;
  std::size_t count_ = 0;       ///< of all connections
  std::size_t path_bytes_ = 0;  ///< of all connections
  std::size_t state_limit_bytes_ = SIZE_MAX;
  std::uint64_t last_serial_ = 0;
};

}  // namespace troupe::commit
