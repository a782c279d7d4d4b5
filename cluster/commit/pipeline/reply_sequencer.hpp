#pragma once
/// Keeps the replies of a connection in the order of its requests. A reply that is ready too early waits in the place
/// of its request. A read after a write of the same connection runs only when that write is answered, so that it sees
/// the write.

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/commit/clients/connection_table.hpp"
#include "cluster/commit/reads/read_service.hpp"

namespace troupe::commit {

class reply_sequencer {
 public:
  reply_sequencer(connection_table& connections, read_service& reads) : connections_(connections), reads_(reads) {}

  /// A new request that this node answers itself.
  void serve_locally(connection& client, std::int32_t xid, zk::op op, std::string_view body, effects& fx) {
    if (client.queue.empty())
      reads_.answer(client, client.creds, xid, op, body, fx);
    else
      enqueue_local(client, xid, op, body, fx);
  }
  /// A new request that fails without being looked at any further.
  void reject(connection&, std::int32_t xid, zxid_t, zk::err, effects&);

  /// The reply to request `number` of the connection's queue is known. `write(jute::writer&)` makes its payload.
  template <class Write>
  void complete(connection& client, std::uint64_t number, after_reply then, effects& fx, Write&& write) {
    if (number != client.queue.front_number()) {
      std::string frame;
      append_frame(frame, write);
      return hold_reply(client, number, std::move(frame), then, fx);
    }
    connections_.send(client, then, fx, write);
    if (then == after_reply::close) return;
    client.queue.pop();
    if (!client.queue.empty() || !client.deferred_frames.empty()) drain(client, fx);
  }
  /// Request `number` was made by the node itself, so the client expects no reply.
  void complete_silently(connection&, std::uint64_t number, effects&);

 private:
  void enqueue_local(connection&, std::int32_t xid, zk::op, std::string_view body, effects&);
  void hold_reply(connection&, std::uint64_t number, std::string frame, after_reply, effects&);
  /// Sends the held replies and serves the local requests, up to the first write that is still in flight.
  void drain(connection&, effects&);

  connection_table& connections_;
  read_service& reads_;
};

}  // namespace troupe::commit
