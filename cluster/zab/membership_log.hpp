#pragma once
/// Decides which changes of the membership get a line in the server log.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "cluster/members/membership.hpp"

namespace troupe::zab {

class membership_log {
 public:
  struct lines {
    std::vector<std::string> notices;
    std::vector<std::string> warnings;
  };

  explicit membership_log(node_id self) : self_(self) {}

  lines on_members(const membership& now) {
    lines out;
    const auto before = std::exchange(instances_, now.committed_instances);
    for (const auto& old : before.bound)
      if (instances_.is_retired(old.instance))
        out.notices.push_back("node " + std::to_string(old.node) + " was replaced: its instance id is now " +
                              instance_text(instances_.of(old.node)) + ", and instance " + instance_text(old.instance) +
                              " is retired");
    if (!now.former.empty()) return out;  // The change is still in progress.
    if (now.identity.id != 0 && std::exchange(ensemble_id_, now.identity.id) != now.identity.id)
      out.notices.push_back("the ensemble id is " + now.identity.text());
    const bool is_member = now.find(self_) != nullptr;
    if (std::exchange(is_member_, is_member) && !is_member)
      out.warnings.emplace_back(
          "this node is not a member of the ensemble: it replicates the data and serves clients, but has no vote. "
          "Add it with `troupe member add` or in the files of the other nodes (members-from-file), or stop it if it "
          "was removed");
    return out;
  }

 private:
  node_id self_;
  // These are as the server log last reported them.
  instance_table instances_;
  std::uint64_t ensemble_id_ = 0;
  bool is_member_ = true;
};

}  // namespace troupe::zab
