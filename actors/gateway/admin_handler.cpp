#include "actors/gateway/admin_handler.hpp"

#include <caf/event_based_actor.hpp>
#include <utility>

#include "actors/gateway/report_printer.hpp"

namespace troupe::gateway {

namespace {

admin::connection_report report_connection(const connection& conn, const options& opts) {
  return {.address = conn.peer.address,
          .port = conn.peer.port,
          .session = conn.session,
          .timeout_ms = conn.timeout_ms,
          .established_ms = conn.established_ms,
          .expires_ms = conn.heard_ms + (conn.session != 0 ? conn.timeout_ms : opts.handshake_timeout_ms),
          .outstanding = conn.unanswered(),
          .unsent_bytes = conn.unsent(),
          .stats = conn.stats,
          .throttled = conn.throttled};
}

}  // namespace

std::size_t admin_handler::on_word(connection& conn, const admin::four_letter_word& word, std::string_view bytes) {
  if (bytes.size() < admin::word_size + word.argument_size()) return 0;
  // As in ZooKeeper, a word and its answer count as packets.
  ++conn.stats.received;
  port_.counters.packets_received = port_.counters.packets_received + 1;
  answer_word(conn, word, bytes.substr(admin::word_size, word.argument_size()));
  port_.counters.packets_sent = port_.counters.packets_sent + 1;
  return bytes.size();
}

void admin_handler::answer_word(connection& conn, const admin::four_letter_word& word, std::string_view argument) {
  if (auto refusal = admin::refusal_of(word, {port_.opts.admin, port_.stats}))
    return send_and_close(conn, std::move(*refusal));
  if (word.sets_trace_mask) port_.stats.trace_mask = jute::reader(argument).i64();
  boxed<msg::report> request{std::make_shared<msg::report>(msg::report{.asked_by = conn.id, .word = &word})};
  if (!word.needs) return print_and_close(conn, word, request->data);
  request->data.what = *word.needs;
  const bool is_for_gateways = admin::is_for_gateways(*word.needs);
  if (!is_for_gateways || !group_.others().empty()) {
    connections_.enter_phase(conn, connection::phase::asked);
    connections_.update_events(conn);
  }
  if (is_for_gateways) return on_report(std::move(request));
  batcher_.commit_actor().send(std::move(request));
}

void admin_handler::on_report(boxed<msg::report> report) {
  if (report->printed) return finish(std::move(report));
  auto& data = report->data;
  if (!group_.is_first()) {
    answer_locally(data);
    return group_.first().send(std::move(report));
  }
  if (report->word && report->word->also_lists_connections) data.what = admin::query::connections;
  if (!admin::is_for_gateways(data.what)) return finish(std::move(report));
  if (report->gateways_asked == 0) answer_locally(data);
  if (report->gateways_asked == group_.others().size()) return finish(std::move(report));
  const auto& next = group_.others()[report->gateways_asked++];
  next.send(std::move(report));
}

/// This gateway's part of a query for all gateways.
void admin_handler::answer_locally(admin::report& data) {
  if (data.what == admin::query::reset_server_stats) return port_.counters.reset();
  connections_.table().for_each([&](connection& conn) {
    if (conn.state > connection::phase::asked) return;
    if (data.what == admin::query::connections) {
      data.connections.push_back(report_connection(conn, port_.opts));
    } else if (data.what == admin::query::shed_connections) {
      // The sessions of the HTTP port have no TCP port, and cannot move to another node.
      if (conn.session != 0 && conn.peer.port != 0 && data.shedding.takes_next()) connections_.close_after_flush(conn);
    } else {
      conn.stats = {.last_op = zk::op::error};  // printed as "NA"
    }
  });
}

void admin_handler::finish(boxed<msg::report> report) {
  if (report->data.what == admin::query::reset_server_stats) port_.stats.reset();
  if (const auto asker = report->reply_to) return asker.send(std::move(report));
  auto* conn = connections_.find(report->asked_by);
  if (!conn || conn->state > connection::phase::asked) return;  // the client did not wait
  if (report->printed) return send_and_close(*conn, std::move(*report->printed));
  if (report->word->shows_paths) {
    const io::inbox<msg::report> printer(
        port_.loop.system().spawn<report_printer>(port_.opts.admin, port_.loop.now_ms(), port_.self));
    return printer.send(std::move(report));
  }
  print_and_close(*conn, *report->word, report->data);
}

void admin_handler::print_and_close(connection& conn, const admin::four_letter_word& word, admin::report& data) {
  admin::node_view node{port_.opts.admin, port_.stats, port_.loop.now_ms()};
  if (word.name == "mntr") node.open_descriptors = descriptors_.now(port_.stats.connections);
  send_and_close(conn, word.print({node, data}));
}

void admin_handler::send_and_close(connection& conn, std::string text) {
  conn.out.tail() = std::move(text);
  conn.has_unflushed_reply = true;
  connections_.close_after_flush(conn);
}

}  // namespace troupe::gateway
