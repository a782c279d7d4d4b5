#include "tools/commands/data/subtree_restore.hpp"

#include <iostream>
#include <utility>

#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"

namespace troupe::tools {

subtree_restore::subtree_restore(const tree::database& earlier, std::string top)
    : top_(std::move(top)), zxid_(earlier.zxid()) {
  const auto copy = [&](znode_lines& to, const std::string& path, const tree::znode& node) {
    if (path == "/zookeeper" || path.starts_with("/zookeeper/") || earlier.stat_of(node).ephemeral_owner != 0) return;
    auto line = line_of(earlier, path, node);
    line.sequence = earlier.creates_of(node);
    to.emplace(path, std::move(line));
  };
  tree::walk(earlier, top_, [&](const std::string& path, const tree::znode& node) { copy(znodes_, path, node); });
  for (auto above = top_; above != "/";) {
    above = std::string(tree::parent_of(above));
    if (const auto* node = earlier.find(above)) copy(ancestors_, above, *node);
  }
}

bool subtree_restore::is_emptied_container() const {
  if (znodes_.size() != 1) return false;
  const auto& top = znodes_.begin()->second;
  return top.expiry == container_owner && top.sequence > 0;
}

subtrees::write_request subtree_restore::request(bool remove_later) const {
  return {znodes_, ancestors_, remove_later ? std::optional(top_) : std::nullopt};
}

void subtree_restore::write(const client_options& server, bool remove_later, bool dry_run) const {
  const auto plan = plan_on(server, request(remove_later));
  print_changes(plan);
  if (!dry_run) execute_on(server, plan);
  print_totals(plan, dry_run);
}

subtrees::write_plan plan_on(const client_options& server, const subtrees::write_request& request) {
  client connection(server);
  zkclient::typed_client typed(connection);
  zkclient::session_permissions permissions(connection);
  return subtrees::plan_write(typed, permissions, request);
}

void execute_on(const client_options& server, const subtrees::write_plan& plan) {
  client connection(server);
  zkclient::typed_client typed(connection);
  subtrees::execute(plan, typed);
}

void print_changes(const subtrees::write_plan& plan) {
  const auto& present = plan.present.znodes;
  for (const auto& path : plan.removals) std::cout << "- " << path << " " << preview(present.at(path).data) << "\n";
  for (const auto& path : plan.unknown_acls)
    std::cout << "# " << path << " keeps its ACL, whose passwords cannot be compared without ADMIN permission\n";
  for (const auto& [path, line] : plan.writes) {
    if (!present.contains(path)) {
      std::cout << "+ " << path << " " << preview(line.data) << "\n";
      continue;
    }
    const auto& now = present.at(path);
    std::cout << "~ " << path;
    if (now.data != line.data) std::cout << " " << preview(now.data) << " -> " << preview(line.data);
    if (plan.changes_acl(path)) std::cout << " " << acl_text(now.acl) << " -> " << acl_text(line.acl);
    std::cout << "\n";
  }
  for (const auto& [path, number] : plan.counters)
    std::cout << "# " << path << " next sequence number " << number << "\n";
}

void print_totals(const subtrees::write_plan& plan, bool dry_run) {
  std::cout << plan.created << (dry_run ? " to create, " : " created, ") << plan.changed
            << (dry_run ? " to change, " : " changed, ") << plan.removals.size()
            << (dry_run ? " to delete, " : " deleted, ") << plan.same << " as they were\n";
}

}  // namespace troupe::tools
