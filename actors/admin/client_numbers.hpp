#pragma once
/// What clients ask and are answered, as one I/O thread counts it: a number that several threads wrote for each request would cost
/// them more than the request.

#include <cstdint>
#include <deque>

#include "actors/admin/latency_summary.hpp"
#include "actors/admin/operation_counts.hpp"
#include "base/relaxed.hpp"

namespace troupe {

struct alignas(64) client_numbers {
  relaxed<std::uint64_t> packets_received, packets_sent, bytes_received, bytes_sent;
  relaxed<std::uint64_t> outstanding;  ///< requests without a reply yet
  /// Request's last byte read until its reply is handed to the socket's buffer, microseconds. min is ~0 before the
  /// first.
  relaxed<std::uint64_t> latency_min_us{~0ull}, latency_max_us, latency_sum_us, latency_count;
  latency_summary reads, updates;  ///< the same, apart; an update becomes a transaction
  operation_counts operations;     ///< answered
  size_range responses;            ///< to clients

  // ---- for the thread that it belongs to
  void on_latency(std::uint64_t us) {
    if (us < latency_min_us) latency_min_us = us;
    latency_max_us.raise(us);
    latency_sum_us = latency_sum_us + us, latency_count = latency_count + 1;
  }
  /// Four-letter word srst.
  void reset() {
    packets_received = 0, packets_sent = 0, bytes_received = 0, bytes_sent = 0;
    latency_min_us = ~0ull, latency_max_us = 0, latency_sum_us = 0, latency_count = 0;
    reads.reset();
    updates.reset();
    responses.reset();
  }
};

/// Of all threads, as they are now.
struct all_client_numbers : client_numbers {
  explicit all_client_numbers(const std::deque<client_numbers>& threads) {
    for (const auto& one : threads) add(one);
  }

 private:
  void add(const client_numbers& one) {
    packets_received += one.packets_received, packets_sent += one.packets_sent;
    bytes_received += one.bytes_received, bytes_sent += one.bytes_sent;
    outstanding += one.outstanding;
    if (one.latency_min_us < latency_min_us) latency_min_us = one.latency_min_us.load();
    latency_max_us.raise(one.latency_max_us);
    latency_sum_us += one.latency_sum_us, latency_count += one.latency_count;
    reads.add_all(one.reads);
    updates.add_all(one.updates);
    operations.add_all(one.operations);
    responses.add_all(one.responses);
  }
};

}  // namespace troupe
