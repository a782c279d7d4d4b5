#include "cluster/commit/ephemeral_reserve.hpp"

#include <algorithm>
#include <cstdlib>

#include "cluster/tree/memory_cost.hpp"

namespace troupe::commit {

namespace {

constexpr std::uint64_t room_divisor = 32;

std::uint64_t charge_for(const change_draft& change) {
  using kind = change_draft::kind;
  if (change.what != kind::create && change.what != kind::set_data && change.what != kind::set_acl) return 0;
  return ephemeral_reserve::znode_overhead_bytes + 2 * change.path.size() + change.data.size() +
         tree::acl_cost_bytes(change.acl);
}

std::uint64_t charge_for(std::span<const change_draft> changes) {
  std::uint64_t bytes = 0;
  for (const auto& change : changes) bytes += charge_for(change);
  return bytes;
}

}  // namespace

std::uint64_t ephemeral_reserve::size_bytes() const { return std::min(max_bytes, tree_limit_bytes_ / room_divisor); }

bool ephemeral_reserve::fits(session_id session, std::uint64_t bytes, std::uint64_t room_bytes) const {
  const auto own = bytes_by_session_.find(session);
  const auto own_bytes = own == bytes_by_session_.end() ? 0 : own->second;
  return used_bytes_ + bytes <= room_bytes && own_bytes + bytes <= room_bytes / shares;
}

bool ephemeral_reserve::admits(session_id session, std::span<const change_draft> changes) const {
  return fits(session, charge_for(changes), size_bytes());
}

bool ephemeral_reserve::spares(session_id session, std::span<const change_draft> changes) const {
  return fits(session, charge_for(changes), size_bytes() / 2);
}

bool ephemeral_reserve::may_spare(session_id session, std::size_t request_bytes) const {
  return fits(session, 2 * (znode_overhead_bytes + request_bytes), size_bytes() / 2);
}

void ephemeral_reserve::charge(session_id session, const change_draft& change) {
  const auto bytes = charge_for(change);
  if (bytes == 0) return;
  used_bytes_ += bytes;
  bytes_by_session_[session] += bytes;
  znodes_.emplace(change.path, znode_charge{session, bytes});
}

void ephemeral_reserve::release(const change_draft& change, bool is_disk_full) {
  if (change.what != change_draft::kind::del) return;
  const auto [first, end] = znodes_.equal_range(change.path);
  for (auto charged = first; charged != end; ++charged) {
    used_bytes_ -= charged->second.bytes;
    if (is_disk_full)
      awaiting_refund_.push_back(charged->second);
    else
      refund_to_session(charged->second);
  }
  znodes_.erase(first, end);
}

void ephemeral_reserve::on_tick(std::int64_t now_ms) {
  if (std::abs(now_ms - last_refund_ms_) < refund_interval_ms) return;  // The wall clock may go back.
  last_refund_ms_ = now_ms;
  for (const auto& charged : awaiting_refund_) refund_to_session(charged);
  awaiting_refund_.clear();
}

void ephemeral_reserve::clear() {
  used_bytes_ = 0;
  bytes_by_session_.clear();
  znodes_.clear();
  awaiting_refund_.clear();
}

void ephemeral_reserve::refund_to_session(const znode_charge& charged) {
  auto& own_bytes = bytes_by_session_.at(charged.session);
  own_bytes -= charged.bytes;
  if (own_bytes == 0) bytes_by_session_.erase(charged.session);
}

}  // namespace troupe::commit
