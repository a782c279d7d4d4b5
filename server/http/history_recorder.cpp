#include "server/http/history_recorder.hpp"

#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/clock.hpp"

namespace troupe::http {

namespace {

using json = nlohmann::ordered_json;

json values_json(const std::vector<metric_history::point>& points, std::size_t metric) {
  json values = json::array();
  for (const auto& point : points) {
    if (std::isnan(point[metric]))
      values.push_back(nullptr);
    else
      values.push_back(std::round(static_cast<double>(point[metric]) * 1e3) / 1e3);
  }
  return values;
}

}  // namespace

void history_recorder::record(const status_board::snapshot& now) {
  if (!now) return;
  const std::lock_guard lock(mutex_);
  history_.add(steady_clock_ms(), now->view);
}

json history_recorder::to_json(const std::string& range) const {
  std::size_t index = 0;
  for (std::size_t i = 0; i < metric_history::ranges.size(); ++i)
    if (range == metric_history::ranges[i].name) index = i;

  std::unique_lock lock(mutex_);
  const auto now_ms = steady_clock_ms();
  const auto series = history_.read(index, now_ms);
  const auto all_elections = history_.elections();
  lock.unlock();

  // The history counts monotonic time, so that a change of the system clock does not tear it.
  const auto to_wall_ms = system_clock_ms() - now_ms;
  json nodes = json::array();
  for (const auto& [id, points] : series.nodes) {
    json node = {{"id", id}};
    for (std::size_t i = 0; i < metric_history::metric_count; ++i)
      node[metric_history::metric_names[i]] = values_json(points, i);
    nodes.push_back(std::move(node));
  }
  json elections = json::array();
  for (const auto& one : all_elections) {
    if (one.at_ms < series.first_ms) continue;
    elections.push_back({{"at_ms", one.at_ms + to_wall_ms},
                         {"leader", one.leader},
                         {"epoch", one.epoch},
                         {"is_same_epoch", one.is_same_epoch}});
  }
  const auto& chosen = metric_history::ranges[index];
  return {{"range", chosen.name},      {"first_ms", series.first_ms + to_wall_ms},
          {"step_ms", chosen.step_ms}, {"steps", chosen.steps},
          {"nodes", std::move(nodes)}, {"elections", std::move(elections)}};
}

}  // namespace troupe::http
