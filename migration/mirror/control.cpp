#include "migration/mirror/control.hpp"

#include <array>

#include "schema/jute.hpp"
#include "schema/mirror_order.hpp"

namespace troupe::mirror {

namespace {

template <class Enum>
Enum read_enum(jute::reader& in, Enum last) {
  const auto value = in.i32();
  if (value >= 0 && value <= static_cast<std::int32_t>(last)) return static_cast<Enum>(value);
  in.fail();
  return Enum{};
}

bool read_magic(jute::reader& in) {
  if (!in.rest().starts_with(mirror_order_magic)) return false;
  in.i32();
  return true;
}

void write_texts(jute::writer& out, const std::vector<std::string>& texts) {
  out.i32(static_cast<std::int32_t>(texts.size()));
  for (const auto& text : texts) out.ustring(text);
}

std::vector<std::string> read_texts(jute::reader& in) {
  std::vector<std::string> texts(in.count(4));
  for (auto& text : texts) text = in.ustring();
  return texts;
}

void write_condition(jute::writer& out, const status& now) {
  out.numbers(now.disk_silent_ms, now.ttl_like_session);
  out.boolean(now.lacks_session);
  out.boolean(now.condition.has_value());
  if (!now.condition) return;
  out.i32(static_cast<std::int32_t>(now.condition->peers.size()));
  for (const auto& peer : now.condition->peers) {
    out.i32(peer.id);
    out.boolean(peer.is_reached);
    out.ustring(peer.problem);
  }
  write_texts(out, now.condition->shortages);
  write_texts(out, now.condition->critical);
  write_texts(out, now.condition->enforced_schemes);
}

void read_condition(jute::reader& in, status& now) {
  now.disk_silent_ms = in.i64();
  now.ttl_like_session = in.i64();
  now.lacks_session = in.boolean();
  if (!in.boolean()) return;
  auto& condition = now.condition.emplace();
  condition.peers.resize(in.count(9));
  for (auto& peer : condition.peers) {
    peer.id = static_cast<node_id>(in.i32());
    peer.is_reached = in.boolean();
    peer.problem = in.ustring();
  }
  condition.shortages = read_texts(in);
  condition.critical = read_texts(in);
  if (!in.at_end()) condition.enforced_schemes = read_texts(in);
}

}  // namespace

std::string_view name_of(phase which) {
  constexpr std::array<std::string_view, 9> names{"starting", "searching", "copying",     "mirroring", "prepared",
                                                  "sealing",  "in doubt",  "taking over", "taken over"};
  return names.at(static_cast<std::size_t>(which));
}

std::string encode(const order& given) {
  std::string bytes(mirror_order_magic);
  jute::writer out(bytes);
  out.ustring(given.scheme);
  out.buffer(given.secret);
  out.numbers(static_cast<std::int32_t>(given.what), given.lease_ms, given.offset, given.after, given.end, given.epoch);
  out.boolean(given.ignores_digest);
  out.buffer(given.piece);
  out.boolean(true);  // Unused, but release 0.11.0 reads the fields by position.
  out.boolean(given.checks_credentials);
  out.i64(given.session);
  return bytes;
}

std::optional<order> decode_order(std::string_view bytes) {
  jute::reader in(bytes);
  if (!read_magic(in)) return {};
  order out;
  out.scheme = in.ustring();
  out.secret = in.buffer();
  out.what = read_enum(in, order::kind::finish);
  out.lease_ms = in.i64();
  out.offset = static_cast<std::uint64_t>(in.i64());
  out.after = in.i64();
  out.end = in.i64();
  out.epoch = static_cast<epoch_t>(in.i32());
  out.ignores_digest = in.boolean();
  out.piece = in.buffer();
  in.boolean();  // see encode
  out.checks_credentials = in.boolean();
  out.session = in.i64();
  if (!in.ok()) return {};
  return out;
}

std::string encode(const answer& given) {
  const auto& now = given.status;
  std::string bytes(mirror_order_magic);
  jute::writer out(bytes);
  // The client port counts sessions by the first reply of a connection. To the port this reads as a ConnectResponse without one.
  out.numbers(std::int32_t{0}, session_id{0});
  out.ustring(given.refusal);
  out.numbers(std::int32_t{now.node}, static_cast<std::int32_t>(now.phase), static_cast<std::int32_t>(now.how));
  out.i32(static_cast<std::int32_t>(now.voters.size()));
  for (const auto& one : now.voters) out.numbers(std::int32_t{one.id}, one.server_id);
  out.ustring(now.leader);
  out.numbers(now.epoch, now.last_zxid, now.durable_zxid, now.seal_zxid, now.lag_ms,
              static_cast<std::int32_t>(now.digest), now.digest_zxid, now.znodes, now.sessions);
  out.i32(static_cast<std::int32_t>(now.sessions_here.size()));
  for (const auto session : now.sessions_here) out.i64(session);
  out.boolean(now.holding);
  out.boolean(now.zookeeper_is_back);
  out.ustring(now.problem);
  write_texts(out, now.zookeeper_servers);
  out.ustring(now.member_list);
  out.i64(now.seal_id);
  out.boolean(now.has_found_no_leader);
  write_condition(out, now);
  return bytes;
}

std::optional<answer> decode_answer(std::string_view bytes) {
  jute::reader in(bytes);
  if (!read_magic(in)) return {};
  answer out;
  auto& now = out.status;
  in.i32();
  in.i64();
  out.refusal = in.ustring();
  now.node = static_cast<node_id>(in.i32());
  now.phase = read_enum(in, phase::taken_over);
  now.how = read_enum(in, cut_over::joined);
  now.voters.resize(in.count(12));
  for (auto& one : now.voters) {
    one.id = static_cast<node_id>(in.i32());
    one.server_id = in.i64();
  }
  now.leader = in.ustring();
  now.epoch = static_cast<epoch_t>(in.i32());
  now.last_zxid = in.i64();
  now.durable_zxid = in.i64();
  now.seal_zxid = in.i64();
  now.lag_ms = in.i64();
  now.digest = read_enum(in, digest_check::differs);
  now.digest_zxid = in.i64();
  now.znodes = static_cast<std::uint64_t>(in.i64());
  now.sessions = static_cast<std::uint64_t>(in.i64());
  now.sessions_here.resize(in.count(8));
  for (auto& session : now.sessions_here) session = in.i64();
  now.holding = in.boolean();
  now.zookeeper_is_back = in.boolean();
  now.problem = in.ustring();
  now.zookeeper_servers = read_texts(in);
  now.member_list = in.ustring();
  now.seal_id = in.i64();
  now.has_found_no_leader = in.boolean();
  read_condition(in, now);
  if (!in.ok()) return {};
  return out;
}

}  // namespace troupe::mirror
