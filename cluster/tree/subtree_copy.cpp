#include "cluster/tree/subtree_copy.hpp"

#include <algorithm>
#include <utility>

#include "base/work.hpp"
#include "cluster/tree/path.hpp"
#include "cluster/tree/znode.hpp"
#include "schema/flat_message.hpp"

namespace troupe::tree {

namespace {

constexpr std::uint64_t work_of_copied_znode = 4;

}  // namespace

bool is_in_subtree(std::string_view path, std::string_view top) {
  return path.starts_with(top) && (top == "/" || path.size() == top.size() || path[top.size()] == '/');
}

acls_by_path acls_above(const database& db, std::string_view top) {
  acls_by_path acls;
  for (auto path = parent_of(top); !path.empty(); path = parent_of(path))
    if (const auto* node = db.find(path)) acls.emplace(path, db.acl_of(*node));
  return acls;
}

subtree_copy::subtree_copy(const database& db, std::string top, std::size_t max_held_bytes, copy_extent extent)
    : top_(std::move(top)), zxid_(db.zxid()), max_held_bytes_(max_held_bytes), extent_(std::move(extent)), path_(top_) {
  const auto* node = db.find(top_);
  if (node != nullptr && hold(db, top_, *node)) open(*node);
}

const znode* subtree_copy::find_original(const database& db, std::string_view path) const {
  const auto* node = db.find(path);
  return node != nullptr && node->czxid <= zxid_ ? node : nullptr;
}

bool subtree_copy::hold(const database& db, std::string path, const znode& node) {
  const auto data = extent_.with_data ? db.data_of(node) : std::string_view();
  count_work(work_of_copied_znode + work_of_bytes(path.size() + data.size()));
  held_bytes_ += sizeof(copied_znode) + path.size() + data.size();
  held_.push_back({std::move(path), std::string(data), db.stat_of(node), db.acl_of(node)});
  return !extent_.includes_children || extent_.includes_children(held_.back().path, held_.back().acl);
}

void subtree_copy::open(const znode& node) {
  depth_by_serial_[node.serial] = open_.size();
  open_.push_back({node.serial, path_.size(), node.child_count()});
}

void subtree_copy::close() {
  depth_by_serial_.erase(open_.back().serial);
  open_.pop_back();
  if (!open_.empty()) path_.resize(open_.back().path_size);
}

std::vector<copied_znode> subtree_copy::take(const database& db, std::uint64_t work) {
  work_budget budget;
  budget.begin_step(work);
  const znode* parent = nullptr;
  while (!open_.empty() && !budget.is_spent()) {
    count_work(1);
    if (parent == nullptr) parent = find_original(db, path_);
    auto& last = open_.back();
    // The children of a parent that is gone were copied before they were deleted.
    last.next_slot = parent == nullptr ? 0 : std::min(last.next_slot, parent->child_count());
    if (last.next_slot == 0) {
      close();
      parent = nullptr;
      continue;
    }
    const auto& child = *parent->kids()->slots[--last.next_slot];
    if (child.czxid > zxid_ || last.moved.contains(child.serial)) continue;
    auto path = path_ == "/" ? path_ : path_ + "/";
    path += child.name();
    const auto early = copied_early_.extract(child.serial);
    const bool includes_children = early ? early.mapped() : hold(db, path, child);
    if (!includes_children || child.child_count() == 0) continue;
    path_ = std::move(path);
    open(child);
    parent = &child;
  }
  held_bytes_ = 0;
  return std::exchange(held_, {});
}

void subtree_copy::before_applying(const database& db, std::span<const log_record> records) {
  std::unordered_map<std::size_t, std::uint32_t> deletes_by_depth;
  for (const auto& record : records) {
    if (open_.empty()) return;
    wire::flat_message message(record.payload);
    for (const auto change : message.get<wire::Transaction>().getChanges()) {
      count_work(1);
      const auto path = wire::view(change.getPath());
      if (!(change.isDelete() || change.isSetData() || change.isSetAcl()) || !is_in_subtree(path, top_)) continue;
      if (const auto* node = find_original(db, path)) copy_before_change(db, *node);
      if (has_overflowed_) return;
      const auto* parent = change.isDelete() ? find_original(db, parent_of(path)) : nullptr;
      const auto depth = parent != nullptr ? depth_by_serial_.find(parent->serial) : depth_by_serial_.end();
      if (depth == depth_by_serial_.end()) continue;
      // N deletes can move only the last N children.
      const auto deletes = ++deletes_by_depth[depth->second];
      if (deletes > parent->child_count()) continue;
      const auto& child = *parent->kids()->slots[parent->child_count() - deletes];
      auto& visiting = open_[depth->second];
      if (child.slot >= visiting.next_slot && child.czxid <= zxid_) visiting.moved.insert(child.serial);
    }
  }
}

void subtree_copy::copy_before_change(const database& db, const znode& node) {
  if (copied_early_.contains(node.serial)) return;
  std::vector<const znode*> below_open_parent;
  const auto* above = &node;
  for (; !depth_by_serial_.contains(above->serial); above = db.parent_of(*above)) below_open_parent.push_back(above);
  count_work(below_open_parent.size());
  if (below_open_parent.empty()) return;
  const auto& visiting = open_[depth_by_serial_.at(above->serial)];
  const auto& child = *below_open_parent.back();
  if (child.slot >= visiting.next_slot || visiting.moved.contains(child.serial)) return;
  for (; !below_open_parent.empty(); below_open_parent.pop_back()) {
    const auto& next = *below_open_parent.back();
    const auto [early, is_new] = copied_early_.try_emplace(next.serial);
    if (is_new) early->second = hold(db, db.path_of(next), next);
    if (!early->second || held_bytes_ > max_held_bytes_) break;
  }
  if (held_bytes_ <= max_held_bytes_) return;
  has_overflowed_ = true;
  open_.clear();
  held_.clear();
}

}  // namespace troupe::tree
