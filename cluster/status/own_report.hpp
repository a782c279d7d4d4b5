#pragma once
/// The parts of a node's own report that follow from its state machines.

#include <bitset>
#include <cstdint>
#include <deque>
#include <vector>

#include "cluster/status/node_report.hpp"
#include "cluster/zab/zab_peer.hpp"

namespace troupe::status {

/// Fills role, leader, epoch, the end of the log, the state of the data, and the health.
node_report report_replication(node_id self, const zab::zab_peer&, std::int64_t now_ms);

/// Adds a leader's learners. `positions` may be half a second old, so those that have disconnected since are left out.
void add_learners(node_report&, const std::vector<zab::learner_position>& positions, zxid_t logged,
                  const std::bitset<256>& connected);

/// Whether `listed`, from a configuration file, has other nodes, roles or ports than the ensemble.
bool differs_from(const zab::membership& listed, const zab::membership& actual);

/// Turns totals into averages over the last few seconds.
class rate_meter {
 public:
  traffic_rates update(const traffic_totals&, std::int64_t now_ms);

 private:
  struct sample {
    traffic_totals totals;
    std::int64_t at_ms = 0;
  };
  std::deque<sample> samples_;
  traffic_rates rates_;
};

}  // namespace troupe::status
