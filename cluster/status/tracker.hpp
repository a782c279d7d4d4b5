#pragma once
/// The status state machine of one node. It keeps the last report of each peer and the age of each finding, and decides which
/// findings are logged. Events and the time go in, effects come out.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::status {

/// What this node knows without its peers' reports.
struct local_state {
  node_report own{};
  zab::membership members{};
  /// Of each node with which there is or was a connection: `id`, `connected`, and what the connection has shown.
  std::vector<node_entry> contacts{};
};

class tracker {
 public:
  /// A finding is logged once it has lasted so long, and is over once it has been absent for so long. Elections and restarts
  /// therefore log nothing.
  static constexpr std::int64_t settle_ms = 5'000;
  static constexpr std::int64_t repeat_critical_ms = 60'000;
  static constexpr std::int64_t repeat_warning_ms = 3'600'000;

  struct notice {
    enum class kind : std::uint8_t { raised, repeated, resolved };
    kind what = kind::raised;
    finding about{};
  };
  struct effects {
    ensemble_status status{};
    std::vector<notice> log{};
  };

  explicit tracker(std::string ensemble) : name_(std::move(ensemble)) {}

  void on_report(node_id from, node_report, std::int64_t now_ms);
  effects update(const local_state&, std::int64_t now_ms, std::int64_t wall_ms);

 private:
  struct peer {
    std::optional<node_report> report{};
    std::int64_t reported_ms = 0;
    std::optional<deployment> deployed{};
    bool connected = false;
    std::int64_t changed_wall_ms = 0;
  };
  struct tracked_finding {
    finding last{};
    std::int64_t first_seen_ms = 0;
    std::int64_t last_seen_ms = 0;
    std::optional<std::int64_t> logged_ms{};
    severity logged_level = severity::info;
  };

  node_entry entry_of(node_id, const local_state&, std::int64_t now_ms, std::int64_t wall_ms);
  ensemble_view make_view(const local_state&, std::int64_t now_ms, std::int64_t wall_ms);
  void track(effects&, std::int64_t now_ms);

  std::string name_;
  std::map<node_id, peer> peers_;
  std::map<std::pair<std::string, node_id>, tracked_finding> findings_;
};

}  // namespace troupe::status
