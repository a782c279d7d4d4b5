#include "cluster/commit/reads/set_watches.hpp"

#include "cluster/commit/reply.hpp"

namespace troupe::commit {

namespace {

constexpr std::size_t min_path_bytes = 4;  ///< a string's length field

/// Calls f with each path of the next vector.
template <class F>
void for_each_path(jute::reader& r, F&& f) {
  for (auto n = r.count(min_path_bytes); n && r.ok(); --n) {
    auto path = zk::read_path(r);
    if (r.ok()) f(path);
  }
}

struct returning {
  const tree::database& db;
  const reader_of_znodes& who;
  stream_batch& stream;

  void watch(watch_table table, std::string_view path) { push_watch(stream, who, table, path); }
  void event(zk::event what, std::string_view path, const tree::znode* n = nullptr) {
    if (n && !tree::allowed(db.acl_of(*n), zk::perm::read, who.creds)) return;
    auto& i = push_path(stream, stream_item::kind::event, who.conn, path);
    i.event = what;
    i.zxid = -1;
  }

  void data(std::string_view path, zxid_t since) {
    auto* n = db.find(path);
    if (!n) return event(zk::event::node_deleted, path);
    if (db.stat_of(*n).mzxid > since) return event(zk::event::node_data_changed, path, n);
    watch(watch_table::data, path);
  }
  void exist(std::string_view path) {
    if (auto* n = db.find(path)) return event(zk::event::node_created, path, n);
    watch(watch_table::data, path);
  }
  void child(std::string_view path, zxid_t since) {
    auto* n = db.find(path);
    if (!n) return event(zk::event::node_deleted, path);
    if (db.stat_of(*n).pzxid > since) return event(zk::event::node_children_changed, path, n);
    watch(watch_table::child, path);
  }
};

constexpr int lists_of_set_watches = 3;
constexpr int lists_of_set_watches2 = 5;

zk::err check_lists(jute::reader body, int lists) {
  body.i64();
  for (int i = 0; i < lists; ++i) for_each_path(body, [](std::string_view) {});
  return body.ok() ? zk::err::ok : zk::err::marshalling_error;
}

void restore_one_shot(returning& r, jute::reader& body, zxid_t since) {
  for_each_path(body, [&](std::string_view path) { r.data(path, since); });
  for_each_path(body, [&](std::string_view path) { r.exist(path); });
  for_each_path(body, [&](std::string_view path) { r.child(path, since); });
}

/// The two lists at the end of setWatches2.
returned_watches persistent_ones(jute::reader body) {
  returned_watches out;
  body.i64();
  for (int i = 0; i < lists_of_set_watches; ++i) for_each_path(body, [](std::string_view) {});
  for_each_path(body, [&](std::string_view path) { out.persistent.emplace(path); });
  for_each_path(body, [&](std::string_view path) { out.persistent_recursive.emplace(path); });
  return out;
}

}  // namespace

zk::err set_watches(reading& r, jute::reader& body) {
  if (auto e = check_lists(body, lists_of_set_watches); e != zk::err::ok) return e;
  returning one_shot{r.db, r.who, r.stream};
  auto since = body.i64();
  restore_one_shot(one_shot, body, since);
  return zk::err::ok;
}

zk::err set_watches2(reading& r, jute::reader& body) {
  if (auto e = check_lists(body, lists_of_set_watches2); e != zk::err::ok) return e;
  auto lasting = persistent_ones(body);
  auto since = body.i64();
  // The replay starts at the client's own zxid, although the client may have had later events already. Nothing else
  // shows how far it got: its previous node may have lagged by any time while it kept the session alive.
  if (!lasting.empty() && since > 0 && since < r.db.zxid()) {
    // First, so that everything else for this connection waits until it is told what it missed.
    auto& item = r.stream.items.emplace_back();
    item.what = stream_item::kind::subscribe;
    item.conn = r.who.conn;
    item.zxid = r.db.zxid();
    item.index = static_cast<std::uint32_t>(r.stream.subscriptions.size());
    auto& told = r.stream.subscriptions.emplace_back();
    told.since = since;
    told.returned = std::make_shared<const returned_watches>(lasting);
  }
  returning one_shot{r.db, r.who, r.stream};
  restore_one_shot(one_shot, body, since);
  for (auto& path : lasting.persistent) r.leave_watch(watch_table::persistent, path);
  for (auto& path : lasting.persistent_recursive) r.leave_watch(watch_table::persistent_recursive, path);
  return zk::err::ok;
}

}  // namespace troupe::commit
