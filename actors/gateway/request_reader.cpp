#include "actors/gateway/request_reader.hpp"

#include <spdlog/fmt/fmt.h>

#include <cerrno>
#include <limits>
#include <utility>
#include "base/text.hpp"

namespace troupe::gateway {

namespace {

using phase = connection::phase;

constexpr std::size_t length_size = 4;        ///< of the field that precedes a frame
constexpr std::size_t kept_input = 64 << 10;  ///< an empty buffer with more capacity than this is released
constexpr std::size_t small_read = scratch_size / 16;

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
  // A client such as `nc -N` shuts its side down and waits for the answer. Reading that end would discard a postponed flush.
  if (conn.state == phase::closing) return connections_.update_events(conn);
  if (conn.share.is_queued && conn.state <= phase::open) return pause(conn);  // its buffered requests go first
  const auto size = conn.receive(scratch_.get(), read_size(conn));
  if (size < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return;
  if (size <= 0) {
    conn.end = size == 0 ? "closed by the client" : conn.why_broken();
    return connections_.drop(conn);
  }
  if (conn.state > phase::open) return;
  if (conn.has_unread_end()) connections_.update_events(conn);
  conn.heard_ms = port_.loop.now_ms();
  turn_scheduler::on_arrival(conn.share);
  const std::string_view bytes{scratch_.get(), static_cast<std::size_t>(size)};
  port_.counters.bytes_received = port_.counters.bytes_received + bytes.size();
  if (conn.in.empty()) return consume(conn, bytes);
  conn.in.append(bytes);
  flow_.set_input(conn, conn.in.size());
  resume(conn);
}

void request_reader::consume(connection& conn, std::string_view bytes) {
  const auto id = conn.id;
  const auto rest = bytes.substr(read_frames(conn, bytes));
  if (rest.empty() || !connections_.find(id) || conn.state > phase::open) return;
  conn.in.assign(rest);
  flow_.set_input(conn, rest.size());
  reserve_unfinished_frame(conn);
}

/// What cannot be taken at once stays in the kernel's buffer, where it slows the client down.
std::size_t request_reader::read_size(const connection& conn) const {
  const bool is_reserved = conn.reserved_bytes >= conn.in.size() + scratch_size;
  if (!is_reserved && (conn.is_delayed() || !flow_.has_room_for_input())) return small_read;
  return turns_.keeps_turns_short() ? scratch_size / 4 : scratch_size;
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
  std::int64_t cost = 0;
  auto op = zk::op::ping;
  if (!conn.paused && flow_.is_full_for(conn)) pause(conn);
  while (!conn.paused && bytes.size() - at >= length_size) {
    const std::size_t size = static_cast<std::uint32_t>(jute::reader(bytes.substr(at)).i32());
    const bool is_first = conn.state == phase::fresh;
    if (size > port_.opts.max_frame || (is_first && size > port_.opts.max_first_frame)) {
      if (is_first && actor_translator::begins_with_frame(bytes))
        connections_.refuse_wrong_port(conn);
      else
        refuse_frame(conn, size);
      return bytes.size();
    }
    if (bytes.size() - at - length_size < size || yields(conn) || waits_with_large_frame(conn, size)) break;
    auto frame = bytes.substr(at + length_size, size);
    auto consumed = size;
    if (is_first) conn.keeper = keeper_framing::for_handshake(frame);
    if (conn.keeper) {
      const auto taken = conn.keeper->take(bytes.substr(at + length_size), size);
      if (taken.refusal) {
        connections_.refuse(conn, taken.refusal);
        return bytes.size();
      }
      if (taken.consumed == 0) break;
      frame = taken.frame;
      consumed = taken.consumed;
    }
    batcher_.reserve(size);
    if (is_first) {
      announce(conn);
      conn.open(requested_session(frame));
    }
    batcher_.add(conn.id, request_batch::kind::frame, frame);
    op = is_first ? zk::op::create_session : opcode_of(frame);
    conn.requests.push(port_.loop.now_us(), op, size);
    flow_.add_requests(conn, 1, size);
    cost += turns_.charge(conn.share, 1, size);
    at += length_size + consumed;
    ++requests;
    if (flow_.must_pause(conn)) pause(conn);
  }
  count_received(conn, requests, cost, op);
  return at;
}

/// The translator makes any number of requests of one frame.
std::size_t request_reader::read_actor_frames(connection& conn, std::string_view bytes) {
  if (conn.ignores_requests) return bytes.size();
  if (conn.state == phase::fresh && connections_.hand_over(conn, bytes)) return bytes.size();
  auto& translator = *conn.translator;
  std::size_t at = 0;
  std::size_t requests = 0;
  std::int64_t cost = 0;
  auto op = zk::op::ping;
  if (!conn.paused && flow_.is_full_for(conn)) pause(conn);
  while (!conn.paused) {
    const auto frame = translator.first_frame(bytes.substr(at));
    if (translator.refused()) {
      connections_.refuse_with_reply(conn, translator.why());
      return bytes.size();
    }
    if (frame.empty() || yields(conn) || waits_with_large_frame(conn, frame.size())) break;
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
      op = is_first ? zk::op::create_session : opcode_of(request);
      conn.requests.push(port_.loop.now_us(), op, request.size());
    }
    const auto added = batch.items.size() - first_item;
    flow_.add_requests(conn, added, batch.bytes.size() - first_byte);
    cost += turns_.charge(conn.share, added, frame.size());
    at += frame.size();
    requests += added;
    if (flow_.must_pause(conn)) pause(conn);
  }
  count_received(conn, requests, cost, op);
  return at;
}

/// Introduces the connection to the commit actor, before its first request.
void request_reader::announce(const connection& conn) {
  ++port_.stats.connect_requests;
  // The sessions of the HTTP port and of custom actors have no TCP port.
  if (!conn.secured && conn.peer.port != 0)
    ++(is_loopback(conn.peer.address) ? port_.stats.plain_local_connections : port_.stats.plain_remote_connections);
  batcher_.add(conn.id, request_batch::kind::opened, conn.peer.address);
  if (!conn.certificate.empty()) batcher_.add(conn.id, request_batch::kind::certificate, conn.certificate);
}

void request_reader::count_received(connection& conn, std::size_t requests, std::int64_t cost, zk::op last) {
  const bool is_idle = requests == 0 || (requests == 1 && last == zk::op::ping);
  if (!is_idle) turns_.classify(conn.share, cost, conn.outstanding == 1, port_.loop.now_ms());
  conn.stats.received += requests;
  port_.counters.packets_received = port_.counters.packets_received + requests;
}

void request_reader::refuse_frame(connection& conn, std::size_t frame_size) {
  if (conn.state == phase::fresh && frame_size > port_.opts.max_first_frame)
    return connections_.refuse(conn, "its first frame is not a ConnectRequest");
  if (frame_size > std::numeric_limits<std::int32_t>::max())
    return connections_.refuse(conn, "sent a frame of negative length");
  connections_.refuse(
      conn, fmt::format("sent a frame of {} bytes; max-request-size is {}", frame_size, port_.opts.max_frame));
}

// ---- Turns

bool request_reader::yields(connection& conn) {
  if (conn.state == phase::fresh || !turns_.must_yield(conn.share)) return false;
  turns_.enqueue(conn.id, conn.share);
  return true;
}

void request_reader::serve_queued() {
  const auto share_of = [&](conn_id id) {
    auto* conn = connections_.find(id);
    return conn ? &conn->share : nullptr;
  };
  turns_.serve(port_.loop.now_ms(), share_of, [&](conn_id id) { resume(*connections_.find(id)); });
}

// ---- Large frames

bool request_reader::waits_with_large_frame(connection& conn, std::size_t frame_size) {
  if (!flow_.holds_back(conn, frame_size)) return false;
  pause(conn);
  return true;
}

/// Called after the complete frames of the buffered input were taken, as far as the limits allow.
void request_reader::reserve_unfinished_frame(connection& conn) {
  if (conn.paused || conn.share.is_queued || conn.in.size() < 2 * length_size) return;
  const std::size_t size = conn.translator ? actor_translator::frame_size(conn.in)
                                           : length_size + static_cast<std::uint32_t>(jute::reader(conn.in).i32());
  const auto verdict = flow_.reserve_frame(conn, size, port_.loop.now_ms());
  if (verdict == flow_control::verdict::wait) return pause(conn);
  if (verdict == flow_control::verdict::go_on) {
    if (conn.reserved_bytes > scratch_size) conn.in.reserve(size + scratch_size);  // Doubling would take more.
    return;
  }
  ++port_.stats.frames_refused;
  connections_.refuse(conn, fmt::format("sent a request of more than {} KiB, for which one of the nodes has too "
                                        "little free memory; raise `memory`, or send smaller requests",
                                        flow_.frame_limit() >> 10));
}

// ---- Back-pressure

void request_reader::on_delayed(const commit::throttle_change& change) {
  auto* conn = connections_.find(change.conn);
  if (!conn || conn->state != phase::open) return;
  flow_.set_delayed(*conn, change.for_memory, change.is_throttled, port_.loop.now_ms());
  if (conn->paused) {
    connections_.schedule_flush(*conn);  // That resumes it, unless a later change delays it again.
  } else if (flow_.must_pause(*conn)) {
    pause(*conn);
  }
}

void request_reader::pause(connection& conn) {
  conn.paused_ms = port_.loop.now_ms();
  flow_.pause(conn, conn.paused_ms);
  connections_.update_events(conn);
}

void request_reader::resume(connection& conn) {
  if (conn.state > phase::open || conn.share.is_queued) return;
  if (conn.paused) {
    if (!flow_.try_unpause(conn, port_.loop.now_ms())) return;
    const auto paused_for_ms = port_.loop.now_ms() - conn.paused_ms;
    if (paused_for_ms >= port_.opts.slow_request_ms)
      port_.stats.events.add(recent_event::kind::session, conn.session,
                             fmt::format("was not read for {} ms: too many outstanding requests, a tenant's rate, or "
                                         "unread replies",
                                         paused_for_ms));
  }
  if (!conn.in.empty()) {
    const auto id = conn.id;
    const auto consumed = read_frames(conn, conn.in);
    if (!connections_.find(id) || conn.state > phase::open) return;
    conn.in.erase(0, consumed);
    flow_.set_input(conn, conn.in.size());
    if (consumed > kept_capacity(flow_, 2 * scratch_size)) conn.in.shrink_to_fit();
    if (conn.in.empty() && conn.in.capacity() > kept_capacity(flow_, kept_input)) std::string().swap(conn.in);
  }
  connections_.update_events(conn);
  reserve_unfinished_frame(conn);
}

}  // namespace troupe::gateway
