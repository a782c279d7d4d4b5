#pragma once
/// The operation `ask`: a message from an actor client to a plug-in actor in this node. The message leaves at once; the
/// answer takes the place of the request in the connection's order.

#include <cstdint>
#include <string_view>

#include "cluster/commit/pipeline/reply_sequencer.hpp"

namespace troupe::commit {

class actor_questions {
 public:
  actor_questions(const replica& state, connection_table& connections, pending_requests& pending,
                  reply_sequencer& replies)
      : replica_(state), connections_(connections), pending_(pending), replies_(replies) {}

  void ask(connection&, std::int32_t xid, std::string_view body, effects&);
  void on_answer(std::uint64_t id, zk::err, std::string_view body, effects&);

 private:
  const replica& replica_;
  connection_table& connections_;
  pending_requests& pending_;
  reply_sequencer& replies_;
};

}  // namespace troupe::commit
