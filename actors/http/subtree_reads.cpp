#include "actors/http/subtree_reads.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "actors/zkclient/permissions.hpp"
#include "actors/zkclient/znode_line.hpp"
#include "cluster/tree/path.hpp"
#include "cluster/tree/walk.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::http {

namespace {

std::string child_path(const std::string& parent, std::string_view name) {
  auto path = parent == "/" ? parent : parent + "/";
  return path.append(name);
}

auto path_alone(const std::string& path) {
  return [&path](jute::writer& out) { out.ustring(path); };
}

auto path_without_watch(const std::string& path) {
  return [&path](jute::writer& out) {
    out.ustring(path);
    out.boolean(false);
  };
}

/// No handler of a reply throws, because the session is used again.
class subtree_export {
 public:
  explicit subtree_export(const std::string& top) : top_(top), unread_{top} {}

  bool is_done() const { return unread_.empty() || has_failed(); }

  /// The node closes the connection after it has refused an unauthenticated caller, so the first request goes alone.
  void check_top(own_client& client) {
    client.send(zk::op::exists, path_without_watch(top_), [&](auto error, auto&) { succeeded(top_, error); });
    client.wait();
  }

  void read_batch(own_client& client) {
    constexpr std::size_t batch_size = 64;
    const auto first = unread_.end() - static_cast<std::ptrdiff_t>(std::min(batch_size, unread_.size()));
    const std::vector<std::string> batch(first, unread_.end());
    unread_.erase(first, unread_.end());
    for (const auto& path : batch) {
      client.send(zk::op::get_data, path_without_watch(path), [&](auto error, auto& in) { on_data(path, error, in); });
      client.send(zk::op::get_acl, path_alone(path), [&](auto error, auto& in) { on_acl(path, error, in); });
    }
    client.wait();
    // The children are counted before they are listed: a list of a million would hold up the I/O thread.
    for (const auto& path : std::exchange(parents_, {})) {
      if (has_failed()) return;
      client.send(zk::op::get_children, path_without_watch(path),
                  [&](auto error, auto& in) { on_children(path, error, in); });
      client.wait();
    }
  }

  exported_subtree finish() {
    if (has_failed()) return std::move(result_);
    std::map<std::string_view, std::size_t> children;
    for (const auto& one : znodes_)
      if (one.first != "/") ++children[tree::parent_of(one.first)];
    for (auto& [path, line] : znodes_) {
      result_.lines += zkclient::exported_json(std::move(line), children[path]);
      result_.lines += '\n';
      result_.too_large = result_.lines.size() > max_exported_bytes;
      if (result_.too_large) break;
    }
    result_.znodes = znodes_.size();
    return std::move(result_);
  }

 private:
  bool has_failed() const { return result_.error != zk::err::ok || result_.too_large; }

  /// A znode that has been deleted meanwhile is left out.
  bool succeeded(const std::string& path, zk::err error) {
    if (has_failed()) return false;
    if (error == zk::err::ok) return true;
    znodes_.erase(path);
    if (error == zk::err::no_node && path != top_) return false;
    result_.error = error;
    result_.failed_path = path;
    return false;
  }

  void count(std::size_t znodes, std::size_t bytes) {
    found_ += znodes;
    bytes_ += bytes;
    result_.too_large = found_ > max_exported_znodes || bytes_ > max_exported_bytes;
  }

  void on_data(const std::string& path, zk::err error, jute::reader& in) {
    if (!succeeded(path, error)) return;
    bool is_null = false;
    const auto data = in.buffer(&is_null);
    const auto stat = zk::read_stat(in);
    if (stat.ephemeral_owner != 0) {
      ++result_.ephemerals;
      return;
    }
    zkclient::znode_line line{path, std::nullopt, {}, 0, zkclient::next_sequence_of(stat)};
    if (!is_null) line.data = std::string(data);
    znodes_.emplace(path, std::move(line));
    if (stat.num_children > 0) parents_.push_back(path);
    count(static_cast<std::size_t>(stat.num_children), data.size());
  }

