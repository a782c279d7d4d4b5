#include "cluster/commit/reads/reads.hpp"

#include <algorithm>

#include "cluster/commit/clickhouse/features.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/commit/operation.hpp"
#include "cluster/commit/operation_table.hpp"
#include "cluster/commit/reply.hpp"
#include "cluster/members/members_record.hpp"

namespace troupe::commit {

namespace {

using zk::err;
namespace perm = zk::perm;

/// ZooKeeper promises no order. A list that a person may read is sorted; sorting a long one would triple its cost.
constexpr std::size_t max_sorted_ephemerals = 5'000;

/// Every change of a value or of a list of children changes the Stat.
std::string key_of_result(zk::op op, std::string_view path, const zk::stat& stat) {
  std::string key(path);
  jute::writer out(key);
  out.i32(static_cast<std::int32_t>(op));
  zk::write(out, stat);
  return key;
}

flow::body_ref share_value(flow::reply_ledger& ledger, std::string_view path, std::string_view data,
                           const zk::stat& stat) {
  auto key = key_of_result(zk::op::get_data, path, stat);
  if (auto known = ledger.find(key)) return known;
  std::string bytes;
  bytes.reserve(sizeof(std::int32_t) + data.size() + sizeof stat);
  jute::writer out(bytes);
  out.buffer(data);
  zk::write(out, stat);
  return ledger.add(std::move(key), std::move(bytes));
}

err list_children(reading& asked, jute::reader& body, bool with_stat) {
  auto path = zk::read_path(body);
  auto watch = body.boolean();
  if (!body.ok()) return err::marshalling_error;
  auto* node = asked.find(path);
  if (!node) return err::no_node;
  if (!asked.may(*node, perm::read)) return err::no_auth;
  const auto key = [&] {
    return key_of_result(with_stat ? zk::op::get_children2 : zk::op::get_children, path, asked.db.stat_of(*node));
  };
  if (asked.ledger && asked.ledger->has_bodies()) asked.shared = asked.ledger->find(key());
  if (!asked.shared) {
    auto& bytes = asked.stream.bytes;
    const auto begin = bytes.size();
    if (!asked.write_children(*node)) return err::system_error;
    if (with_stat) zk::write(asked.out, asked.db.stat_of(*node));
    if (asked.ledger && asked.ledger->shares(bytes.size() - begin)) {
      asked.shared = asked.ledger->add(key(), bytes.substr(begin));
      bytes.resize(begin);
    }
  }
  if (watch) asked.leave_watch(watch_table::child, path);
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

/// Runs a handler on the tree that has its path, and counts the bytes that it read.
err run_read(const operation_type& row, reading& asked, jute::reader& body) {
  if (!row.audit.has_path) return row.read(asked, body);
  const auto path = jute::reader(body.rest()).ustring();
  if (asked.who.keeper && is_keeper_path(path)) {
    reading of_keeper{*asked.who.keeper, asked.who, asked.stream, asked.out, asked.frame, asked.ignores_watches};
    return row.read(of_keeper, body);
  }
  const auto begin = asked.stream.bytes.size();
  const auto error = row.read(asked, body);
  // As in ZooKeeper, only reads of data, Stat and children count.
  if (error == err::ok && row.in_multi && asked.who.traffic)
    asked.who.traffic->on_read(path, asked.shared ? asked.shared->bytes->size() : asked.stream.bytes.size() - begin);
  return error;
}

/// A part of a multiRead. ClickHouse expects the result to have the type of its request, even if it is an error.
void write_failed_read(reading& asked, zk::op op, err error) {
  const auto type = asked.who.is_clickhouse ? op : zk::op::error;
  write_multi_header(asked.out, static_cast<std::int32_t>(type), false, static_cast<std::int32_t>(error));
  if (type == zk::op::error) asked.out.i32(static_cast<std::int32_t>(error));
}

}  // namespace

std::size_t bytes_of_children(const tree::database& db, const tree::znode& parent) {
  std::size_t bytes = sizeof(std::int32_t);
  db.for_each_child(parent, [&](std::string_view name) { bytes += sizeof(std::int32_t) + name.size(); });
  return bytes;
}

bool reading::write_children(const tree::znode& parent) {
  // No list is larger than the tree, so a node with much free memory need not measure it.
  if (db.memory_bytes() > who.list_limit_bytes) {
    const auto bytes = bytes_of_children(db, parent);
    if (bytes > who.list_limit_bytes) {
      if (who.warnings)
        who.warnings->push_back("refused to list the children of " + db.path_of(parent) +
                                " (SYSTEMERROR): " + std::to_string(bytes >> 20) +
                                " MiB of names are too much for the free memory; raise `memory`, list them in pages "
                                "with the request type troupe.list, or delete them with `troupe cli deleteall`");
      return false;
    }
    // A buffer that grows by doubling exists twice. The spare room is for the Stat.
    stream.bytes.reserve(stream.bytes.size() + bytes + bytes / 64);
  }
  db.write_children(parent, out);
  return true;
}

void push_watch(stream_batch& stream, const reader_of_znodes& who, watch_table table, std::string_view path) {
  auto& item = push_path(stream, stream_item::kind::watch, who.conn, path);
  item.table = table;
  item.session = who.session;
}

void reading::leave_watch(watch_table table, std::string_view path) {
  if (!ignores_watches) push_watch(stream, who, table, path);
}

std::pair<std::string_view, zk::stat> reading::contents(std::string_view path, const tree::znode& node,
                                                        std::string& scratch) const {
  auto data = db.data_of(node);
  if (const auto* quota = db.limited().find(tree::quotas::counted_by(path))) {
    scratch = tree::text_of(quota->use);
    data = scratch;
  }
  if (is_told_of_members(*this, path)) data = who.members;
  auto stat = db.stat_of(node);
  stat.data_length = static_cast<std::int32_t>(data.size());
  return {data, stat};
}

err read_exists(reading& asked, jute::reader& body) {
  auto path = zk::read_path(body);
  auto watch = body.boolean();
  if (!body.ok()) return err::marshalling_error;
  if (path.find('\0') != path.npos) return err::bad_arguments;
  auto* node = asked.find(path);
  if (node && !asked.may(*node, perm::read)) return err::no_auth;  // since 3.9.2 (ZOOKEEPER-2590)
  if (watch) asked.leave_watch(watch_table::data, path);
  if (!node) return err::no_node;
  auto stat = asked.db.stat_of(*node);
  if (is_told_of_members(asked, path)) stat.data_length = static_cast<std::int32_t>(asked.who.members.size());
  zk::write(asked.out, stat);
  return err::ok;
}

err read_data(reading& asked, jute::reader& body) {
  auto path = zk::read_path(body);
  auto watch = body.boolean();
  if (!body.ok()) return err::marshalling_error;
  auto* node = asked.find(path);
  if (!node) return err::no_node;
  if (!asked.may(*node, perm::read)) return err::no_auth;
  if (watch) asked.leave_watch(watch_table::data, path);
  std::string scratch;
  const auto [data, stat] = asked.contents(path, *node, scratch);
  // Data that does not come from the tree changes without its Stat.
  if (asked.ledger && asked.ledger->shares(data.size()) && data.data() == asked.db.data_of(*node).data()) {
    asked.shared = share_value(*asked.ledger, path, data, stat);
    return err::ok;
  }
  data.data() ? asked.out.buffer(data) : asked.out.null_buffer();
  zk::write(asked.out, stat);
  return err::ok;
}

err read_children(reading& r, jute::reader& body) { return list_children(r, body, false); }
err read_children_and_stat(reading& r, jute::reader& body) { return list_children(r, body, true); }

err read_acl(reading& asked, jute::reader& body) {
  static const zk::acl_list open = {{perm::all, {"world", "anyone"}}};
  auto path = zk::read_path(body);
  if (!body.ok()) return err::marshalling_error;
  auto* node = asked.find(path);
  if (!node) return err::no_node;
  if (!asked.may(*node, perm::read | perm::admin)) return err::no_auth;
  auto acl = asked.db.acl_of(*node);
  auto& list = acl ? *acl : open;
  asked.may(*node, perm::admin) ? zk::write(asked.out, list) : zk::write(asked.out, masked(list));
  zk::write(asked.out, asked.db.stat_of(*node));
  return err::ok;
}

err count_descendants(reading& asked, jute::reader& body) {
  auto path = zk::read_path(body);
  if (!body.ok()) return err::marshalling_error;
  auto* node = asked.db.find(path);
  if (!node) return err::no_node;
  if (!asked.may(*node, perm::read)) return err::no_auth;
  auto count = path == "/" ? asked.db.node_count() - 1 : asked.db.descendants_of(*node);
  asked.out.i32(static_cast<std::int32_t>(count));
  return err::ok;
}

err read_ephemerals(reading& asked, jute::reader& body) {
  constexpr std::string_view blanks = " \t\n\v\f\r";
  auto prefix = body.ustring();
  if (!body.ok()) return err::marshalling_error;
  auto first = prefix.find_first_not_of(blanks);
  auto last = prefix.find_last_not_of(blanks);
  const bool all = first == prefix.npos || prefix.substr(first, last - first + 1) == "/";
  std::vector<std::string> paths;
  std::size_t bytes = 0;
  asked.db.for_each_ephemeral(asked.who.session, [&](const tree::znode& node) {
    auto path = asked.db.path_of(node);
    if (!all && !path.starts_with(prefix)) return true;
    bytes += 2 * path.size() + sizeof(std::string);  // The paths are in the list and in the reply.
    paths.push_back(std::move(path));
    return bytes <= asked.who.list_limit_bytes;
  });
  if (bytes > asked.who.list_limit_bytes) {
    if (asked.who.warnings)
      asked.who.warnings->emplace_back(
          "refused getEphemerals (SYSTEMERROR): the paths are too much for the free memory; ask for a longer prefix, "
          "or "
          "raise `memory`");
    return err::system_error;
  }
  if (paths.size() <= max_sorted_ephemerals) std::sort(paths.begin(), paths.end());
  asked.out.i32(static_cast<std::int32_t>(paths.size()));
  for (auto& path : paths) asked.out.ustring(path);
  return err::ok;
}

err who_am_i(reading& asked, jute::reader&) {
  const auto hidden = std::count(asked.who.creds.begin(), asked.who.creds.end(), acl_exemption);
  asked.out.i32(static_cast<std::int32_t>(std::ssize(asked.who.creds) - hidden));
  for (auto& id : asked.who.creds) {
    if (id == acl_exemption) continue;
    auto name = std::string_view(id.name);
    asked.out.ustring(id.scheme);
    asked.out.ustring(id.scheme == "digest" ? name.substr(0, name.find(':')) : name);
  }
  return err::ok;
}

err multi_read(reading& asked, jute::reader& body) {
  const bool is_widened = asked.who.keeper != nullptr;
  asked.ignores_watches = !is_widened;
  asked.ledger = nullptr;
  for (;;) {
    auto type = body.i32();
    auto done = body.boolean();
    body.i32();
    if (!body.ok()) return err::marshalling_error;
    if (done) break;
    const auto op = static_cast<zk::op>(type);
    auto row = about(op);
    if (!row.in_multi || !row.read) return err::marshalling_error;
    if (!is_widened && op != zk::op::get_data && op != zk::op::get_children) return err::marshalling_error;
    const auto begin = asked.stream.bytes.size();
    write_multi_header(asked.out, type, false, 0);
    auto error = run_read(row, asked, body);
    if (error == err::marshalling_error) return error;
    if (error != err::ok) {
      asked.stream.bytes.resize(begin);
      write_failed_read(asked, op, error);
    }
    if (asked.stream.bytes.size() - asked.frame <= asked.who.multi_read_limit_bytes) continue;
    if (asked.who.warnings && asked.who.multi_read_limit_bytes == asked.who.list_limit_bytes)
      asked.who.warnings->push_back("refused a multiRead (QUOTAEXCEEDED): the free memory allows a reply of " +
                                    std::to_string(asked.who.list_limit_bytes >> 20) +
                                    " MiB; read fewer znodes at once, or raise `memory`");
    return err::quota_exceeded;
  }
  write_multi_header(asked.out, -1, true, -1);
  return err::ok;
}

flow::body_ref answer_read(const tree::database& db, const reader_of_znodes& who, std::int32_t xid, zk::op op,
                           std::string_view body, stream_batch& stream) {
  reading asked{db, who, stream, jute::writer(stream.bytes)};
  asked.ledger = who.ledger;
  auto begin = asked.frame = asked.out.begin_frame();
  write_reply_header(asked.out, xid, db.zxid(), err::ok);
  jute::reader in(body);
  if (auto error = run_read(about(op), asked, in); error != err::ok) {
    stream.bytes.resize(begin + 4);
    write_reply_header(asked.out, xid, db.zxid(), error);
  }
  asked.out.end_frame(begin);
  const bool restores_watches = op == zk::op::set_watches || op == zk::op::set_watches2;
  // The reply of each earlier read ends this loop. A multiRead may have left several watches.
  for (auto item = stream.items.rbegin(); !restores_watches && item != stream.items.rend(); ++item) {
    if (item->what != stream_item::kind::watch) break;
    item->refusable = true;
  }
  push_reply(stream, who.conn, begin);
  return std::move(asked.shared);
}

}  // namespace troupe::commit
