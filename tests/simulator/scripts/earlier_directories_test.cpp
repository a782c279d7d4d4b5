// Nodes go back to data directories that they had before, or get a copy of another node's directory.

#include "tests/simulator/scripts/procedures.hpp"

namespace {

using troupe::sim::script;

void expect_vote_on_original(script& s, const script::machine& original) {
  s.start(3);
  s.expect_to_survive({});
  s.stop(3);
  s.roll_back(original);
  s.start(3);
  s.expect_to_survive(1);
}

}  // namespace

SCRIPT("a node boots once with its disk unmounted", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  s.stop(3);
  const auto original = s.snapshot(3);
  s.wipe(3);
  expect_vote_on_original(s, original);
}

SCRIPT("a move to another disk is taken back", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  s.stop(3);
  const auto original = s.snapshot(3);
  s.copy(original, 3);
  expect_vote_on_original(s, original);
}

SCRIPT("a follower catches up from a snapshot that was taken while it ran", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  s.transfer_leadership(1);
  s.expect_in_sync({1, 2, 3});
  const auto earlier = s.snapshot(3);
  s.write(3, "/after");
  s.kill(3);
  s.roll_back(earlier);
  s.start(3);
  s.expect_to_survive(1);
}

SCRIPT("a stopped ensemble is rolled back", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  s.stop({1, 2, 3});
  const std::vector snapshots{s.snapshot(1), s.snapshot(2), s.snapshot(3)};
  const auto history = s.remember_history();
  s.start({1, 2, 3});
  s.write(1, "/mistake");
  s.stop({1, 2, 3});
  s.rewind(history, snapshots);
  s.start({1, 2, 3});
  s.write(1, "/after");
  s.expect_znodes({1, 2, 3}, {"/before", "/after"});
}

SCRIPT("all nodes are restored from the directory of one", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  const auto backup = s.snapshot(1);
  const auto history = s.remember_history();
  s.write(1, "/mistake");
  s.stop({1, 2, 3});
  s.rewind(history, {backup});
  const auto restored = s.snapshot(1);
  for (const troupe::node_id id : {1, 2, 3}) s.copy(restored, id);
  s.start({1, 2, 3});
  s.expect_znodes({1, 2, 3}, {"/before"});
  s.kill(1);
  s.expect_znodes({2, 3}, {"/before"});
}
