#include "cluster/commit/way_back_order.hpp"

namespace troupe::commit {

std::string encode(const way_back_order& order) {
  std::string bytes(way_back_magic);
  jute::writer out(bytes);
  out.ustring(order.scheme);
  out.buffer(order.secret);
  out.numbers(static_cast<std::int32_t>(order.what), order.run, order.zxid, order.page);
  out.ustring(order.servers);
  return bytes;
}

std::optional<way_back_order> decode_way_back_order(std::string_view bytes) {
  if (!bytes.starts_with(way_back_magic)) return {};
  jute::reader in(bytes.substr(way_back_magic.size()));
  way_back_order order;
  order.scheme = in.ustring();
  order.secret = in.buffer();
  const auto what = in.i32();
  order.run = static_cast<std::uint64_t>(in.i64());
  order.zxid = in.i64();
  order.page = static_cast<std::uint64_t>(in.i64());
  order.servers = in.ustring();
  if (!in.ok() || what < 0 || what > static_cast<std::int32_t>(way_back_order::kind::release)) return {};
  order.what = static_cast<way_back_order::kind>(what);
  return order;
}

std::string encode(const way_back_answer& answer) {
  std::string bytes(way_back_magic);
  jute::writer out(bytes);
  out.ustring(answer.refusal);
  out.boolean(answer.has_leader);
  out.numbers(std::int32_t{answer.level}, answer.zxid, answer.znodes, answer.sessions);
  out.ustring(answer.hold ? tree::hold_data(*answer.hold) : "");
  if (answer.hold) out.numbers(answer.hold->began, answer.hold->changed, answer.hold->export_epoch);
  out.buffer(answer.page);
  out.boolean(answer.is_last_page);
  out.boolean(true);  // Unused, but release 0.11.0 reads the fields by position.
  out.numbers(answer.data_bytes, answer.ttl_znodes);
  if (answer.secret_sessions != 0) out.numbers(answer.secret_sessions, answer.reconnected, answer.reconnect_ms);
  return bytes;
}

std::optional<way_back_answer> decode_way_back_answer(std::string_view bytes) {
  if (!bytes.starts_with(way_back_magic)) return {};
  jute::reader in(bytes.substr(way_back_magic.size()));
  way_back_answer answer;
  answer.refusal = in.ustring();
  answer.has_leader = in.boolean();
  answer.level = static_cast<level_t>(in.i32());
  answer.zxid = in.i64();
  answer.znodes = static_cast<std::uint64_t>(in.i64());
  answer.sessions = static_cast<std::uint64_t>(in.i64());
  answer.hold = tree::parse_hold(in.ustring());
  if (answer.hold) {
    answer.hold->began = in.i64();
    answer.hold->changed = in.i64();
    answer.hold->export_epoch = static_cast<epoch_t>(in.i32());
  }
  answer.page = in.buffer();
  answer.is_last_page = in.boolean();
  in.boolean();  // see encode
  answer.data_bytes = static_cast<std::uint64_t>(in.i64());
  // Release 0.11.0 leaves it out of a refusal.
  if (in.ok() && !in.at_end()) answer.ttl_znodes = static_cast<std::uint64_t>(in.i64());
  if (in.ok() && !in.at_end()) {
    answer.secret_sessions = static_cast<std::uint64_t>(in.i64());
    answer.reconnected = static_cast<std::uint64_t>(in.i64());
    answer.reconnect_ms = in.i64();
  }
  if (!in.ok()) return {};
  return answer;
}

}  // namespace troupe::commit
