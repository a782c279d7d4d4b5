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

std::vector<std::string> subtree_restore::name_conflicts(const client_options& server) const {
  client to(server);
  const auto quiet = [](const std::string&) {};
  const auto planned = write_znodes(to, znodes_, true, quiet, ancestors_);
  std::vector<std::string> paths;
  for (const auto& [path, czxid] : planned.overwritten)
    if (czxid > zxid_) paths.push_back(path);
  return paths;
}

void subtree_restore::write(const client_options& server, bool remove_later, bool dry_run) const {
  client to(server);
  const auto told = [](const std::string& what) { std::cout << what << "\n"; };
  // A dry run checks the permissions for the writes before anything is deleted.
  const auto quiet = [](const std::string&) {};
  if (remove_later && !dry_run) write_znodes(to, znodes_, true, quiet, ancestors_);
  const auto removed = remove_later ? remove_others(to, top_, znodes_, dry_run, told) : 0;
  const auto done = write_znodes(to, znodes_, dry_run, told, ancestors_);
  std::cout << done.created << (dry_run ? " to create, " : " created, ") << done.changed
            << (dry_run ? " to change, " : " changed, ") << removed << (dry_run ? " to delete, " : " deleted, ")
            << done.same << " as they were\n";
}

}  // namespace troupe::tools
