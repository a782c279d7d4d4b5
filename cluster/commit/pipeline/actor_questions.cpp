#include "cluster/commit/pipeline/actor_questions.hpp"

#include <utility>

#include "cluster/commit/flat_body.hpp"
#include "schema/client.capnp.h"

namespace troupe::commit {

void actor_questions::ask(connection& client, std::int32_t xid, std::string_view body, effects& fx) {
  if (client.queue.size() >= max_waiting_requests) return connections_.close(client, fx);
  question asked;
  const bool well_formed = decode_flat<wire::Ask>(body, [&](wire::Ask::Reader request) {
    asked.actor = wire::view(request.getActor());
    asked.message = wire::view(request.getMessage());
  });
  asked.id = pending_.add(client.id, client.queue.push({waiting::kind::write, zk::op::ask, xid, {}}));
  if (!well_formed)
    return on_answer(asked.id, zk::err::marshalling_error, "the request is not a valid Ask (client.capnp)", fx);
  asked.session = client.session;
  asked.creds = client.creds;
  fx.questions.push_back(std::move(asked));
}

void actor_questions::on_answer(std::uint64_t id, zk::err error, std::string_view body, effects& fx) {
  const auto entry = pending_.settle(id);
  auto* client = entry.conn ? connections_.find(entry.conn) : nullptr;
  if (!client) return;  // disconnected meanwhile
  const auto xid = client->queue.find(entry.number)->xid;
  replies_.complete(*client, entry.number, after_reply::keep_open, fx, [&](jute::writer& out) {
    write_reply_header(out, xid, replica_.zxid(), error);
    out.out() += body;
  });
}

}  // namespace troupe::commit
