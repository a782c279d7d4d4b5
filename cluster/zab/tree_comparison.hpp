#pragma once
/// Whether the nodes have the same tree. Each sums up its own as it applies transactions (tree/tree_sum.hpp), learners tell theirs
/// with their pongs, and the leader compares them with its own of the same zxid. A tree that is not that of a majority is
/// of no use: its node sets its data aside and takes the others' (persistence/repair/healing.hpp).

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cluster/members/membership.hpp"
#include "cluster/tree/tree_sum.hpp"

namespace troupe::zab {

/// Of one's own tree, at the last places.
class own_sums {
 public:
  void add(const std::vector<tree::tree_sum>&);  ///< oldest first
  /// Another tree took the place of ours.
  void clear() { known_.clear(), told_ = 0; }
  std::optional<std::uint64_t> at(zxid_t) const;
  /// For the next pong: while much is written, one of those that every node has; else the newest, at which the others stop, too.
  tree::tree_sum next_to_tell();

 private:
  std::deque<tree::tree_sum> known_;
  zxid_t told_ = 0;
};

/// The leader's.
class tree_comparison {
 public:
  struct verdict {
    std::vector<node_id> wrong;  ///< these differ from a majority that agrees with us
    bool ours_is_wrong = false;  ///< a majority differs from us
    std::vector<node_id> news;   ///< who is found to differ, for the first time
  };

  void told(node_id, tree::tree_sum);
  void left(node_id who) { trees_.erase(who); }
  verdict judge(node_id self, const own_sums&, const membership&);
  zxid_t differs_at(node_id who) const { return trees_.at(who).differs_at; }

 private:
  struct learner_tree {
    tree::tree_sum last;    ///< told, and not compared yet
    zxid_t same_at = 0;     ///< the last place where it was as ours
    zxid_t differs_at = 0;  ///< the first place where it was not; 0: none
  };
  std::map<node_id, learner_tree> trees_;
};

}  // namespace troupe::zab
