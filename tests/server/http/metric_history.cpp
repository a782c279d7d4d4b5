#include "server/http/metric_history.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <cmath>

namespace troupe::http {
namespace {

struct recorded_ensemble {
  static constexpr std::size_t minutes = 0;
  static constexpr std::size_t hour = 1;
  static constexpr std::size_t day = 2;

  metric_history history;
  status::ensemble_view view;
  std::int64_t now_ms = 0;

  recorded_ensemble() {
    view.self = 1;
    add_node(1);
    add_node(2);
  }

  void add_node(node_id id) {
    auto& node = view.nodes.emplace_back();
    node.id = id;
    node.connected = true;
    node.report.emplace().id = id;
  }

  status::node_report& report(node_id id) { return view.nodes.at(id - 1U).report.value(); }

  /// In each second, node 1 serves so many requests of so many milliseconds each.
  void run(int seconds, std::uint64_t requests = 0, std::uint64_t latency_ms = 0) {
    for (int i = 0; i < seconds; ++i) {
      for (auto& node : view.nodes)
        if (node.report) node.report->uptime_ms += 1'000;
      report(1).totals.reads += requests;
      report(1).totals.read_us += requests * latency_ms * 1'000;
      history.add(now_ms, view);
      now_ms += 1'000;
    }
  }

  /// The last value is that of the last second that has run.
  std::vector<float> values(std::size_t range, node_id id, metric_history::metric which) const {
    const auto series = history.read(range, now_ms - 1'000);
    std::vector<float> found;
    for (const auto& point : series.nodes.at(id)) found.push_back(point[which]);
    return found;
  }

  static std::ptrdiff_t known(const std::vector<float>& list) {
    return std::count_if(list.begin(), list.end(), [](float value) { return !std::isnan(value); });
  }
};

TEST_CASE_FIXTURE(recorded_ensemble, "a step has the mean rate, and a latency that is weighted by requests") {
  run(10);
  CHECK(values(hour, 1, metric_history::reads_per_s).back() == 0);
  CHECK(std::isnan(values(hour, 1, metric_history::read_ms).back()));
  run(5, 90, 1);
  run(5, 10, 11);
  CHECK(values(hour, 1, metric_history::reads_per_s).back() == doctest::Approx(50));
  CHECK(values(hour, 1, metric_history::read_ms).back() == doctest::Approx(2));
  CHECK(values(minutes, 1, metric_history::reads_per_s).back() == doctest::Approx(10));
  CHECK(values(hour, 2, metric_history::reads_per_s).back() == 0);
}

TEST_CASE_FIXTURE(recorded_ensemble, "a restart or a reset of the totals makes no spike") {
  run(10, 100);
  SUBCASE("restart") {
    report(1).uptime_ms = 0;
    report(1).totals.reads = 5'000;
  }
  SUBCASE("srst") { report(1).totals = {}; }
  run(10, 100);
  CHECK(values(hour, 1, metric_history::reads_per_s).back() == doctest::Approx(100));
}

TEST_CASE_FIXTURE(recorded_ensemble, "a node that is down or hangs has a gap, and not the values of an earlier round") {
  run(700);
  CHECK(known(values(minutes, 2, metric_history::connections)) == 300);
  const auto last = report(2);
  SUBCASE("down") {
    view.nodes[1].report.reset();
    run(100);
  }
  SUBCASE("its last report stays") {
    for (int i = 0; i < 100; ++i) {
      report(2).uptime_ms -= 1'000;
      run(1);
    }
  }
  CHECK(known(values(minutes, 2, metric_history::connections)) == 250);
  view.nodes[1].report = last;
  run(2);
  CHECK(known(values(minutes, 2, metric_history::connections)) == 250);
  CHECK(known(values(minutes, 1, metric_history::connections)) == 300);
}

TEST_CASE_FIXTURE(recorded_ensemble, "the day keeps what has left the hour, and drops it after 24 hours") {
  report(1).connections = 7;
  run(1);
  report(1).connections = 0;
  now_ms = 24 * 3'600'000 - 1'000;
  run(1);
  CHECK(known(values(hour, 1, metric_history::connections)) == 1);
  CHECK(values(day, 1, metric_history::connections).front() == 7);
  run(1);
  CHECK(std::isnan(values(day, 1, metric_history::connections).front()));
  CHECK(values(day, 1, metric_history::connections).size() == 288);
}

TEST_CASE_FIXTURE(recorded_ensemble, "a node beyond the limit gets only the place of a silent one") {
  constexpr node_id beyond = metric_history::max_nodes + 1;
  for (node_id id = 3; id <= beyond; ++id) add_node(id);
  run(2);
  CHECK(history.read(hour, now_ms).nodes.size() == metric_history::max_nodes);
  CHECK_FALSE(history.read(hour, now_ms).nodes.contains(beyond));
  view.nodes[1].report.reset();
  run(61);
  CHECK(history.read(hour, now_ms).nodes.size() == metric_history::max_nodes);
  CHECK(history.read(hour, now_ms).nodes.contains(beyond));
}

TEST_CASE_FIXTURE(recorded_ensemble, "each election and each loss of the leader is marked once, up to a limit") {
  const auto lead = [&](epoch_t epoch) {
    report(2).role = status::node_role::leader;
    report(2).leader = 2;
    report(2).epoch = epoch;
    run(2);
  };
  run(2);
  CHECK(history.elections().empty());
  lead(1);
  report(2).role = status::node_role::looking;
  report(2).leader = 0;
  run(2);
  REQUIRE(history.elections().size() == 2);
  CHECK(history.elections()[0].at_ms == 2'000);
  CHECK(history.elections()[0].leader == 2);
  CHECK(history.elections()[1].leader == 0);
  for (epoch_t epoch = 2; epoch <= 300; ++epoch) lead(epoch);
  CHECK(history.elections().size() == metric_history::max_elections);
  CHECK(history.elections().back().epoch == 300);
}

TEST_CASE_FIXTURE(recorded_ensemble, "a leader that leads already, or is found again, is not marked as elected") {
  const auto lead = [&](epoch_t epoch) {
    report(2).role = status::node_role::leader;
    report(2).leader = 2;
    report(2).epoch = epoch;
    run(2);
  };
  const auto disconnect = [&] {
    view.nodes[1].report.reset();
    run(2);
    view.nodes[1].report.emplace().id = 2;
  };
  disconnect();
  lead(7);
  CHECK(history.elections().empty());
  disconnect();
  lead(7);
  lead(8);
  REQUIRE(history.elections().size() == 3);
  CHECK(history.elections()[0].leader == 0);
  CHECK(history.elections()[1].is_same_epoch);
  CHECK_FALSE(history.elections()[2].is_same_epoch);
}

}  // namespace
}  // namespace troupe::http
