#pragma once
/// Building frames in the stream, in place.

#include <cstring>
#include <string_view>

#include "cluster/commit/stream.hpp"
#include "schema/jute.hpp"

namespace troupe::commit {

inline void write_reply_header(jute::writer& w, std::int32_t xid, zxid_t zxid, zk::err e) {
  w.numbers(xid, zxid, static_cast<std::int32_t>(e));
}

inline constexpr std::size_t error_in_frame = 4 + 4 + 8;  ///< behind length, xid, zxid

/// Of the reply with which these bytes begin.
inline zk::err error_in_reply(std::string_view frame) {
  return frame.size() < error_in_frame + 4 ? zk::err::ok
                                           : static_cast<zk::err>(jute::reader(frame.substr(error_in_frame)).i32());
}

/// Makes an error of the successful reply without a body whose frame begins at `frame`.
inline void fail_reply(std::string& bytes, std::size_t frame, zk::err e) {
  auto code = jute::big(static_cast<std::uint32_t>(e));
  std::memcpy(bytes.data() + frame + error_in_frame, &code, sizeof code);
}

/// `size` includes the length itself.
inline void set_frame_size(std::string& bytes, std::size_t frame, std::size_t size) {
  const auto length = jute::big(static_cast<std::uint32_t>(size - 4));
  std::memcpy(bytes.data() + frame, &length, sizeof length);
}

/// The same for any reply. Returns the new size of the frame, which has lost its body.
inline std::uint32_t cut_to_error(std::string& bytes, std::size_t frame, zk::err e) {
  constexpr std::uint32_t size = error_in_frame + 4;
  set_frame_size(bytes, frame, size);
  fail_reply(bytes, frame, e);
  return size;
}

/// The zxid of a ping reply that overtakes something which its client has not been sent yet. Clients resume after the
/// highest zxid that they have seen, so the real one would make them skip events.
inline constexpr zxid_t zxid_of_overtaking_ping = 0;

/// Appends one frame, whose payload `write(jute::writer&)` makes, to `out`.
template <class F>
void append_frame(std::string& out, F&& write) {
  jute::writer w(out);
  auto at = w.begin_frame();
  write(w);
  w.end_frame(at);
}

/// Appends the item for the reply that begins at `begin` in stream.bytes and goes to its end.
inline void push_reply(stream_batch& s, conn_id conn, std::size_t begin, bool last = false) {
  auto& i = s.items.emplace_back();
  i.what = last ? stream_item::kind::last_reply : stream_item::kind::reply;
  i.at = static_cast<std::uint32_t>(begin);
  i.size = static_cast<std::uint32_t>(s.bytes.size() - begin);
  i.conn = conn;
}

/// Appends a frame and its item. `last`: the connection is closed after it.
template <class F>
void append_reply(stream_batch& stream, conn_id conn, bool last, F&& write) {
  const auto begin = stream.bytes.size();
  append_frame(stream.bytes, write);
  push_reply(stream, conn, begin, last);
}

/// Appends an item about a path (watch, event, change), to be filled in further.
inline stream_item& push_path(stream_batch& s, stream_item::kind what, conn_id conn, std::string_view path) {
  auto& i = s.items.emplace_back();
  i.what = what;
  i.conn = conn;
  i.at = static_cast<std::uint32_t>(s.text.size());
  i.size = static_cast<std::uint32_t>(path.size());
  s.text.append(path);
  return i;
}

inline void push_plain(stream_batch& s, stream_item::kind what, conn_id conn) {
  auto& i = s.items.emplace_back();
  i.what = what;
  i.conn = conn;
}

}  // namespace troupe::commit
