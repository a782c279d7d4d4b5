#include "server/http/subtree_deletion.hpp"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "client/zkclient/subtree_walk.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::http {

namespace {

constexpr std::size_t max_deleted_path_bytes = std::size_t{16} << 20;
constexpr std::size_t deletion_batch_bytes = std::size_t{32} << 10;  ///< about 200 znodes with short paths

class subtree_deleter {
 public:
  subtree_deleter(const znode_version& top, zxid_t as_of)
      : top_(top),
        as_of_(as_of),
        walk_(top.path, {.max_znodes = max_deleted_znodes,
                         .max_bytes = max_deleted_path_bytes,
                         .reads_data = false,
                         .reads_acl = false}),
        remaining_{top} {}

  bool is_done() const { return remaining_.empty() || result_.error != zk::err::ok || result_.too_large; }
  const subtree_deletion& result() const { return result_; }

  /// The top is deleted last. Trying it first shows that nothing but its children prevents that.
  void try_top(own_client& client) {
    delete_batch(client);
    if (result_.error != zk::err::not_empty) return;
    const auto below = call(client, zkclient::requests::count_descendants(top_.path));
    result_.error = below.error;
    result_.failed_to_delete = false;
    result_.too_large = std::cmp_greater_equal(below.value, max_deleted_znodes);
  }

  /// The whole subtree is read before its first znode is deleted.
  void step(own_client& client) {
    if (walk_.is_done())
      delete_batch(client);
    else
      read_batch(client);
  }

 private:
  void fail(zk::err error, const std::string& path) {
    result_.error = error;
    result_.failed_path = path;
  }

  void read_batch(own_client& client) {
    zkclient::typed_client from(client);
    for (auto& znode : walk_.next_batch(from)) {
      if (znode.error != zk::err::ok) return fail(znode.error, znode.line.path);
      if (znode.stat.mzxid > as_of_) return fail(zk::err::bad_version, znode.line.path);
      if (znode.level != 0) remaining_.push_back({std::move(znode.line.path), znode.stat.czxid, znode.stat.version});
    }
    result_.too_large = walk_.is_too_large();
  }

  void delete_batch(own_client& client) {
    std::vector<zkclient::multi_part> parts;
    std::size_t bytes = 0;
    for (auto znode = remaining_.rbegin(); znode != remaining_.rend() && bytes < deletion_batch_bytes; ++znode) {
      parts.push_back(check_czxid(znode->path, znode->czxid));
      bytes += parts.back().body.size();
      parts.push_back(zkclient::requests::remove(znode->path, znode->version).as_part());
      bytes += parts.back().body.size();
    }
    const auto reply = call(client, zkclient::requests::multi(parts));
    const auto error = reply.error != zk::err::ok ? reply.error : reply.value.error;
    if (error == zk::err::ok) {
      result_.deleted += parts.size() / 2;
      remaining_.resize(remaining_.size() - parts.size() / 2);
      return;
    }
    const auto failed = remaining_.end() - 1 - static_cast<std::ptrdiff_t>(reply.value.failed_part / 2);
    // Ephemeral znodes and emptied containers vanish by themselves. The next step repeats the batch without them.
    if (error == zk::err::no_node && (failed != remaining_.begin() || result_.deleted != 0)) {
      remaining_.erase(failed);
      return drop_vanished(client, parts.size() / 2);
    }
    fail(error, failed->path);
    result_.failed_to_delete = reply.value.failed_part % 2 == 1;
  }

  /// Removes the znodes that no longer exist from the next batch, except for the top. A failed multi names only the first one.
  void drop_vanished(own_client& client, std::size_t count) {
    if (remaining_.empty()) return;
    const auto batch = std::span(remaining_).last(std::min(count, remaining_.size() - 1));
    zkclient::typed_client from(client);
    for (auto& znode : batch) {
      from.exists(znode.path, [&znode](zk::err error, const zk::stat&) {
        if (error == zk::err::no_node) znode.path.clear();
      });
    }
    from.wait();
    const auto vanished = std::ranges::remove(batch, "", &znode_version::path);
    remaining_.resize(remaining_.size() - vanished.size());
  }

  const znode_version top_;
  const zxid_t as_of_;
  zkclient::subtree_walk walk_;
  std::vector<znode_version> remaining_;  ///< parents before their children
  subtree_deletion result_;
};

}  // namespace

zkclient::multi_part check_czxid(const std::string& path, zxid_t czxid) {
  constexpr int any = -1;
  auto body = zkclient::requests::check(path, any).body;
  jute::writer out(body);
  zk::write(out, zk::stat{czxid, any, any, any, any, any, any, any, any, any, any});
  return {zk::op::check_stat, std::move(body)};
}

subtree_deletion delete_subtree(signed_in& sessions, const identity& who, const znode_version& top, zxid_t as_of) {
  subtree_deleter deleter(top, as_of);
  sessions.with(who, [&](own_client& client) { deleter.try_top(client); });
  // Between batches, the user's other requests get the session.
  while (!deleter.is_done()) sessions.with(who, [&](own_client& client) { deleter.step(client); });
  return deleter.result();
}

}  // namespace troupe::http
