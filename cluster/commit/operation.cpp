#include "cluster/commit/operation.hpp"

#include <cstring>

#include "cluster/commit/operation_table.hpp"

namespace troupe::commit {

namespace {

/// world:anyone with all permissions, as nearly every client sends it: recognised without decoding it.
constexpr char open_acl_bytes[] = "\0\0\0\1\0\0\0\37\0\0\0\5world\0\0\0\6anyone";
constexpr std::string_view open_acl{open_acl_bytes, sizeof(open_acl_bytes) - 1};

void read_acl(jute::reader& r, operation& o) {
  o.acl.clear();
  o.open_acl = r.rest().starts_with(open_acl);
  if (o.open_acl)
    r = jute::reader(r.rest().substr(open_acl.size()));
  else
    o.acl = zk::read_acl(r);
}

}  // namespace

bool decode_create(jute::reader& r, operation& o) {
  o.path = zk::read_path(r);
  o.data = r.buffer();
  if (!r.ok()) return false;
  read_acl(r, o);
  o.flags = r.i32();
  o.ttl_ms = -1;
  return r.ok();
}

bool decode_create_container(jute::reader& r, operation& o) {
  o.op = zk::op::create2;
  return decode_create(r, o);
}

bool decode_create_ttl(jute::reader& r, operation& o) {
  o.op = zk::op::create2;
  if (!decode_create(r, o)) return false;
  o.ttl_ms = r.i64();
  return r.ok();
}

bool decode_path(jute::reader& r, operation& o) {
  o.path = zk::read_path(r);
  o.version = -1;
  return r.ok();
}

bool decode_path_and_version(jute::reader& r, operation& o) {
  o.path = r.ustring();
  o.version = r.i32();
  return r.ok();
}

bool decode_delete(jute::reader& r, operation& o) {
  o.path = zk::read_path(r);
  o.version = r.i32();
  return r.ok();
}

bool decode_set_data(jute::reader& r, operation& o) {
  o.path = r.ustring();
  o.data = r.buffer();
  o.version = r.i32();
  return r.ok();
}

bool decode_set_acl(jute::reader& r, operation& o) {
  o.path = r.ustring();
  if (!r.ok()) return false;
  read_acl(r, o);
  o.version = r.i32();
  return r.ok();
}

bool decode(zk::op op, jute::reader& r, operation& o) {
  auto read_record = about(op).decode;
  o.op = op;
  return read_record && read_record(r, o);
}

bool decode_multi(std::string_view body, std::vector<operation>& out, std::size_t max_operations) {
  out.clear();
  for (jute::reader r(body);;) {
    auto type = static_cast<zk::op>(r.i32());
    auto done = r.boolean();
    r.i32();
    if (!r.ok()) return false;
    if (done) return true;
    if (!about(type).in_multi || !decode(type, r, out.emplace_back())) return false;
    if (out.size() > max_operations) return false;
  }
}

void write_multi_header(jute::writer& w, std::int32_t type, bool done, std::int32_t err) {
  w.i32(type);
  w.boolean(done);
  w.i32(err);
}

void write_failed_multi(jute::writer& w, std::size_t count, std::size_t failed, zk::err code) {
  for (std::size_t i = 0; i < count; ++i) {
    auto e = static_cast<std::int32_t>(i < failed ? zk::err::ok : i == failed ? code : zk::err::runtime_inconsistency);
    write_multi_header(w, -1, false, e);
    w.i32(e);
  }
  write_multi_header(w, -1, true, -1);
}

}  // namespace troupe::commit
