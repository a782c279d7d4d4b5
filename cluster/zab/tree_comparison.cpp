#include "cluster/zab/tree_comparison.hpp"

#include <algorithm>

namespace troupe::zab {

namespace {

/// At full speed those of some seconds: pongs come late.
constexpr std::size_t most_sums = 512;

bool everybody_has(zxid_t zxid) { return counter_of(zxid) % tree::tree_sum_every == 0; }

}  // namespace

void own_sums::add(const std::vector<tree::tree_sum>& more) {
  for (auto& one : more)
    if (known_.empty() || one.zxid > known_.back().zxid) known_.push_back(one);
  while (known_.size() > most_sums) known_.pop_front();
}

std::optional<std::uint64_t> own_sums::at(zxid_t zxid) const {
  auto found = std::lower_bound(known_.begin(), known_.end(), zxid, [](auto& one, zxid_t z) { return one.zxid < z; });
  if (found == known_.end() || found->zxid != zxid) return std::nullopt;
  return found->sum;
}

tree::tree_sum own_sums::next_to_tell() {
  if (known_.empty()) return {};
  auto next = known_.back();
  for (auto one = known_.rbegin(); one != known_.rend() && one->zxid > told_; ++one) {
    if (!everybody_has(one->zxid)) continue;
    next = *one;
    break;
  }
  told_ = std::max(told_, next.zxid);
  return next;
}

void tree_comparison::told(node_id who, tree::tree_sum sum) {
  if (sum.zxid != 0) trees_[who].last = sum;
}

tree_comparison::verdict tree_comparison::judge(node_id self, const own_sums& ours, const membership& ensemble) {
  verdict out;
  std::vector<node_id> differ;
  for (auto& [who, its] : trees_) {
    if (auto sum = ours.at(its.last.zxid)) {
      if (*sum == its.last.sum) {
        its.same_at = its.last.zxid;
      } else if (its.differs_at == 0) {
        its.differs_at = its.last.zxid;
        out.news.push_back(who);
      }
      its.last = {};
    }
    if (its.differs_at != 0) differ.push_back(who);
  }
  if (differ.empty()) return out;
  out.ours_is_wrong = ensemble.quorum(differ);
  for (auto who : differ) {
    // Ours may be the one that has gone wrong: whoever agreed before that says nothing.
    std::vector<node_id> agree{self};
    for (auto& [other, tree] : trees_)
      if (tree.differs_at == 0 && tree.same_at >= trees_[who].differs_at) agree.push_back(other);
    if (ensemble.quorum(agree)) out.wrong.push_back(who);
  }
  return out;
}

}  // namespace troupe::zab
