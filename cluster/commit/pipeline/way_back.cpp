#include "cluster/commit/pipeline/way_back.hpp"

#include <algorithm>
#include <utility>

#include "cluster/commit/call.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/members/members_record.hpp"

namespace troupe::commit {

bool way_back::take_order(connection& client, std::string_view frame, effects& fx) {
  const auto order = on_actor_port(client.id) ? std::nullopt : decode_way_back_order(frame);
  if (!order) {
    const bool refuses = replica_.hold() && replica_.hold()->began == hold_with_successor_;
    if (refuses) connections_.close(client, fx);
    return refuses;
  }
  if (authentication_.challenge_order(client, order->scheme, order->secret, fx)) return true;
  way_back_answer answer;
  if (!authentication_.log_in_for_order(client, order->scheme, order->secret, fx)) {
    answer.refusal =
        "only a superuser may run this command: give --auth with the password of `super-digest`, or a --config-file "
        "with `peer-secret`. If the nodes have neither, set `super-digest` (in zoo.cfg: "
        "DigestAuthenticationProvider.superDigest), and restart one node at a time";
  } else if (service_.mirrors) {
    answer.refusal =
        "the nodes still mirror ZooKeeper, which has all writes: move the clients back, and stop the nodes";
  } else {
    const auto& db = replica_.db();
    answer = {{}, has_own_leader(), db.level(), db.zxid(), db.node_count(), db.session_count(), replica_.hold()};
    answer.data_bytes = db.data_size();
    answer.ttl_znodes = db.ttl_count();
    if (order->what == way_back_order::kind::status && answer.hold) add_reconnects(answer);
    if (order->what == way_back_order::kind::page)
      add_page(*order, answer);
    else if (order->what != way_back_order::kind::status)
      submit(*order, fx);
  }
  connections_.send(client, after_reply::close, fx, [&](jute::writer& out) { out.out() += encode(answer); });
  return true;
}

void way_back::submit(way_back_order order, effects& fx) {
  order.secret.clear();
  if (has_own_leader()) writes_.submit_own(way_back_op, encode(order), fx);
}

void way_back::add_page(const way_back_order& order, way_back_answer& answer) {
  // A page of this size takes a few milliseconds.
  constexpr std::size_t page_bytes = std::size_t{512} << 10;
  if (!answer.hold || (answer.hold->run != order.run && answer.hold->began != order.zxid)) return;
  if (order.page == 0) {
    pages_ = {};
    exporting_run_ = order.run;
  }
  if (exporting_run_ != order.run || pages_.pages_made() != order.page) return;
  answer.page = pages_.next(replica_.db(), page_bytes);
  answer.is_last_page = pages_.at_end();
}

std::vector<conn_id> way_back::connections_with_secret() const {
  return connections_.ids_where([&](const connection& client) {
    const auto* known = client.phase == connection::state::open ? replica_.db().find_session(client.session) : nullptr;
    return known != nullptr && known->secret.has_value();
  });
}

void way_back::on_hold_begun(effects& fx) {
  hold_begun_ms_ = clock_.uptime_ms();
  for (const auto id : connections_with_secret()) connections_.close(*connections_.find(id), fx);
}

void way_back::add_reconnects(way_back_answer& answer) const {
  const auto held_ms = clock_.uptime_ms() - hold_begun_ms_;
  replica_.db().for_each_session([&](session_id, const tree::database::session_info& info) {
    if (!info.secret) return;
    ++answer.secret_sessions;
    answer.reconnect_ms = std::max<std::int64_t>(answer.reconnect_ms, info.timeout_ms - held_ms);
  });
  // No such connection is older than the hold.
  answer.reconnected = connections_with_secret().size();
}

bool way_back::delays(connection& client, std::string_view frame, effects& fx) {
  jute::reader in(frame);
  in.i32();  // xid
  const auto op = static_cast<zk::op>(in.i32());
  if (!in.ok() || client.phase != connection::state::open || service_.read_only) return false;
  const bool is_write = is_call(client, op, in.rest()) ? !reads_.is_read_only(decode_call(op, in.rest()))
                                                       : (is_for_leader(about(op).by) && op != zk::op::sync) ||
                                                             op == zk::op::check || op == zk::op::settle;
  // A client that closes its session must not hang. The leader's refusal closes the connection, and the session expires later.
  if (!is_write || op == zk::op::close_session) return false;
  // The gateway then keeps a client alive that sends requests instead of pings.
  if (!std::exchange(client.awaits_cancel, true)) fx.throttled.push_back({client.id, true});
  return true;
}

/// Curator learns ZooKeeper's addresses by reading /zookeeper/config, and that read may stand behind a waiting write. Replies keep
/// their order, so the requests before it fail as they would with the connection.
void way_back::release(connection& client, effects& fx) {
  constexpr std::size_t header_bytes = 8;  // xid and opcode
  const auto reads_members = [](const deferred_frame& frame) {
    jute::reader in(frame.bytes);
    in.i32();  // xid
    return static_cast<zk::op>(in.i32()) == zk::op::get_data && in.ustring() == members::config_path;
  };
  const auto& frames = client.deferred_frames;
  const auto read = std::ranges::find_if(frames, reads_members);
  if (read == frames.end() || !client.queue.empty() || !authentication_.is_authenticated(client))
    return connections_.close(client, fx);
  for (auto frame = frames.begin(); frame != read; ++frame)
    connections_.send_status(client, jute::reader(frame->bytes).i32(), 0, connection_loss, after_reply::keep_open, fx);
  const auto frame = read->bytes;
  const auto body = std::string_view(frame).substr(header_bytes);
  if (reads_.answer(client, client.creds, jute::reader(frame).i32(), zk::op::get_data, body, fx))
    connections_.close(client, fx);
}

void way_back::on_tls_successor(zxid_t hold, bool listens, effects& fx) {
  const auto now = listens && replica_.hold() && replica_.hold()->began == hold ? hold : 0;
  if (std::exchange(hold_with_successor_, now) == now || now == 0) return;
  fx.log.emplace_back(
      "a server with TLS listens at ZooKeeper's address, and may expire the sessions of this node's clients, so they "
      "are "
      "disconnected; run `troupe migrate back` with --zookeeper-tls-ca to finish the return");
  for (const auto id :
       connections_.ids_where([](const connection& one) { return one.phase != connection::state::fresh; }))
    release(*connections_.find(id), fx);
}

void way_back::on_applied(effects& fx) {
  if (replica_.has_returned()) {
    for (const auto id : connections_.ids_where([](const connection&) { return true; }))
      release(*connections_.find(id), fx);
  }
  if (replica_.hold()) return;
  pages_ = {};
  for (const auto id : connections_.ids_where([](const connection& client) { return client.awaits_cancel; })) {
    auto& client = *connections_.find(id);
    client.awaits_cancel = false;
    fx.throttled.push_back({id, client.is_throttled});
    connections_.schedule(client);
  }
}

}  // namespace troupe::commit
