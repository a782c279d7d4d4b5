#pragma once
/// Replies to pings overtake whatever waits for their connection in the watch notifier. A client that heard nothing for two
/// thirds of its timeout would otherwise move to another node, and start the same replay there.

#include <cstddef>
#include <cstring>
#include <string>
#include <string_view>

#include "cluster/commit/reply.hpp"

namespace troupe::watch {

/// `reply`: a stream item or a delivery item, whose frame is in `bytes`.
template <class Item>
bool is_ping_reply(std::string_view bytes, const Item& reply) {
  constexpr std::size_t length_bytes = 4;
  constexpr std::size_t ping_reply_bytes = commit::error_in_frame + 4;
  return reply.size == ping_reply_bytes && jute::reader(bytes.substr(reply.at + length_bytes)).i32() == zk::xid_ping;
}

inline void mark_ping_as_overtaking(std::string& bytes, std::size_t frame) {
  static_assert(commit::zxid_of_overtaking_ping == 0);
  std::memset(bytes.data() + frame + commit::error_in_frame - sizeof(zxid_t), 0, sizeof(zxid_t));
}

/// The gateway takes each reply for one that was announced as held, while there are any. So this one is announced too.
inline void overtake_held_replies(delivery_batch::item ping, delivery_batch& out) {
  mark_ping_as_overtaking(out.bytes, ping.at);
  if (!ping.was_held) out.items.push_back({.conn = ping.conn, .held = true});
  ping.was_held = true;
  out.items.push_back(ping);
}

}  // namespace troupe::watch
