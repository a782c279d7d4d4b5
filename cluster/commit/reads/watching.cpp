#include "cluster/commit/reads/watching.hpp"

#include "cluster/commit/reply.hpp"

namespace troupe::commit {

namespace {

using zk::err;

/// Watcher.WatcherType. Empty: there is no such type.
watch_table_set tables_of(std::int32_t watcher_type) {
  enum : std::int32_t { children = 1, data = 2, any = 3, persistent = 4, persistent_recursive = 5 };
  switch (watcher_type) {
    case children:
      return only(watch_table::child);
    case data:
      return only(watch_table::data);
    case any:
      return (1u << watch_tables) - 1;
    case persistent:
      return only(watch_table::persistent);
    case persistent_recursive:
      return only(watch_table::persistent_recursive);
    default:
      return 0;
  }
}

err ask_for_watches(reading& r, jute::reader& body, stream_item::kind what) {
  auto path = body.ustring();
  auto tables = tables_of(body.i32());
  if (!body.ok() || tables == 0) return err::marshalling_error;
  auto& item = push_path(r.stream, what, r.who.conn, path);
  item.tables = tables;
  item.index = static_cast<std::uint32_t>(r.frame);
  return err::ok;
}

}  // namespace

err add_watch(reading& r, jute::reader& body) {
  enum : std::int32_t { persistent = 0, persistent_recursive = 1 };
  auto path = body.ustring();
  auto mode = body.i32();
  if (!body.ok() || mode < persistent || mode > persistent_recursive) return err::marshalling_error;
  r.leave_watch(mode == persistent ? watch_table::persistent : watch_table::persistent_recursive, path);
  r.out.i32(0);  // ErrorResponse
  return err::ok;
}

err check_watches(reading& r, jute::reader& body) { return ask_for_watches(r, body, stream_item::kind::find_watch); }
err remove_watches(reading& r, jute::reader& body) { return ask_for_watches(r, body, stream_item::kind::drop_watch); }

}  // namespace troupe::commit
