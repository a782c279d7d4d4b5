#pragma once
/// The gateways that serve one port, one on each I/O thread, as one of them sees the others. Connections arrive at the
/// first gateway, which reads their first bytes, answers four-letter words itself, and distributes the rest.

#include <caf/actor.hpp>
#include <cstddef>
#include <string>
#include <vector>

#include "actors/gateway/gateway.hpp"
#include "actors/gateway/port_context.hpp"

namespace troupe::gateway {

class gateway_group {
 public:
  explicit gateway_group(port_context& port) : port_(port) {}

  void set_members(gateway_inbox first, std::vector<gateway_inbox> others);

  bool is_first() const { return !first_; }
  const gateway_inbox& first() const { return first_; }
  /// Empty except at the first gateway.
  const std::vector<gateway_inbox>& others() const { return others_; }

  // ---- At the first gateway
  /// The thread that should serve the newest of the port's `connections`.
  std::size_t choose_thread(std::size_t connections) const;
  void hand_over(std::size_t thread, adopted);
  void on_departed(std::size_t thread) { --handed_over_[thread - 1]; }

  // ---- At the other gateways
  void report_departure(const std::string& address);

 private:
  port_context& port_;
  gateway_inbox first_;  ///< null at the first gateway
  std::vector<gateway_inbox> others_;
  std::vector<std::size_t> handed_over_;  ///< live connections of each of `others_`
};

}  // namespace troupe::gateway
