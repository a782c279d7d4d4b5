#pragma once
/// The commit processor's part of the pool: replies to reads, from when they are built until the gateway reports them as sent.
/// A body that several connections are sent exists and counts once.

#include <algorithm>
#include <list>
#include <optional>
#include <unordered_map>
#include <utility>

#include "cluster/flow/memory_pool.hpp"
#include "cluster/flow/shared_body.hpp"

namespace troupe::flow {

/// Bytes that count in a total until this object is destroyed.
class charge {
 public:
  charge() = default;
  charge(const charge&) = delete;
  charge& operator=(const charge&) = delete;
  ~charge() {
    if (total_) *total_ -= bytes_;
  }
  void set(std::size_t& total, std::size_t bytes) {
    total_ = &total;
    total += bytes - std::exchange(bytes_, bytes);
  }

 private:
  std::size_t* total_ = nullptr;
  std::size_t bytes_ = 0;
};

struct counted_body {
  shared_body bytes;
  charge counted;
};
using body_ref = std::shared_ptr<const counted_body>;

/// Of one connection.
struct reply_account {
  std::uint64_t built = 0;  ///< bytes since the connection began
  std::uint64_t sent = 0;
  std::size_t expected_bytes = 0;                        ///< of the reads that wait behind a write
  std::list<std::pair<std::uint64_t, body_ref>> bodies;  ///< with the value of `built` at their ends
  std::size_t body_bytes = 0;
  charge counted;

  std::size_t unsent() const { return built - sent + expected_bytes; }
};

/// It must outlive its accounts. It limits and shares nothing before it knows the pool.
class reply_ledger {
 public:
  void on_pool(const memory_pool& pool) {
    sizes_ = pool.sizes;
    limit_bytes_ = pool.output_limit() - std::min(pool.output_limit(), pool.events);
  }
  void on_tick() {
    state_bytes_ = 0;
    std::erase_if(bodies_, [](const auto& entry) { return entry.second.expired(); });
  }

  bool knows_pool() const { return limit_bytes_ != SIZE_MAX; }
  std::size_t bytes() const { return bytes_; }
  bool has_room() const { return bytes_ + state_bytes_ < limit_bytes_; }
  /// The replies exceed their share by more than the one that may overshoot.
  bool is_overdrawn() const { return bytes_ / 2 > std::max(limit_bytes_, max_reply_bytes(0)); }
  bool has_window(const reply_account& account) const { return account.unsent() < sizes_.window_bytes; }
  bool fits_reserve(const reply_account& account, std::optional<std::size_t> bytes) const {
    return bytes && account.unsent() + *bytes <= sizes_.reserve_bytes;
  }

  void set_expected(reply_account& account, std::size_t bytes) {
    account.expected_bytes = bytes;
    recount(account);
  }
  /// `bytes` includes the body, which may be null.
  void on_built(reply_account& account, std::size_t bytes, const body_ref& body) {
    account.built += bytes;
    if (body) {
      account.bodies.emplace_back(account.built, body);
      account.body_bytes += body->bytes->size();
    }
    recount(account);
  }
  /// The gateway also reports the replies to writes, which were never counted.
  void on_sent(reply_account& account, std::size_t bytes) {
    account.sent = std::min(account.built, account.sent + bytes);
    for (; !account.bodies.empty() && account.bodies.front().first <= account.sent; account.bodies.pop_front())
      account.body_bytes -= account.bodies.front().second->bytes->size();
    recount(account);
  }
  /// The state of a subscription counts here until the next tick. By then the watch notifier has reported it.
  void on_state(std::size_t bytes) { state_bytes_ += bytes; }

  bool shares(std::size_t bytes) const { return bytes >= sizes_.shared_bytes; }
  bool has_bodies() const { return !bodies_.empty(); }
  /// Null unless a connection is still being sent a body with this key.
  body_ref find(const std::string& key) const {
    const auto found = bodies_.find(key);
    return found == bodies_.end() ? nullptr : found->second.lock();
  }
  /// Equal keys must mean equal bytes. An empty key is never found.
  body_ref add(std::string key, std::string bytes) {
    auto body = std::make_shared<counted_body>();
    body->counted.set(bytes_, bytes.size());
    body->bytes = std::make_shared<const std::string>(std::move(bytes));
    if (!key.empty()) bodies_[std::move(key)] = body;
    return body;
  }

 private:
  void recount(reply_account& account) {
    const auto own_bytes = account.unsent() - std::min(account.unsent(), account.body_bytes);
    account.counted.set(bytes_, own_bytes - std::min(own_bytes, sizes_.reserve_bytes));
  }

  pool_sizes sizes_{.shared_bytes = SIZE_MAX, .window_bytes = SIZE_MAX};
  std::size_t limit_bytes_ = SIZE_MAX;
  std::size_t bytes_ = 0;
  std::size_t state_bytes_ = 0;
  std::unordered_map<std::string, std::weak_ptr<const counted_body>> bodies_;
};

}  // namespace troupe::flow
