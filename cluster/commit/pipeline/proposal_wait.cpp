#include "cluster/commit/pipeline/proposal_wait.hpp"

#include <algorithm>
#include <functional>

#include "cluster/commit/tenants/request_paths.hpp"
#include "schema/flat_message.hpp"

namespace troupe::commit {

namespace {

constexpr std::size_t proposal_slots = 8192;

}  // namespace

void proposal_wait::on_proposed(log_records records) {
  for (auto& record : records) {
    if (record.zxid <= last_proposed_) continue;
    last_proposed_ = record.zxid;
    if (!record.payload.empty()) unindexed_.push_back(std::move(record));
  }
}

bool proposal_wait::hold(connection& client, zk::op op, std::string_view body, zxid_t last) {
  index_proposals();
  // The Stat of a parent changes with its children, but reads of its data should not wait for a busy queue below it.
  const bool with_children = op != zk::op::get_data && op != zk::op::exists && op != zk::op::get_acl;
  find_request_paths(op, body, paths_);
  zxid_t awaited = 0;
  for (const auto path : paths_) awaited = std::max(awaited, last_change_of(path, with_children));
  return hold_until(client, std::min(awaited, last));
}

bool proposal_wait::hold_until(connection& client, zxid_t awaited) {
  if (!is_pending(awaited) || awaited > last_proposed_) return false;
  client.is_held = true;
  held_.emplace(awaited, client.id);
  return true;
}

bool proposal_wait::release_up_to(zxid_t zxid) {
  released_ = std::max(released_, zxid);
  while (!unindexed_.empty() && !is_pending(unindexed_.front().zxid)) unindexed_.pop_front();
  const auto held_before = held_.size();
  while (!held_.empty() && !is_pending(held_.begin()->first)) {
    connections_.release(held_.begin()->second);
    held_.erase(held_.begin());
  }
  return held_.size() != held_before;
}

void proposal_wait::index_proposals() {
  slots_.resize(proposal_slots);
  for (; !unindexed_.empty() && !budget_.is_spent(); unindexed_.pop_front()) {
    const auto& record = unindexed_.front();
    wire::flat_message message(record.payload);
    for (const auto change : message.get<wire::Transaction>().getChanges()) {
      count_work(1);
      const auto path = wire::view(change.getPath());
      if (path.empty() || change.isCheck()) continue;
      claim_slot(path).znode = record.zxid;
      if (!change.isCreate() && !change.isDelete()) continue;
      const auto parent = path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
      claim_slot(parent).children = record.zxid;
    }
  }
}

proposal_wait::slot& proposal_wait::claim_slot(std::string_view path) {
  const auto hash = std::hash<std::string_view>{}(path);
  auto& found = slots_[hash % proposal_slots];
  if (found.path_hash != hash) found = {hash, 0, 0};
  return found;
}

zxid_t proposal_wait::last_change_of(std::string_view path, bool with_children) const {
  const auto hash = std::hash<std::string_view>{}(path);
  const auto& found = slots_[hash % proposal_slots];
  if (found.path_hash != hash) return 0;
  return with_children ? std::max(found.znode, found.children) : found.znode;
}

}  // namespace troupe::commit
