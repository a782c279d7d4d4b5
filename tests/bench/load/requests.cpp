/// The requests of a session_loop.

#include "session_loop.hpp"
#include "values.hpp"

namespace zkload {

std::int32_t session_loop::begin_request(session& s, kind as, std::uint64_t key, std::uint64_t tag,
                                         std::uint64_t began) {
  s.xid = s.xid == INT32_MAX ? 1 : s.xid + 1;
  s.requests.push_back({s.xid, as, key, tag, began ? began : now});
  return s.xid;
}

void session_loop::create(session& s, std::string_view path, std::uint64_t key, std::uint64_t tag, std::size_t size,
                          bool ephemeral, kind as, std::uint64_t began) {
  std::int32_t xid = begin_request(s, as, key, tag, began);
  encoder e(s.out);
  e.i32(xid).i32(op_create).text(path).i32(std::int32_t(size));
  append_value(s.out, size, key, tag);
  e.i32(1).i32(all_permissions).text("world").text("anyone").i32(ephemeral);
}

void session_loop::set(session& s, std::string_view path, std::uint64_t key, std::uint64_t tag, std::size_t size,
                       std::uint64_t began) {
  std::int32_t xid = begin_request(s, set_kind, key, tag, began);
  encoder e(s.out);
  e.i32(xid).i32(op_set_data).text(path).i32(std::int32_t(size));
  append_value(s.out, size, key, tag);
  e.i32(-1);  // of any version
}

void session_loop::get(session& s, std::string_view path, std::uint64_t key, bool watch, std::uint64_t began) {
  std::int32_t xid = begin_request(s, get_kind, key, 0, began);
  encoder(s.out).i32(xid).i32(op_get_data).text(path).flag(watch);
}

void session_loop::exists(session& s, std::string_view path, std::uint64_t key, std::uint64_t began) {
  std::int32_t xid = begin_request(s, exists_kind, key, 0, began);
  encoder(s.out).i32(xid).i32(op_exists).text(path).flag(false);
}

void session_loop::children(session& s, std::string_view path, std::uint64_t key, std::uint64_t began) {
  std::int32_t xid = begin_request(s, children_kind, key, 0, began);
  encoder(s.out).i32(xid).i32(op_get_children).text(path).flag(false);
}

void session_loop::remove(session& s, std::string_view path, std::uint64_t key, std::uint64_t began) {
  std::int32_t xid = begin_request(s, delete_kind, key, 0, began);
  encoder(s.out).i32(xid).i32(op_delete).text(path).i32(-1);  // of any version
}

void session_loop::sync(session& s, kind as, std::uint64_t began) {
  std::int32_t xid = begin_request(s, as, 0, 0, began);
  encoder(s.out).i32(xid).i32(op_sync).text(opt.base);
}

void session_loop::call(session& s, const std::string& type, const std::string& request, kind as, std::uint64_t began) {
  std::int32_t xid = begin_request(s, as, 0, 0, began);
  encoder e(s.out);
  e.i32(xid).i32(op_create).text("/zookeeper/call/" + type).text(request);
  e.i32(1).i32(all_permissions).text("world").text("anyone").i32(0);
}

void session_loop::encoded(session& s, opcode code, std::string_view body, kind as) {
  std::int32_t xid = begin_request(s, as, 0, 0, 0);
  encoder e(s.out);
  e.i32(xid).i32(code);
  s.out.append(body);
}

void session_loop::close_session(session& s) {
  std::int32_t xid = begin_request(s, close_kind, 0, 0, 0);
  encoder(s.out).i32(xid).i32(op_close_session);
}

}  // namespace zkload
