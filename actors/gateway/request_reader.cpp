#include "actors/gateway/request_reader.hpp"

#include <spdlog/fmt/fmt.h>

#include <cerrno>
#include <limits>

namespace troupe::gateway {

namespace {

using phase = connection::phase;

constexpr std::size_t length_size = 4;        ///< of the field that precedes a frame
constexpr std::size_t kept_input = 64 << 10;  ///< an empty buffer with more capacity than this is released
constexpr const char* too_much_input = "all connections together sent too much that is not a whole frame";

zk::op opcode_of(std::string_view request) {
  jute::reader in(request);
  in.i32();  // xid
  return static_cast<zk::op>(in.i32());
}

session_id requested_session(std::string_view connect_request) {
  jute::reader in(connect_request);
  in.i32();  // protocolVersion
  in.i64();  // lastZxidSeen
  in.i32();  // timeOut
  return in.i64();
}

}  // namespace

request_reader::request_reader(port_context& port, flow_control& flow, request_batcher& batcher,
                               connection_manager& connections, admin_handler& admin)
    : port_(port),
      flow_(flow),
      batcher_(batcher),
      connections_(connections),
      admin_(admin),
      scratch_(std::make_unique_for_overwrite<char[]>(scratch_size)) {}

void request_reader::receive(connection& conn) {
  const auto size = conn.receive(scratch_.get(), scratch_size);
  if (size < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
  if (size <= 0) {
    conn.end = size == 0 ? "its client closed it" : conn.why_broken();
    return connections_.drop(conn);
  }
  if (conn.state > phase::open) return;
  if (conn.has_unread_end()) connections_.update_events(conn);
  conn.heard_ms = port_.loop.now_ms();
  const std::string_view bytes{scratch_.get(), static_cast<std::size_t>(size)};
  port_.counters.bytes_received = port_.counters.bytes_received + bytes.size();
  if (conn.in.empty()) return consume(conn, bytes);
  conn.in.append(bytes);
  flow_.add_input(bytes.size());
  resume(conn);
}

void request_reader::consume(connection& conn, std::string_view bytes) {
  const auto id = conn.id;
  const auto rest = bytes.substr(read_frames(conn, bytes));
  if (rest.empty() || !connections_.find(id) || conn.state > phase::open) return;
  conn.in.assign(rest);
  flow_.add_input(rest.size());
  if (flow_.exceeds_input_limit()) connections_.refuse(conn, too_much_input);
}

// ---- Framing

std::size_t request_reader::read_frames(connection& conn, std::string_view bytes) {
  return conn.translator ? read_actor_frames(conn, bytes) : read_zookeeper_frames(conn, bytes);
}

std::size_t request_reader::read_zookeeper_frames(connection& conn, std::string_view bytes) {
  if (conn.state == phase::fresh) {  // words are answered however many requests are outstanding
    if (bytes.size() < admin::word_size) return 0;
    if (const auto* word = admin::find_word(bytes.substr(0, admin::word_size)))
      return admin_.on_word(conn, *word, bytes);
    if (conn.only_word && !connections_.admit_fully(conn)) return bytes.size();
    if (connections_.hand_over(conn, bytes)) return bytes.size();
  }
  std::size_t at = 0;
  std::size_t requests = 0;
  if (!conn.paused && flow_.is_full()) pause(conn);
  while (!conn.paused && bytes.size() - at >= length_size) {
    const std::size_t size = static_cast<std::uint32_t>(jute::reader(bytes.substr(at)).i32());
    const bool is_first = conn.state == phase::fresh;
    if (size > port_.opts.max_frame || (is_first && size > port_.opts.max_first_frame)) {
      refuse_frame(conn, size);
      return bytes.size();
    }
    if (bytes.size() - at - length_size < size) break;
    const auto frame = bytes.substr(at + length_size, size);
    batcher_.reserve(size);
    if (is_first) {
      announce(conn);
      conn.open(requested_session(frame));
    }
    batcher_.add(conn.id, request_batch::kind::frame, frame);
    conn.requests.push(port_.loop.now_us(), is_first ? zk::op::create_session : opcode_of(frame), size);
    flow_.add_requests(conn, 1, size);
    at += length_size + size;
    ++requests;
    if (flow_.must_pause(conn)) pause(conn);
  }
  count_received(conn, requests);
  return at;
}

/// The translator makes any number of requests of one frame.
std::size_t request_reader::read_actor_frames(connection& conn, std::string_view bytes) {
  if (conn.state == phase::fresh && connections_.hand_over(conn, bytes)) return bytes.size();
  auto& translator = *conn.translator;
  std::size_t at = 0;
  std::size_t requests = 0;
  if (!conn.paused && flow_.is_full()) pause(conn);
  while (!conn.paused) {
    const auto frame = translator.first_frame(bytes.substr(at));
    if (translator.refused()) {
      connections_.refuse_with_reply(conn, translator.why());
      return bytes.size();
    }
    if (frame.empty()) break;
    auto& batch = batcher_.reserve(frame.size());
    const auto items_before = batch.items.size();
    const auto bytes_before = batch.bytes.size();
    const bool is_first = conn.state == phase::fresh;
    if (is_first) announce(conn);
    const auto first_item = batch.items.size();
    const auto first_byte = batch.bytes.size();
    if (!translator.take(frame, conn.id, batch)) {  // no request of the frame is carried out
      batcher_.roll_back(items_before, bytes_before);
      connections_.refuse_with_reply(conn, translator.why());
      return bytes.size();
    }
    if (is_first) conn.open(requested_session(batch.view(batch.items[first_item])));
    for (auto i = first_item; i < batch.items.size(); ++i) {
      const auto request = batch.view(batch.items[i]);
      conn.requests.push(port_.loop.now_us(), is_first ? zk::op::create_session : opcode_of(request), request.size());
    }
    const auto added = batch.items.size() - first_item;
    flow_.add_requests(conn, added, batch.bytes.size() - first_byte);
    at += frame.size();
    requests += added;
    if (flow_.must_pause(conn)) pause(conn);
  }
  count_received(conn, requests);
  return at;
}

/// Introduces the connection to the commit actor, before its first request.
void request_reader::announce(const connection& conn) {
  batcher_.add(conn.id, request_batch::kind::opened, conn.peer.address);
  if (!conn.certificate.empty()) batcher_.add(conn.id, request_batch::kind::certificate, conn.certificate);
}

void request_reader::count_received(connection& conn, std::size_t requests) {
  conn.stats.received += requests;
  port_.counters.packets_received = port_.counters.packets_received + requests;
}

void request_reader::refuse_frame(connection& conn, std::size_t frame_size) {
  if (conn.state == phase::fresh && frame_size > port_.opts.max_first_frame)
    return connections_.refuse(conn, "its first frame is no ConnectRequest");
  if (frame_size > std::numeric_limits<std::int32_t>::max())
    return connections_.refuse(conn, "sent a frame of negative length");
  connections_.refuse(
      conn, fmt::format("sent a frame of {} bytes; max-request-size is {}", frame_size, port_.opts.max_frame));
}

// ---- Back-pressure

void request_reader::pause(connection& conn) {
  conn.paused = true;
  conn.paused_ms = port_.loop.now_ms();
  if (!conn.unheard) {
    conn.unheard = true;
    unheard_.push_back(conn.id);
  }
  connections_.update_events(conn);
  if (flow_.is_full()) wait_for_room(conn);
}

void request_reader::wait_for_room(connection& conn) {
  if (conn.waiting) return;
  conn.waiting = true;
  waiting_.push_back(conn.id);
}

void request_reader::resume(connection& conn) {
  if (conn.state > phase::open) return;
  if (conn.paused) {
    if (!flow_.has_drained(conn)) return;
    if (flow_.is_full()) return wait_for_room(conn);
    conn.paused = false;
    const auto paused_for_ms = port_.loop.now_ms() - conn.paused_ms;
    if (paused_for_ms >= port_.opts.slow_request_ms)
      port_.stats.events.add(recent_event::kind::session, conn.session,
                             fmt::format("was not read for {} ms: too many requests without an answer, or replies that "
                                         "its client had not taken",
                                         paused_for_ms));
  }
  if (!conn.in.empty()) {
    const auto id = conn.id;
    const auto consumed = read_frames(conn, conn.in);
    if (!connections_.find(id) || conn.state > phase::open) return;
    conn.in.erase(0, consumed);
    flow_.remove_input(consumed);
    if (conn.in.empty() && conn.in.capacity() > kept_input) std::string().swap(conn.in);
    if (flow_.exceeds_input_limit()) return connections_.refuse(conn, too_much_input);
  }
  connections_.update_events(conn);
}

/// First come, first served: a connection that fills the room again goes to the end of the queue.
void request_reader::resume_waiting() {
  for (auto left = waiting_.size(); left > 0 && !flow_.is_full(); --left) {
    auto* conn = connections_.find(waiting_.front());
    waiting_.pop_front();
    if (!conn) continue;
    conn->waiting = false;
    resume(*conn);
  }
}

/// The pings of a paused connection stay unread for as long as a slow link needs for the replies, and the session must
/// not expire meanwhile. A client is alive if it has taken bytes since the last tick, or has taken all and waits.
void request_reader::keep_paused_sessions_alive() {
  std::erase_if(unheard_, [&](conn_id id) {
    auto* conn = connections_.find(id);
    if (!conn) return true;
    if (!conn->paused || conn->state != phase::open) {
      conn->unheard = false;
      return true;
    }
    if (conn->poll_output_progress() || conn->all_output_taken()) batcher_.add_event(id, request_batch::kind::alive);
    return false;
  });
}

}  // namespace troupe::gateway
