#include "client/core/codec.hpp"

#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>

#include "schema/call_acl.hpp"
#include "schema/client.capnp.h"
#include "schema/parent_acl.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::client {

namespace {

const zk::acl_list& or_acl_of_parent(const zk::acl_list& acl) {
  static const auto of_parent = parent_acl_request();
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the argument of each caller outlives the result.
  return acl.empty() ? of_parent : acl;
}

void append_flat(jute::writer& w, capnp::MessageBuilder& message) {
  auto words = capnp::messageToFlatArray(message);
  auto chars = words.asChars();
  w.out().append(chars.begin(), chars.size());
}

capnp::Text::Reader text_of(const std::string& s) { return {s.c_str(), s.size()}; }
capnp::Data::Reader data_of(const std::string& s) { return {reinterpret_cast<const kj::byte*>(s.data()), s.size()}; }

void write_header(jute::writer& w, zk::op op, bool done = false) {
  w.i32(done ? -1 : static_cast<std::int32_t>(op)), w.boolean(done), w.i32(-1);
}

/// ZooKeeper's CreateMode. With a time to live, any other than these two is refused by the node.
std::int32_t flags_of(const create& q) {
  constexpr std::int32_t with_time_to_live = 5;
  constexpr std::int32_t sequential_with_time_to_live = 6;
  const bool goes = q.time_to_live.count() != 0;
  if (goes && q.mode == create_mode::persistent) return with_time_to_live;
  if (goes && q.mode == create_mode::persistent_sequential) return sequential_with_time_to_live;
  return static_cast<std::int32_t>(q.mode);
}

std::vector<std::string> read_sorted(jute::reader& r) {
  std::vector<std::string> out;
  auto n = r.count(4);
  out.reserve(n);
  for (; n && r.ok(); --n) out.emplace_back(r.ustring());
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace

std::string_view operation_name(zk::op op) {
  switch (op) {
    case zk::op::create2:
    case zk::op::create_ttl:
      return "create";
    case zk::op::set_data:
      return "set_data";
    case zk::op::set_acl:
      return "set_acl";
    case zk::op::del:
      return "remove";
    case zk::op::multi:
      return "multi";
    case zk::op::get_data:
      return "get_data";
    case zk::op::exists:
      return "exists";
    case zk::op::get_children2:
      return "get_children";
    case zk::op::get_acl:
      return "get_acl";
    case zk::op::get_all_children_number:
      return "count_descendants";
    case zk::op::get_ephemerals:
      return "get_ephemerals";
    case zk::op::multi_read:
      return "multi_read";
    case zk::op::who_am_i:
      return "who_am_i";
    case zk::op::sync:
      return "sync";
    case zk::op::call:
      return "call";
    case zk::op::ask:
      return "ask";
    case zk::op::auth:
      return "add_auth";
    case zk::op::subscribe:
      return "subscribe";
    case zk::op::unsubscribe:
      return "unsubscribe";
    case zk::op::close_session:
      return "close";
    default:
      return "request";
  }
}

void encode(jute::writer& w, const create& q) {
  w.ustring(q.path), w.buffer(q.data), zk::write(w, or_acl_of_parent(q.acl)), w.i32(flags_of(q));
  if (op_of(q) == zk::op::create_ttl) w.i64(q.time_to_live.count());
}
void encode(jute::writer& w, const set_data& q) { w.ustring(q.path), w.buffer(q.data), w.i32(q.version); }
void encode(jute::writer& w, const set_acl& q) { w.ustring(q.path), zk::write(w, q.acl), w.i32(q.version); }
void encode(jute::writer& w, const remove& q) { w.ustring(q.path), w.i32(q.version); }
void encode(jute::writer& w, const get_data& q) { w.ustring(q.path), w.boolean(false); }
void encode(jute::writer& w, const exists& q) { w.ustring(q.path), w.boolean(false); }
void encode(jute::writer& w, const get_children& q) { w.ustring(q.path), w.boolean(false); }
void encode(jute::writer& w, const get_acl& q) { w.ustring(q.path); }
void encode(jute::writer& w, const count_descendants& q) { w.ustring(q.path); }
void encode(jute::writer& w, const get_ephemerals& q) { w.ustring(q.prefix); }
void encode(jute::writer&, const who_am_i&) {}
void encode(jute::writer& w, const sync& q) { w.ustring(q.path); }

void encode(jute::writer& w, const multi& q) {
  struct visitor {
    jute::writer& w;
    void operator()(const create& o) const { write_header(w, op_of(o)), encode(w, o); }
    void operator()(const set_data& o) const { write_header(w, zk::op::set_data), encode(w, o); }
    void operator()(const remove& o) const { write_header(w, zk::op::del), encode(w, o); }
    void operator()(const check& o) const { write_header(w, zk::op::check), w.ustring(o.path), w.i32(o.version); }
  };
  for (auto& o : q.operations) std::visit(visitor{w}, o);
  write_header(w, zk::op::error, true);
}

void encode(jute::writer& w, const multi_read& q) {
  for (const auto& o : q.operations) {
    write_header(w, std::holds_alternative<get_data>(o) ? zk::op::get_data : zk::op::get_children);
    std::visit([&](const auto& one) { encode(w, one); }, o);
  }
  write_header(w, zk::op::error, true);
}

void encode(jute::writer& w, const call& q) { encode(w, q, {}); }

void encode(jute::writer& w, const call& q, const zk::acl_list& default_acl) {
  const auto& acl = or_acl_of_parent(default_acl);
  capnp::MallocMessageBuilder message;
  auto m = message.initRoot<wire::Call>();
  const auto name = std::string_view(q.type).substr(0, q.type.find('/'));  // A chroot may follow.
  if (is_protected_call(name, acl)) {
    std::string encoded;
    jute::writer list(encoded);
    zk::write(list, acl);
    m.setAcl(data_of(encoded));
  }
  m.setType(text_of(q.type));
  m.setVersion(q.version);
  m.setRequest(data_of(q.request));
  append_flat(w, message);
}

void encode(jute::writer& w, const ask& q) {
  capnp::MallocMessageBuilder message;
  auto m = message.initRoot<wire::Ask>();
  m.setActor(text_of(q.actor)), m.setMessage(data_of(q.message));
  append_flat(w, message);
}

bool decode(const outcome& o, created& out) {
  jute::reader r(o.body);
  out.path = r.ustring(), out.zxid = o.zxid;
  out.stat = zk::read_stat(r);
  return r.ok();
}

bool decode(const outcome& o, changed& out) {
  jute::reader r(o.body);
  out.stat = zk::read_stat(r);
  out.zxid = o.zxid;
  return r.ok();
}

bool decode(const outcome& o, done& out) {
  out.zxid = o.zxid;
  return true;
}

bool decode(const outcome& o, multi_result& out) {
  jute::reader r(o.body);
  out.zxid = o.zxid, out.committed = true;
  for (;;) {
    auto type = r.i32();
    auto last = r.boolean();
    r.i32();
    if (!r.ok()) return false;
    if (last) return true;
    auto& one = out.results.emplace_back();
    switch (static_cast<zk::op>(type)) {
      case zk::op::error:
        one.error = static_cast<zk::err>(r.i32());
        out.committed = false;
        break;
      case zk::op::create:
        one.path = r.ustring();
        break;
      case zk::op::create2:
        one.path = r.ustring();
        [[fallthrough]];
      case zk::op::set_data:
        one.stat = zk::read_stat(r);
        break;
      case zk::op::del:
      case zk::op::check:
        break;
      default:
        return false;
    }
  }
}

bool decode(const outcome& o, data& out) {
  jute::reader r(o.body);
  out.bytes = r.buffer(&out.null), out.zxid = o.zxid;
  out.stat = zk::read_stat(r);
  return r.ok();
}

bool decode(const outcome& o, existing& out) {
  out.zxid = o.zxid;
  if (o.code == static_cast<std::int32_t>(zk::err::no_node)) return true;
  jute::reader r(o.body);
  out.stat = zk::read_stat(r);
  return r.ok();
}

bool decode(const outcome& o, children& out) {
  jute::reader r(o.body);
  out.names = read_sorted(r);
  out.stat = zk::read_stat(r);
  out.zxid = o.zxid;
  return r.ok();
}

bool decode(const outcome& o, acl_of& out) {
  jute::reader r(o.body);
  out.acl = zk::read_acl(r), out.zxid = o.zxid;
  out.stat = zk::read_stat(r);
  return r.ok();
}

bool decode(const outcome& o, descendants& out) {
  jute::reader r(o.body);
  const auto count = r.i32();
  out.count = static_cast<std::size_t>(count);
  out.zxid = o.zxid;
  return r.ok() && count >= 0;
}

bool decode(const outcome& o, ephemerals& out) {
  jute::reader r(o.body);
  out.paths = read_sorted(r);
  out.zxid = o.zxid;
  return r.ok();
}

bool decode(const outcome& o, multi_read_result& out) {
  jute::reader r(o.body);
  out.zxid = o.zxid;
  for (;;) {
    const auto type = static_cast<zk::op>(r.i32());
    const bool last = r.boolean();
    r.i32();
    if (!r.ok() || last) return r.ok();
    auto& one = out.results.emplace_back();
    if (type == zk::op::error) {
      one.error = static_cast<zk::err>(r.i32());
    } else if (type == zk::op::get_data) {
      one.bytes = r.buffer();
      one.stat = zk::read_stat(r);
    } else if (type == zk::op::get_children) {
      one.names = read_sorted(r);
    } else {
      return false;
    }
  }
}

bool decode(const outcome& o, identities& out) {
  constexpr std::size_t least_bytes = 8;  // two lengths
  jute::reader r(o.body);
  for (auto n = r.count(least_bytes); n && r.ok(); --n) {
    auto& one = out.list.emplace_back();
    one.scheme = r.ustring();
    one.name = r.ustring();
  }
  out.zxid = o.zxid;
  return r.ok();
}

bool decode(const outcome& o, subscribed& out) {
  out.subscription = o.reference, out.zxid = o.zxid;
  return true;
}

bool decode(const outcome& o, reply& out) {
  out.bytes = o.body, out.zxid = o.zxid;
  return true;
}

}  // namespace troupe::client
