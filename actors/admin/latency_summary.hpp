#pragma once
/// How long things took, told as ZooKeeper's summaries are: average, extremes, count, sum and percentiles. One thread adds,
/// any thread reads, perhaps a moment between two of the numbers.

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

namespace troupe {

class latency_summary {
 public:
  void add(std::uint64_t us, std::uint64_t times = 1) {
    more(buckets_[bucket_of(us)], times);
    more(count_, times);
    more(sum_us_, us * times);
    if (us > read(max_us_)) write(max_us_, us);
    if (us < read(min_us_)) write(min_us_, us);
  }

  /// What another one has. For whoever adds to this one.
  void add_all(const latency_summary& other) {
    for (std::size_t i = 0; i < buckets_.size(); ++i) more(buckets_[i], read(other.buckets_[i]));
    more(count_, read(other.count_));
    more(sum_us_, read(other.sum_us_));
    if (read(other.max_us_) > read(max_us_)) write(max_us_, read(other.max_us_));
    if (read(other.min_us_) < read(min_us_)) write(min_us_, read(other.min_us_));
  }

  std::uint64_t count() const { return read(count_); }
  std::uint64_t sum_us() const { return read(sum_us_); }
  std::uint64_t max_us() const { return read(max_us_); }
  std::uint64_t min_us() const { return count() != 0 ? read(min_us_) : 0; }

  /// The time that this share of all took at most, a quarter too high at worst. 0: there were none.
  std::uint64_t percentile_us(double share) const {
    std::uint64_t all = 0;
    for (const auto& bucket : buckets_) all += read(bucket);
    std::uint64_t seen = 0;
    for (std::size_t i = 0; i < buckets_.size(); ++i) {
      seen += read(buckets_[i]);
      if (seen != 0 && static_cast<double>(seen) >= share * static_cast<double>(all)) {
        const auto highest = highest_of(i);
        return highest < max_us() ? highest : max_us();
      }
    }
    return 0;
  }

  void reset() {
    for (auto& bucket : buckets_) write(bucket, 0);
    write(count_, 0);
    write(sum_us_, 0);
    write(max_us_, 0);
    write(min_us_, ~std::uint64_t{0});
  }

 private:
  using number = std::atomic<std::uint64_t>;
  static std::uint64_t read(const number& n) { return n.load(std::memory_order_relaxed); }
  static void write(number& n, std::uint64_t v) { n.store(v, std::memory_order_relaxed); }
  static void more(number& n, std::uint64_t v) {
    write(n, read(n) + v);
  }  // cheaper than an atomic sum: one thread adds

  // Up to 4 us a bucket for each; above, four buckets from each power of two to the next.
  static std::size_t bucket_of(std::uint64_t us) {
    if (us < 4) return us;
    const auto power = static_cast<std::size_t>(std::bit_width(us)) - 1;
    return (power - 1) * 4 + ((us >> (power - 2)) & 3);
  }
  static std::uint64_t highest_of(std::size_t bucket) {
    if (bucket < 4) return bucket;
    const auto power = bucket / 4 + 1;
    return ((std::uint64_t{4} + bucket % 4 + 1) << (power - 2)) - 1;
  }

  static constexpr std::size_t bucket_count = 252;
  std::array<number, bucket_count> buckets_{};
  number count_{0}, sum_us_{0}, max_us_{0}, min_us_{~std::uint64_t{0}};
};

}  // namespace troupe
