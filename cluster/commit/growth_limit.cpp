#include "cluster/commit/growth_limit.hpp"

#include <algorithm>

#include "cluster/commit/tenants/tenant_limit.hpp"
#include "cluster/tree/memory_cost.hpp"

namespace troupe::commit {

namespace {

std::uint64_t cost_of_znode(std::string_view path, std::size_t data_bytes) {
  const auto name_bytes = path.size() - (path.rfind('/') + 1);
  return tree::znode_cost_bytes + name_bytes + data_bytes;
}

/// ACLs do not count, because other znodes may share them.
std::uint64_t bytes_deleted_by(std::span<const change_draft> changes) {
  std::uint64_t bytes = 0;
  for (const auto& change : changes)
    if (change.what == change_draft::kind::del) bytes += cost_of_znode(change.path, change.deleted_data_bytes);
  return bytes;
}

/// Without a look at the tree: new data counts in full.
std::uint64_t most_growth_of(const change_draft& change) {
  if (change.what == change_draft::kind::set_data) return change.data.size();
  if (change.what == change_draft::kind::set_acl) return tree::acl_cost_bytes(change.acl);
  if (change.what != change_draft::kind::create) return 0;
  return cost_of_znode(change.path, change.data.size()) + tree::acl_cost_bytes(change.acl);
}

std::uint64_t most_growth_of(std::span<const change_draft> changes) {
  std::uint64_t bytes = 0;
  for (const auto& change : changes) bytes += most_growth_of(change);
  return bytes;
}

/// The same, less the data that is replaced. The tenants' limits are free: the operator needs them to stop the client
/// that fills the memory.
std::uint64_t growth_of(std::span<const change_draft> changes, const tree::database& db) {
  std::uint64_t bytes = 0;
  for (const auto& change : changes) {
    if (change.path == limits_path) continue;
    const auto* replaced = change.what == change_draft::kind::set_data ? db.find(change.path) : nullptr;
    bytes += most_growth_of(change) - (replaced ? std::min(db.data_of(*replaced).size(), change.data.size()) : 0);
  }
  return bytes;
}

}  // namespace

void growth_limit::set(std::uint64_t tree_limit_bytes, node_id node, std::uint64_t ceiling_bytes) {
  ceiling_bytes_ = ceiling_bytes;
  limit_bytes_ = tree_limit_bytes;
  limiting_node_ = node;
}

void growth_limit::start(const tree::database& db) {
  db_ = &db;
  reservations_.clear();
  reserved_bytes_ = 0;
}

bool growth_limit::admits(std::span<const change_draft> changes) const {
  const auto used = used_bytes();
  const auto written = most_growth_of(changes);
  if (used + written <= limit_bytes_ || written <= bytes_deleted_by(changes)) return true;
  const auto growth = growth_of(changes, *db_);
  return growth == 0 || used + growth <= limit_bytes_;
}

bool growth_limit::stays_below_ceiling(std::span<const change_draft> changes) const {
  return used_bytes() + most_growth_of(changes) <= ceiling_bytes_;
}

std::string growth_limit::refusal() const {
  return "refused a write (SYSTEMERROR): the tree takes " + std::to_string(db_->memory_bytes() >> 20) +
         " MiB, and node " + std::to_string(limiting_node_) + " has room for " + std::to_string(limit_bytes_ >> 20) +
         " MiB; `troupe status` shows what uses the memory of that node";
}

void growth_limit::reserve(std::span<const change_draft> changes, std::uint64_t pending) {
  const auto bytes = most_growth_of(changes);
  if (bytes == 0) return;
  reservations_.push_back({applied_ + pending, bytes});
  reserved_bytes_ += bytes;
}

void growth_limit::applied() {
  ++applied_;
  if (reservations_.empty() || reservations_.front().transaction != applied_) return;
  reserved_bytes_ -= reservations_.front().bytes;
  reservations_.pop_front();
}

}  // namespace troupe::commit
