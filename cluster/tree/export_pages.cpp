#include "cluster/tree/export_pages.hpp"

#include "cluster/tree/hold.hpp"

namespace troupe::tree {

namespace {

void write_exported_znode(const database& db, const std::string& path, const znode& node, jute::writer& out) {
  out.ustring(path);
  const auto data = db.data_of(node);
  if (data.data() == nullptr)
    out.null_buffer();
  else
    out.buffer(data);
  const auto acl = db.acl_of(node);
  const auto acl_begin = out.begin_frame();
  if (acl) zk::write(out, *acl);
  out.end_frame(acl_begin);
  const auto stat = db.stat_of(node);
  const auto stat_begin = out.begin_frame();
  out.numbers(stat.czxid, stat.mzxid, stat.ctime, stat.mtime, stat.version, db.creates_of(node), stat.aversion,
              database::owner_of(node), stat.pzxid);
  out.end_frame(stat_begin);
}

}  // namespace

std::string export_pages::next(const database& db, std::size_t bytes) {
  std::string page;
  jute::writer out(page);
  const bool is_first = pages_made_++ == 0;
  out.i32(is_first ? static_cast<std::int32_t>(db.session_count()) : 0);
  if (is_first)
    db.for_each_session([&](session_id id, const database::session_info& info) { out.numbers(id, info.timeout_ms); });
  while (!at_end() && page.size() <= bytes) {
    const auto path = std::move(unvisited_.back());
    unvisited_.pop_back();
    const auto* node = db.find(path);
    if (node == nullptr || path == hold_path) continue;
    // The session of an orphan has ended, and no transaction of ZooKeeper would delete it.
    const auto owner = db.stat_of(*node).ephemeral_owner;
    if (owner != 0 && db.find_session(owner) == nullptr) continue;
    write_exported_znode(db, path, *node, out);
    const auto prefix = path == "/" ? path : path + "/";
    db.for_each_child(*node, [&](std::string_view name) { unvisited_.emplace_back(prefix).append(name); });
  }
  return page;
}

}  // namespace troupe::tree
