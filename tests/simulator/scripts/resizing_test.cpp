// Members are added and dropped. Each script ends with failures that only the new voters survive.

#include "tests/simulator/scripts/procedures.hpp"

SCRIPT("two voters are added and two are dropped by rolling restarts", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  roll_out(s, {1, 2, 3, 4});
  s.stop(1);
  roll_out(s, {2, 3, 4});
  roll_out(s, {2, 3, 4, 5});
  s.stop(2);
  roll_out(s, {3, 4, 5});
  s.expect_to_survive(3);
}

SCRIPT("three voters become five by a full stop", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  restart_all(s, {1, 2, 3, 4, 5});
  s.expect_to_survive({1, 2});
}

SCRIPT("five voters become three by a full stop", .voters = 5, .members_from_file = true) {
  start_with_data(s, {1, 2, 3, 4, 5});
  restart_all(s, {1, 2, 3});
  s.expect_to_survive(1);
}

SCRIPT("an ensemble of one becomes three", .voters = 1, .members_from_file = true) {
  start_with_data(s, 1);
  s.list({1, 2, 3}, {1, 2, 3});
  s.restart({1, 2, 3});
  s.expect_members({1, 2, 3});
  s.expect_to_survive(1);
}

SCRIPT("three voters become six, and only the new three drop the old three", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  restart_all(s, {1, 2, 3, 4, 5, 6});
  roll_out(s, {4, 5, 6});
  s.kill({1, 2, 3});
  s.expect_to_survive(4);
}

SCRIPT("three voters become one by way of observers", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  restart_all(s, 1, {2, 3});
  restart_all(s, 1);
  s.expect_to_survive({});
}

SCRIPT("an observer is added by rolling restarts, and then swaps roles with a voter", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  roll_out(s, {1, 2, 3}, 4);
  roll_out(s, {2, 3, 4}, 1);
  s.expect_to_survive({1, 2});
}

namespace {

/// The nodes restart with the files that they were first given.
void expect_members_after_crash(troupe::sim::script& s, const troupe::sim::node_list& voters,
                                const troupe::sim::node_list& observers = {}) {
  s.expect_members(voters, observers);
  s.expect_to_survive({});
  s.kill(s.running());
  s.start(voters);
  s.start(observers);
  s.expect_members(voters, observers);
  s.expect_to_survive({});
}

}  // namespace

SCRIPT("commands grow one node to three by way of two voters, and shrink it again", .voters = 1) {
  start_with_data(s, 1);
  s.list(2, {1, 2});
  s.start(2);
  s.add_voter(2);
  expect_members_after_crash(s, {1, 2});
  s.list(3, {1, 2, 3});
  s.start(3);
  s.add_voter(3);
  expect_members_after_crash(s, {1, 2, 3});
  s.remove_members(3);
  expect_members_after_crash(s, {1, 2});
  s.remove_members(2);
  expect_members_after_crash(s, 1);
}

SCRIPT("commands grow one node by way of observers, and leave only a node whose file lists three", .voters = 1) {
  start_with_data(s, 1);
  s.list(2, {1, 2});
  s.start(2);
  s.add_observer(2);
  expect_members_after_crash(s, 1, 2);
  s.list(3, {1, 2, 3});
  s.start(3);
  s.add_observer(3);
  s.add_voter(2);
  s.add_voter(3);
  expect_members_after_crash(s, {1, 2, 3});
  s.transfer_leadership(1);
  s.remove_members(1);
  s.remove_members(2);
  expect_members_after_crash(s, 3);
}
