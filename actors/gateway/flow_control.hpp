#pragma once
/// Counts what clients make a gateway hold, and decides when a connection must pause, may resume, or has to be closed.
/// It touches no socket. The limits over all connections include the other gateways of the port (port_load.hpp).

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "actors/admin/client_numbers.hpp"
#include "actors/gateway/connection.hpp"
#include "actors/gateway/options.hpp"
#include "actors/gateway/port_load.hpp"

namespace troupe::gateway {

class flow_control {
 public:
  /// `load` is null if one thread serves the port.
  flow_control(const options& opts, client_numbers& counters, std::size_t thread, std::shared_ptr<port_load> load)
      : opts_(opts), counters_(counters), thread_(thread), load_(std::move(load)) {}

  // ---- Accounting

  void add_requests(connection& conn, std::size_t count, std::size_t bytes) {
    conn.outstanding += count;
    conn.outstanding_bytes += bytes;
    own_.outstanding += count;
    own_.outstanding_bytes += bytes;
  }
  void remove_requests(connection& conn, std::size_t count, std::size_t bytes) {
    conn.outstanding -= count;
    conn.outstanding_bytes -= bytes;
    own_.outstanding -= count;
    own_.outstanding_bytes -= bytes;
  }
  void add_input(std::size_t bytes) { own_.partial += bytes; }
  void remove_input(std::size_t bytes) { own_.partial -= bytes; }
  void add_output(std::size_t bytes) { own_.unsent += bytes; }
  void remove_output(std::size_t bytes) { own_.unsent -= bytes; }

  /// Updates the metric outstanding_requests by a difference, because the thread may serve another port too.
  void publish_outstanding() {
    counters_.outstanding = counters_.outstanding + own_.outstanding - published_outstanding_;
    published_outstanding_ = own_.outstanding;
  }
  void clear() {
    own_ = {};
    publish_outstanding();
  }

  // ---- The other gateways of the port

  void read_other_threads() {
    if (load_) others_ = load_->of_others(thread_);
  }
  /// `waits`: a connection of this gateway is paused by a limit over all connections.
  void notify_other_threads(bool waits) {
    if (!load_) return;
    own_.waits = waits;
    load_->tell(thread_, own_);
    if (others_.waits && !port_is_full()) load_->wake_waiting(thread_);
  }

  // ---- Decisions

  /// Whether no connection of this gateway may add requests. While connections of another thread wait, this thread gets
  /// only its share: a busy client would otherwise fill the room again before the other thread wakes up.
  bool is_full() const {
    if (port_is_full()) return true;
    if (!others_.waits) return false;
    const auto threads = load_->threads();
    return own_.outstanding >= std::max<std::size_t>(opts_.max_outstanding_total / threads, 1) ||
           own_.outstanding_bytes >= std::max<std::size_t>(opts_.max_outstanding_bytes_total / threads, 1);
  }

  bool must_pause(const connection& conn) const {
    return conn.unanswered() >= opts_.max_outstanding || conn.outstanding_bytes >= opts_.max_outstanding_bytes ||
           conn.unsent() >= opts_.pause_output || conn.expected_output() >= opts_.max_expected_output || is_full();
  }

  /// Whether the connection is down to half of each of its own limits.
  bool has_drained(const connection& conn) const {
    return conn.unanswered() <= opts_.max_outstanding / 2 &&
           conn.outstanding_bytes <= opts_.max_outstanding_bytes / 2 && conn.unsent() <= opts_.pause_output / 2 &&
           conn.expected_output() <= opts_.max_expected_output / 2;
  }

  bool exceeds_input_limit() const { return own_.partial + others_.partial > opts_.max_partial_total; }

  bool exceeds_output_limit(const connection& conn) const {
    const auto one_reply = std::min(conn.largest, conn.unsent());
    if (conn.unsent() - one_reply > opts_.max_output) return true;
    const auto total = own_.unsent - one_reply + others_.unsent;
    if (total <= opts_.max_output_total) return false;
    // Thousands of connections may each keep one large reply and stay below pause_output.
    const bool is_far_past = total > opts_.max_output_total + opts_.max_output_total / 2;
    return conn.unsent() > (is_far_past ? opts_.pause_output / 16 : opts_.pause_output);
  }

 private:
  bool port_is_full() const {
    return own_.outstanding + others_.outstanding >= opts_.max_outstanding_total ||
           own_.outstanding_bytes + others_.outstanding_bytes >= opts_.max_outstanding_bytes_total;
  }

  const options& opts_;
  client_numbers& counters_;
  const std::size_t thread_;
  const std::shared_ptr<port_load> load_;
  held_for_clients own_;
  held_for_clients others_;  ///< as they last reported
  std::size_t published_outstanding_ = 0;
};

}  // namespace troupe::gateway
