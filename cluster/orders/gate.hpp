#pragma once
/// Decides which orders a node accepts, from its start until it restarts for one of them. Pure.

#include <optional>
#include <utility>

#include "cluster/orders/order.hpp"

namespace troupe::orders {

/// What a node knows of earlier orders when it starts.
struct past_orders {
  order done{};           ///< has made the data directory; `expected` is what it has set aside
  order attempted{};      ///< has caused this start
  std::string failure{};  ///< of that attempt
};

/// The answer to an order that could change something.
struct verdict {
  verb what = verb::describe;
  std::uint64_t ticket = 0;
  node_id source = 0;
  std::string refusal{};  ///< empty: the order is accepted

  bool operator==(const verdict&) const = default;
};

class gate {
 public:
  /// A claim ends so long after the last word of its command.
  static constexpr std::int64_t claim_ms = 5'000;
  /// How long a serving node waits to see the source disconnect, before it refuses to follow.
  static constexpr std::int64_t pause_ms = 10'000;
  /// An election also closes the connection to the source, but only for a moment. A longer absence counts as the pause.
  static constexpr std::int64_t reconnect_ms = 1'500;

  gate(past_orders, std::int64_t now_ms);

  /// Completes the state that the node has observed.
  node_state on_order(const order&, node_state, std::int64_t now_ms);
  /// The node has to restart, and carry this out.
  const std::optional<order>& accepted() const { return accepted_; }
  /// For the audit log. A command repeats its orders, but each verdict is returned once.
  std::optional<verdict> take_verdict() { return std::exchange(unreported_, std::nullopt); }

 private:
  std::optional<std::string> decide(const order&, const node_state&, std::int64_t now_ms);
  void accept(order, const node_state&);

  past_orders past_;
  std::uint64_t claimed_by_;
  node_id claimed_for_;
  std::int64_t claimed_at_ms_;
  std::uint64_t member_ticket_ = 0;   ///< of the last command whose source was connected when it claimed this node
  std::uint64_t serving_ticket_ = 0;  ///< of the last command that found this node serving
  std::optional<std::int64_t> awaits_pause_since_ms_;
  std::optional<std::int64_t> source_absent_since_ms_;
  std::optional<order> accepted_;
  verdict last_verdict_;
  std::optional<verdict> unreported_;
};

}  // namespace troupe::orders
