#pragma once
/// Owns the connections of one gateway, and finds them by id. An id is never used again, although its slot is.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "actors/gateway/connection.hpp"
#include "actors/gateway/connection_id.hpp"

namespace troupe::gateway {

class connection_table {
 public:
  /// Null if the connection is gone.
  connection* find(conn_id id) const {
    const auto slot = slot_of(id);
    if (slot >= slots_.size()) return nullptr;
    auto* conn = slots_[slot].get();
    return conn && conn->id == id ? conn : nullptr;
  }

  std::size_t slot_count() const { return slots_.size(); }
  /// Null if the slot is free.
  connection* at_slot(std::size_t slot) const { return slots_[slot].get(); }

  /// The id that the next `insert` expects.
  conn_id next_id(std::size_t thread) const {
    return make_conn_id(next_number_, thread, free_slots_.empty() ? slots_.size() : free_slots_.back());
  }

  connection& insert(std::unique_ptr<connection> conn) {
    ++next_number_;
    if (free_slots_.empty()) return *slots_.emplace_back(std::move(conn));
    auto& slot = slots_[free_slots_.back()];
    free_slots_.pop_back();
    slot = std::move(conn);
    return *slot;
  }

  void erase(conn_id id) {
    free_slots_.push_back(static_cast<std::uint32_t>(slot_of(id)));
    slots_[slot_of(id)].reset();
  }

  void clear() {
    slots_.clear();
    free_slots_.clear();
  }

  template <class Visitor>
  void for_each(Visitor visit) const {
    for (const auto& conn : slots_) {
      if (conn) visit(*conn);
    }
  }

  /// Visits the next `slot_count` slots, round robin.
  template <class Visitor>
  void sweep(std::size_t slot_count, Visitor visit) {
    for (auto left = std::min(slot_count, slots_.size()); left > 0; --left) {
      if (++sweep_at_ >= slots_.size()) sweep_at_ = 0;
      if (slots_[sweep_at_]) visit(*slots_[sweep_at_]);
    }
  }

 private:
  std::vector<std::unique_ptr<connection>> slots_;
  std::vector<std::uint32_t> free_slots_;
  std::uint64_t next_number_ = 1;
  std::size_t sweep_at_ = 0;
};

}  // namespace troupe::gateway
