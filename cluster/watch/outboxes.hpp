#pragma once
/// Keeps a burst of events until each connection can take them. 50,000 deletions under 300 recursive watches are 750 MB
/// in the gateway's buffers, but 2.5 MB here, because connections share the frames.
///
/// This is the last stage of the watch notifier. While a connection has an outbox, all that it gets goes through it in
/// order, except the replies to pings.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <unordered_map>

#include "base/work.hpp"
#include "cluster/commit/stream.hpp"
#include "cluster/watch/subscription_limits.hpp"

namespace troupe::watch {

class outboxes {
 public:
  explicit outboxes(const subscription_limits& limits) : limits_(limits) {}
  outboxes(const outboxes&) = delete;
  outboxes& operator=(const outboxes&) = delete;

  bool empty() const { return outboxes_.empty(); }
  std::size_t memory_bytes() const { return memory_bytes_; }

  /// Takes the items of connections that have an outbox out of the batch, from item number `first` on.
  /// `in_burst`: every connection that gets an event gets an outbox.
  void divert(delivery_batch&, std::size_t first, bool in_burst);
  /// Closes the connections that lag most until the outboxes fit their limit.
  void enforce_limit(delivery_batch&);
  bool can_send() const { return !ready_.empty(); }
  /// Gives the next frames to connections whose gateway has passed on the last ones.
  void send(const work_budget&, delivery_batch&);
  /// The gateway has passed on what the connection got. False if more waits here for it.
  bool on_drained(conn_id);
  void drop(conn_id);

 private:
  /// Frames with the same first recipient. Those mostly have all recipients in common, so that one span covers many.
  struct block {
    explicit block(std::size_t& total) : memory_bytes(total) {}
    block(const block&) = delete;
    block& operator=(const block&) = delete;
    ~block() { memory_bytes -= bytes.size() + (body ? body->size() : 0); }
    std::size_t& memory_bytes;
    std::string bytes;
    flow::shared_body body;  ///< follows `bytes`, which is one header then
  };
  /// One reply, or consecutive events.
  struct span {
    std::shared_ptr<const block> in;
    std::size_t at = 0;
    std::size_t size = 0;
    bool is_reply = false;
  };
  struct outbox {
    std::deque<span> spans;
    std::size_t bytes = 0;
    bool awaits_drain = false;
  };

  void append(outbox&, const span&);
  /// At least one frame, and whole frames until `bytes` are reached.
  void send_frames(conn_id, outbox&, std::size_t bytes, delivery_batch&);
  void close_largest(delivery_batch&);

  const subscription_limits& limits_;
  std::size_t memory_bytes_ = 0;  ///< of all events and spans
  std::size_t reply_bytes_ = 0;   ///< the commit processor limits these
  std::unordered_map<conn_id, outbox> outboxes_;
  std::deque<conn_id> ready_;
};

}  // namespace troupe::watch
