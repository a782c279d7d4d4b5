#include "cluster/commit/clickhouse/lists.hpp"

#include <string>
#include <vector>

namespace troupe::commit {

namespace {

using zk::err;

enum class list_filter : std::uint8_t { all, persistent, ephemeral };

struct list_request {
  std::string_view path;
  bool watch = false;
  list_filter filter = list_filter::all;
  bool with_stats = false;
  bool with_data = false;
};

list_request read_list_request(jute::reader& body) {
  list_request request;
  request.path = zk::read_path(body);
  request.watch = body.boolean();
  const auto filter = body.rest().substr(0, 1);
  body.boolean();  // skips that byte
  if (body.ok()) request.filter = static_cast<list_filter>(static_cast<unsigned char>(filter.front()));
  if (request.filter > list_filter::ephemeral) body.fail();
  return request;
}

std::string prefix_of_children(std::string_view path) { return path.size() <= 1 ? "/" : std::string(path) + '/'; }

/// The three vectors of a reply, encoded but for their counts.
struct listed_children {
  std::int32_t count = 0;
  std::string names, stats, data;
};

err collect_children(const reading& asked, const list_request& request, const tree::znode& parent,
                     listed_children& out) {
  auto path = prefix_of_children(request.path);
  const auto prefix_size = path.size();
  std::string scratch;
  auto error = err::ok;
  asked.db.for_each_child(parent, [&](std::string_view name) {
    if (error != err::ok) return;
    path.replace(prefix_size, path.npos, name);
    const auto& child = *asked.db.find(path);
    if (!asked.may(child, zk::perm::read)) {
      error = err::no_auth;
      return;
    }
    const auto [data, stat] = asked.contents(path, child, scratch);
    if (request.filter == (stat.ephemeral_owner != 0 ? list_filter::persistent : list_filter::ephemeral)) return;
    ++out.count;
    jute::writer(out.names).ustring(name);
    jute::writer stats(out.stats);
    if (request.with_stats) zk::write(stats, stat);
    if (request.with_data) jute::writer(out.data).buffer(data);
    if (out.names.size() + out.stats.size() + out.data.size() > asked.who.multi_read_limit_bytes)
      error = err::quota_exceeded;
  });
  return error;
}

void write_vector(jute::writer& out, std::int32_t count, std::string_view items) {
  out.i32(items.empty() ? 0 : count);
  out.out().append(items);
}

/// Writes the names and the parent's Stat, and leaves the rest in `listed`.
err answer_list(reading& asked, const list_request& request, listed_children& listed) {
  const auto* node = asked.find(request.path);
  if (!node) return err::no_node;
  if (!asked.may(*node, zk::perm::read)) return err::no_auth;
  if (request.filter == list_filter::all && !request.with_stats && !request.with_data) {
    if (!asked.write_children(*node)) return err::system_error;
  } else {
    if (const auto error = collect_children(asked, request, *node, listed); error != err::ok) return error;
    write_vector(asked.out, listed.count, listed.names);
  }
  zk::write(asked.out, asked.db.stat_of(*node));
  if (request.watch) asked.leave_watch(watch_table::child, request.path);
  return err::ok;
}

}  // namespace

err read_filtered_list(reading& asked, jute::reader& body) {
  const auto request = read_list_request(body);
  if (!body.ok()) return err::marshalling_error;
  listed_children listed;
  return answer_list(asked, request, listed);
}

err read_list_with_stat_and_data(reading& asked, jute::reader& body) {
  auto request = read_list_request(body);
  request.with_stats = body.boolean();
  request.with_data = body.boolean();
  if (!body.ok()) return err::marshalling_error;
  listed_children listed;
  if (const auto error = answer_list(asked, request, listed); error != err::ok) return error;
  write_vector(asked.out, listed.count, listed.stats);
  write_vector(asked.out, listed.count, listed.data);
  return err::ok;
}

err read_list_recursive(reading& asked, jute::reader& body) {
  const auto path = zk::read_path(body);
  const auto limit = static_cast<std::uint32_t>(body.i32());
  if (!body.ok()) return err::marshalling_error;
  const auto* top = asked.find(path);
  if (!top) return err::no_node;
  if (!asked.may(*top, zk::perm::read)) return err::no_auth;

  std::vector<const tree::znode*> parents{top};
  std::string paths;
  std::uint32_t count = 0;
  const auto is_full = [&] { return count == limit || paths.size() > asked.who.multi_read_limit_bytes; };
  for (std::size_t next = 0; next < parents.size() && !is_full(); ++next) {
    auto child_path = prefix_of_children(asked.db.path_of(*parents[next]));
    const auto prefix_size = child_path.size();
    asked.db.for_each_child(*parents[next], [&](std::string_view name) {
      if (is_full()) return;
      child_path.replace(prefix_size, child_path.npos, name);
      const auto* child = asked.db.find(child_path);
      if (!asked.may(*child, zk::perm::read)) return;
      jute::writer(paths).ustring(child_path);
      ++count;
      if (asked.db.child_count(*child) != 0) parents.push_back(child);
    });
  }
  if (paths.size() > asked.who.multi_read_limit_bytes) return err::quota_exceeded;
  write_vector(asked.out, static_cast<std::int32_t>(count), paths);
  return err::ok;
}

}  // namespace troupe::commit
