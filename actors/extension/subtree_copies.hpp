#pragma once
/// The copies of subtrees that the commit actor is making, at most one for each view.

#include <map>

#include "actors/extension/subtree_messages.hpp"

namespace troupe::actors {

class subtree_copies {
 public:
  /// Must not be called while the database has applied only some of the records of `before_applying`.
  msg::subtree_part next_part(const tree::database& db, const msg::subtree_wanted& wanted, std::uint64_t work) {
    if (!wanted.top.empty()) copies_.insert_or_assign(wanted.life, tree::subtree_copy(db, wanted.top, max_held_bytes));
    const auto found = copies_.find(wanted.life);
    if (found == copies_.end()) return {.attempt = wanted.attempt, .is_lost = true};
    auto& copy = found->second;
    msg::subtree_part part{wanted.attempt, copy.zxid(), copy.take(db, work), copy.is_complete()};
    if (!wanted.top.empty()) part.ancestors = tree::acls_above(db, wanted.top);
    if (part.is_last) copies_.erase(found);
    return part;
  }
  void before_applying(const tree::database& db, const log_records& records) {
    for (auto& [life, copy] : copies_) copy.before_applying(db, records);
    std::erase_if(copies_, [](const auto& entry) { return entry.second.has_overflowed(); });
  }
  void drop(std::uint64_t life) { copies_.erase(life); }
  void on_tree_replaced() { copies_.clear(); }

 private:
  static constexpr std::size_t max_held_bytes = std::size_t{32} << 20;

  std::map<std::uint64_t, tree::subtree_copy> copies_;
};

}  // namespace troupe::actors
