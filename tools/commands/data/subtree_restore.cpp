#include "tools/commands/data/subtree_restore.hpp"

#include <iostream>

namespace troupe::tools {

subtrees::write_plan plan_on(const client_options& server, subtrees::write_request request) {
  auto connection = open_session(server);
  zkclient::typed_client typed(connection);
  zkclient::session_permissions permissions(connection);
  return subtrees::plan_write(typed, permissions, std::move(request));
}

void execute_on(const client_options& server, const subtrees::write_plan& plan) {
  auto connection = open_session(server);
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
