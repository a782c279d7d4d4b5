#pragma once
/// Counts the requests and bytes of the busiest clients and paths over the last 5 to 10 seconds, in fixed memory. A quiet
/// node counts every request. A busy node takes samples, so that most requests cost one decrement.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "cluster/commit/tenants/heavy_hitters.hpp"
#include "cluster/tree/database.hpp"

namespace troupe::commit {

class usage_counter {
 public:
  static constexpr std::int64_t window_ms = 5'000;

  /// `frame` begins with the request's header.
  void on_request(const tree::credentials& who, std::string_view frame) {
    if (const auto weight = requests_.weight_of(frame.size())) count_request(who, frame, weight);
  }
  void on_read_reply(const tree::credentials& who, zk::op op, std::string_view body, std::size_t bytes) {
    if (const auto weight = replies_.weight_of(bytes)) count(who, op, body, 0, weight * bytes);
  }
  void on_tick(std::int64_t uptime_ms);

  /// Fills the span and the lists. `hides_paths`: anonymous clients may not read at all.
  void report(const tree::database&, bool hides_paths, tenant_report&) const;

 private:
  /// Takes samples at random distances, which grow with the number of samples since the last tick.
  class sampler {
   public:
    /// How many events this one stands for; 0 if it is skipped.
    std::uint64_t weight_of(std::size_t bytes) {
      if (bytes >= always_counted_bytes) return 1;
      return --countdown_ != 0 ? 0 : take_sample();
    }
    void on_tick();

   private:
    static constexpr std::size_t always_counted_bytes = 64 << 10;
    std::uint64_t take_sample();

    std::uint64_t countdown_ = 1;
    std::uint64_t distance_ = 1;
    std::uint64_t samples_ = 0;
    std::uint64_t random_ = 1;
  };
  struct window {
    std::int64_t start_ms = 0;
    heavy_hitters clients;
    heavy_hitters paths;
  };

  void count_request(const tree::credentials&, std::string_view frame, std::uint64_t weight);
  void count(const tree::credentials&, zk::op, std::string_view body, std::uint64_t requests, std::uint64_t bytes);

  sampler requests_;
  sampler replies_;
  window current_;
  window previous_;
  std::int64_t now_ms_ = 0;
  std::vector<std::string_view> paths_;  ///< a member only to keep its capacity
};

}  // namespace troupe::commit