  void on_acl(const std::string& path, zk::err error, jute::reader& in) {
    const auto znode = znodes_.find(path);
    if (znode == znodes_.end() || !succeeded(path, error)) return;
    const auto reply_bytes = in.rest().size();
    znode->second.acl = zkclient::without_open_acl(zk::read_acl(in));
    if (!znode->second.acl.empty()) count(0, reply_bytes);
    if (!zkclient::has_masked_digest(znode->second.acl)) return;
    result_.error = zk::err::no_auth;
    result_.failed_path = path;
    result_.masked_acl = true;
  }

  void on_children(const std::string& path, zk::err error, jute::reader& in) {
    if (!succeeded(path, error)) return;
    for (auto left = in.count(4); left != 0 && in.ok() && !has_failed(); --left) {
      auto child = child_path(path, in.ustring());
      count(0, child.size());
      if (child != "/zookeeper") unread_.push_back(std::move(child));
    }
  }

  const std::string top_;
  std::vector<std::string> unread_;
  std::vector<std::string> parents_;  ///< of this batch
  std::map<std::string, zkclient::znode_line, tree::walk_order> znodes_;
  std::size_t found_ = 1;
  std::size_t bytes_ = 0;
  exported_subtree result_;
};

/// By troupe.list, whose cost does not grow with the names that it leaves out.
std::vector<std::string> first_children(own_client& client, const std::string& path, subtree_sizes& sizes) {
  constexpr int page_size = 1'000;
  std::vector<std::string> paths;
  std::string after;
  for (bool more = true; more && paths.size() < subtree_sizes::max_examined;) {
    const nlohmann::ordered_json question = {{"path", path}, {"after", after}, {"limit", page_size}};
    const auto reply = call_request_type(client, "troupe.list", question.dump());
    sizes.error = reply.error;
    if (reply.error != zk::err::ok) break;
    const auto page = nlohmann::ordered_json::parse(reply.body);
    sizes.children = std::stoll(page.value("total", "0"));
    more = page.value("more", false);
    if (!page.contains("items")) break;
    for (const auto& item : page.at("items")) {
      after = item.at("name").get<std::string>();
      paths.push_back(child_path(path, after));
    }
  }
  return paths;
}

}  // namespace

exported_subtree export_subtree(signed_in& sessions, const identity& who, const std::string& path) {
  subtree_export reader(path);
  sessions.with(who, [&](own_client& client) { reader.check_top(client); });
  // Between batches, the user's other requests get the session.
  while (!reader.is_done()) sessions.with(who, [&](own_client& client) { reader.read_batch(client); });
  return reader.finish();
}

subtree_sizes largest_subtrees(own_client& client, const std::string& path) {
  subtree_sizes sizes;
  client.send(zk::op::get_all_children_number, path_alone(path), [&](zk::err error, jute::reader& in) {
    sizes.error = error;
    if (error == zk::err::ok) sizes.znodes = in.i32();
  });
  client.wait();
  if (sizes.error != zk::err::ok) return sizes;
  const auto children = first_children(client, path, sizes);
  sizes.examined = children.size();
  for (const auto& child : children) {
    client.send(zk::op::get_all_children_number, path_alone(child), [&](zk::err error, jute::reader& in) {
      if (error == zk::err::ok) sizes.largest.push_back({child, std::int64_t{in.i32()} + 1});
      if (error == zk::err::no_auth) ++sizes.unreadable;
    });
  }
  client.wait();
  std::stable_sort(sizes.largest.begin(), sizes.largest.end(),
                   [](const auto& a, const auto& b) { return a.znodes > b.znodes; });
  sizes.largest.resize(std::min(sizes.largest.size(), subtree_sizes::max_listed));
  return sizes;
}

}  // namespace troupe::http
