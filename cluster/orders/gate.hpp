#pragma once
/// Decides which orders a node accepts, from its start until it restarts for one of them. Pure.

#include <optional>

#include "cluster/orders/order.hpp"

namespace troupe::orders {

/// What a node knows of earlier orders when it starts.
struct past_orders {
  order done{};           ///< has made the data directory; `expected` is what it has set aside
  order attempted{};      ///< has caused this start
  std::string failure{};  ///< of that attempt
};

class gate {
 public:
  /// A claim ends so long after the last word of its command.
  static constexpr std::int64_t claim_ms = 5'000;

  gate(past_orders, std::int64_t now_ms);

  /// Completes the state that the node has observed.
  node_state on_order(const order&, node_state, std::int64_t now_ms);
  /// The node has to restart, and carry this out.
  const std::optional<order>& accepted() const { return accepted_; }

 private:
  std::string decide(const order&, const node_state&, std::int64_t now_ms);
  void accept(order, const node_state&);

  past_orders past_;
  std::uint64_t claimed_by_;
  node_id claimed_for_;
  std::int64_t claimed_at_ms_;
  std::optional<order> accepted_;
};

}  // namespace troupe::orders
