#include "cluster/commit/reads.hpp"

#include "cluster/commit/operation.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/commit/reply.hpp"
#include "cluster/members/members_record.hpp"

namespace troupe::commit {

namespace {

using zk::err;
namespace perm = zk::perm;

err list_children(reading& r, jute::reader& body, bool with_stat) {
  auto path = body.ustring();
  auto watch = body.boolean();
  if (!body.ok()) return err::marshalling_error;
  auto* n = r.find(path);
  if (!n) return err::no_node;
  if (!r.may(*n, perm::read)) return err::no_auth;
  if (watch) r.leave_watch(watch_table::child, path);
  r.db.write_children(*n, r.out);
  if (with_stat) zk::write(r.out, r.db.stat_of(*n));
  return err::ok;
}

bool is_told_of_members(const reading& r, std::string_view path) {
  return !r.who.members.empty() && path == members::config_path;
}

/// Callers that may not administer a znode don't see the hashes of its passwords.
zk::acl_list masked(zk::acl_list list) {
  for (auto& a : list)
    if (a.who.scheme == "digest") a.who.name = a.who.name.substr(0, a.who.name.find(':')) + ":x";
  return list;
}

}  // namespace

void reading::leave_watch(watch_table table, std::string_view path) {
  if (!in_multi) push_path(stream, stream_item::kind::watch, who.conn, path).table = table;
}

err read_exists(reading& r, jute::reader& body) {
  auto path = body.ustring();
  auto watch = body.boolean();
  if (!body.ok()) return err::marshalling_error;
  if (path.find('\0') != path.npos) return err::bad_arguments;
  auto* n = r.find(path);
  if (n && !r.may(*n, perm::read)) return err::no_auth;  // since 3.9.2 (ZOOKEEPER-2590)
  if (watch) r.leave_watch(watch_table::data, path);
  if (!n) return err::no_node;
  auto stat = r.db.stat_of(*n);
  if (is_told_of_members(r, path)) stat.data_length = static_cast<std::int32_t>(r.who.members.size());
  zk::write(r.out, stat);
  return err::ok;
}

err read_data(reading& r, jute::reader& body) {
  auto path = body.ustring();
  auto watch = body.boolean();
  if (!body.ok()) return err::marshalling_error;
  auto* n = r.find(path);
  if (!n) return err::no_node;
  if (!r.may(*n, perm::read)) return err::no_auth;
  if (watch) r.leave_watch(watch_table::data, path);
  auto data = r.db.data_of(*n);
  auto stat = r.db.stat_of(*n);
  std::string use;
  if (auto* quota = r.db.limited().find(tree::quotas::counted_by(path))) {
    use = tree::text_of(quota->use);
    data = use;
    stat.data_length = static_cast<std::int32_t>(use.size());
  }
  if (is_told_of_members(r, path)) {
    data = r.who.members;
    stat.data_length = static_cast<std::int32_t>(data.size());
  }
  data.data() ? r.out.buffer(data) : r.out.null_buffer();
  zk::write(r.out, stat);
  return err::ok;
}

err read_children(reading& r, jute::reader& body) { return list_children(r, body, false); }
err read_children_and_stat(reading& r, jute::reader& body) { return list_children(r, body, true); }

err read_acl(reading& r, jute::reader& body) {
  static const zk::acl_list open = {{perm::all, {"world", "anyone"}}};
  auto path = body.ustring();
  if (!body.ok()) return err::marshalling_error;
  auto* n = r.find(path);
  if (!n) return err::no_node;
  if (!r.may(*n, perm::read | perm::admin)) return err::no_auth;
  auto acl = r.db.acl_of(*n);
  auto& list = acl ? *acl : open;
  r.may(*n, perm::admin) ? zk::write(r.out, list) : zk::write(r.out, masked(list));
  zk::write(r.out, r.db.stat_of(*n));
  return err::ok;
}

err count_descendants(reading& r, jute::reader& body) {
  auto path = body.ustring();
  if (!body.ok()) return err::marshalling_error;
  auto* n = r.db.find(path);
  if (!n) return err::no_node;
  if (!r.may(*n, perm::read)) return err::no_auth;
  auto count = path == "/" ? r.db.node_count() - 1 : r.db.descendants_of(*n);
  r.out.i32(static_cast<std::int32_t>(count));
  return err::ok;
}

err read_ephemerals(reading& r, jute::reader& body) {
  constexpr std::string_view blanks = " \t\n\v\f\r";
  auto prefix = body.ustring();
  if (!body.ok()) return err::marshalling_error;
  auto first = prefix.find_first_not_of(blanks);
  auto last = prefix.find_last_not_of(blanks);
  const bool all = first == prefix.npos || prefix.substr(first, last - first + 1) == "/";
  auto paths = r.db.ephemerals_of(r.who.session);
  if (!all) std::erase_if(paths, [&](const std::string& path) { return !path.starts_with(prefix); });
  r.out.i32(static_cast<std::int32_t>(paths.size()));
  for (auto& path : paths) r.out.ustring(path);
  return err::ok;
}

err who_am_i(reading& r, jute::reader&) {
  r.out.i32(static_cast<std::int32_t>(r.who.creds.size()));
  for (auto& id : r.who.creds) {
    auto name = std::string_view(id.name);
    r.out.ustring(id.scheme);
    r.out.ustring(id.scheme == "digest" ? name.substr(0, name.find(':')) : name);
  }
  return err::ok;
}

err multi_read(reading& r, jute::reader& body) {
  r.in_multi = true;
  for (;;) {
    auto type = body.i32();
    auto done = body.boolean();
    body.i32();
    if (!body.ok()) return err::marshalling_error;
    if (done) break;
    auto row = about(static_cast<zk::op>(type));
    if (!row.in_multi || !row.read) return err::marshalling_error;
    const auto begin = r.stream.bytes.size();
    write_multi_header(r.out, type, false, 0);
    auto e = row.read(r, body);
    if (e == err::marshalling_error) return e;
    if (e != err::ok) {
      r.stream.bytes.resize(begin);
      write_multi_header(r.out, static_cast<std::int32_t>(zk::op::error), false, static_cast<std::int32_t>(e));
      r.out.i32(static_cast<std::int32_t>(e));
    }
    if (r.stream.bytes.size() - r.frame > max_multi_read_bytes) return err::quota_exceeded;
  }
  write_multi_header(r.out, -1, true, -1);
  return err::ok;
}

void answer_read(const tree::database& db, const reader_of_znodes& who, std::int32_t xid, zk::op op,
                 std::string_view body, stream_batch& stream) {
  reading r{db, who, stream, jute::writer(stream.bytes)};
  auto begin = r.frame = r.out.begin_frame();
  write_reply_header(r.out, xid, db.zxid(), err::ok);
  jute::reader in(body);
  if (auto e = about(op).read(r, in); e != err::ok) {
    stream.bytes.resize(begin + 4);
    write_reply_header(r.out, xid, db.zxid(), e);
  }
  r.out.end_frame(begin);
  push_reply(stream, who.conn, begin);
}

}  // namespace troupe::commit
