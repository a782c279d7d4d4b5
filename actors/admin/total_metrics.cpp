/// The table of ZooKeeper's summaries that have only a count and a sum.

#include "actors/admin/metrics.hpp"

namespace troupe::admin {

namespace {

using totals = std::vector<keyed_total>;

totals without_key(const running_total& total) { return {{"", total.count, total.sum}}; }

auto watches_fired_by(zk::event event) {
  return [event](const node_stats& stats) {
    return without_key(stats.fired_watches.at(static_cast<std::size_t>(event) - 1));
  };
}

totals acks_by_node(const node_stats& stats) {
  totals found;
  for (std::size_t id = 0; id < stats.acks.size(); ++id)
    if (const auto& acks = stats.acks[id]; acks.count != 0) found.push_back({std::to_string(id), acks.count, acks.sum});
  return found;
}

}  // namespace

const std::vector<total_metric>& total_metric_table() {
  using stats = const node_stats&;
  constexpr std::uint64_t us_per_ms = 1'000;
  static const std::vector<total_metric> table{
      {"read_per_namespace", "Bytes of paths and replies of reads; the label `key` is the top-level znode",
       [](stats in) { return in.namespace_reads.get(); }},
      {"write_per_namespace", "Bytes of paths and data of applied changes; the label `key` is the top-level znode",
       [](stats in) { return in.namespace_writes.get(); }},
      {"node_created_watch_count", "Watches that NodeCreated fired", watches_fired_by(zk::event::node_created)},
      {"node_deleted_watch_count", "Watches that NodeDeleted fired", watches_fired_by(zk::event::node_deleted)},
      {"node_changed_watch_count", "Watches that NodeDataChanged fired",
       watches_fired_by(zk::event::node_data_changed)},
      {"node_children_watch_count", "Watches that NodeChildrenChanged fired",
       watches_fired_by(zk::event::node_children_changed)},
      {"ack_latency", "From a proposal to a learner's acknowledgement, as leader (ms); the label `key` is the learner",
       acks_by_node, us_per_ms},
      {"sync_processor_batch_size", "Transactions in each write of the transaction log",
       [](stats in) { return without_key(in.log_batches); }},
      {"startup_txns_loaded", "Transactions that this node replayed from its transaction log at startup",
       [](stats in) { return without_key(in.replayed); }},
  };
  return table;
}

}  // namespace troupe::admin
