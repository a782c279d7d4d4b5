#include "tests/simulator/scripts/procedures.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sim {

namespace {

node_list joined(node_list voters, const node_list& observers) {
  voters.insert(voters.end(), observers.begin(), observers.end());
  return voters;
}

}  // namespace

void start_with_data(script& s, const node_list& ids) {
  s.start(ids);
  s.write(ids.front(), "/before");
  s.expect_in_sync(ids);
}

void roll_out(script& s, const node_list& voters, const node_list& observers) {
  auto ids = joined(voters, observers);
  s.list(ids, voters, observers);
  std::ranges::stable_sort(ids, {}, [&](node_id id) { return std::pair(s.at(id).up, id == s.leader()); });
  s.restart(ids);
  s.expect_members(voters, observers);
}

void restart_all(script& s, const node_list& voters, const node_list& observers) {
  const auto ids = joined(voters, observers);
  s.stop(s.running());
  s.list(ids, voters, observers);
  s.start(ids);
  s.expect_members(voters, observers);
}

void run_alone(script& s, node_id id, lone_file kind, const std::vector<std::string>& paths) {
  const auto file = s.at(id).file;
  s.list(id, kind == lone_file::with_own_line ? node_list(id) : node_list());
  s.start(id);
  s.expect_in_sync(id);
  for (const auto& path : paths) s.write(id, path);
  s.stop(id);
  s.at(id).file = file;
}

}  // namespace troupe::sim
