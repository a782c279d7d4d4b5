#include "tools/operations/data/earlier_subtree.hpp"

#include <capnp/message.h>

#include <deque>
#include <utility>

#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"

namespace troupe::subtrees {

namespace {

bool is_kept_by_server(const std::string& path) { return path == "/zookeeper" || path.starts_with("/zookeeper/"); }

void copy_znode(znode_lines& to, const tree::database& from, const std::string& path) {
  const auto* node = from.find(path);
  if (node == nullptr || is_kept_by_server(path) || from.stat_of(*node).ephemeral_owner != 0) return;
  auto line = line_of(from, path, *node);
  line.sequence = from.creates_of(*node);
  to.insert_or_assign(to.begin(), path, std::move(line));
}

}  // namespace

znode_line line_of(const tree::database& db, const std::string& path, const tree::znode& node) {
  znode_line out{path, {}, {}};
  if (const auto data = db.data_of(node); data.data() != nullptr) out.data = std::string(data);
  if (const auto acl = db.acl_of(node)) out.acl = zkclient::without_open_acl(*acl);
  if (db.goes_by_itself(node)) out.expiry = tree::database::owner_of(node);
  return out;
}

earlier_subtree::earlier_subtree(std::string top, zxid_t zxid) : top_(std::move(top)), zxid_(zxid) {
  // The subtree would seem to have been empty, and --delete would remove every quota.
  if (is_kept_by_server(top_))
    throw refusal(refusal_cause::kept_by_server, top_,
                  ": znodes in /zookeeper are not restored; `troupe tree --path=" + top_ +
                      " --at=ZXID` prints them, so that you can set quotas and limits again");
}

earlier_subtree::earlier_subtree(const tree::database& earlier, std::string top)
    : earlier_subtree(std::move(top), earlier.zxid()) {
  copy_from(earlier, [](const std::string&) {});
}

earlier_subtree::earlier_subtree(std::unique_ptr<tree::database> earlier, std::string top)
    : earlier_subtree(std::move(top), earlier->zxid()) {
  copy_from(*earlier, [&](const std::string& path) {
    if (path == "/" || is_kept_by_server(path)) return;
    constexpr unsigned message_words = 64;
    capnp::MallocMessageBuilder message(message_words);
    auto transaction = message.initRoot<wire::Transaction>();
    auto change = transaction.initChanges(1)[0];
    change.setPath(path.c_str());
    change.setDelete();
    std::vector<tree::applied_change> applied;
    earlier->apply(earlier->zxid() + 1, transaction.asReader(), applied);
  });
}

/// Children come before their parents, so that `on_copied` can delete each znode.
void earlier_subtree::copy_from(const tree::database& earlier,
                                const std::function<void(const std::string& path)>& on_copied) {
  std::deque<std::string> paths;
  tree::walk(earlier, top_, [&](const std::string& path, const tree::znode&) { paths.push_back(path); });
  for (; !paths.empty(); paths.pop_back()) {
    copy_znode(znodes_, earlier, paths.back());
    on_copied(paths.back());
  }
  copy_ancestors(earlier);
}

void earlier_subtree::copy_ancestors(const tree::database& earlier) {
  for (auto above = top_; above != "/";) {
    above = std::string(tree::parent_of(above));
    copy_znode(ancestors_, earlier, above);
  }
}

void earlier_subtree::add(const tree::database& from, const std::string& path) {
  copy_znode(znodes_, from, path);
  if (path == top_) copy_ancestors(from);
}

bool earlier_subtree::is_emptied_container() const {
  if (znodes_.size() != 1) return false;
  const auto& top = znodes_.begin()->second;
  return top.expiry == container_owner && top.sequence > 0;
}

write_request earlier_subtree::undelete_request(const undelete_choices& choices) {
  if (empty() && !choices.remove_later)
    throw refusal(refusal_cause::absent_then, top_,
                  " did not exist then, or was ephemeral; --delete removes what was created since");
  if (!choices.names_moment && is_emptied_container())
    throw refusal(
        refusal_cause::emptied_container, top_,
        " was an empty container then, which the server would remove again; name an earlier moment with --at");
  return {std::exchange(znodes_, {}), ancestors_, choices.remove_later ? std::optional(top_) : std::nullopt};
}

std::vector<std::string> earlier_subtree::conflicts(const write_plan& plan, const undelete_choices& choices) const {
  if (choices.overwrite || choices.remove_later) return {};
  return plan.name_conflicts(zxid_);
}

void earlier_subtree::require_no_conflict(const write_plan& plan, const undelete_choices& choices) const {
  const auto paths = conflicts(plan, choices);
  if (paths.empty()) return;
  throw refusal(refusal_cause::name_reused, top_,
                ": " + std::to_string(paths.size()) + " newer znodes would be overwritten, such as " + paths.front() +
                    "; nothing was changed. Move them away, or replace them with --overwrite");
}

}  // namespace troupe::subtrees
