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

namespace {

void start_voter_and_observer(troupe::sim::script& s) {
  start_with_data(s, 1);
  s.list(2, {1, 2});
  s.start(2);
  s.add_observer(2);
  s.expect_members(1, 2);
}

}  // namespace

SCRIPT("a change is dropped if its only voter is wiped while the change waits for the leader's disk", .voters = 1) {
  start_voter_and_observer(s);
  auto& writer = s.open_session(1);
  s.stall_disk(1, 200);
  troupe::history::request write;
  write.op = troupe::zk::op::set_data;
  write.path = "/before";
  writer.ask(write);
  s.expect("a write waits for the disk", [&] { return s.at(1).zab->has_batch_in_flight(); });
  s.request_members(2);
  s.expect("the leader has accepted the change", [&] { return s.at(1).processor->is_changing_members(); });
  s.stop(2);
  s.wipe(2);
  s.start(2);
  s.expect_members(1, 2);
  s.expect_to_survive(2);
}

SCRIPT("the status advises a recovery if the only voter of a proposed change is wiped", .voters = 1) {
  start_voter_and_observer(s);
  s.hold(2, 1);
  s.request_members(2);
  s.expect("the leader has proposed the change", [&] { return !s.at(1).zab->members().former.empty(); });
  s.stop(2);
  s.wipe(2);
  s.release(2, 1);
  s.start(2);
  s.expect_no_service({1, 2});
  s.expect_remedy(1, "no-quorum", "troupe recover");
  s.expect_remedy(2, "no-quorum", "troupe recover");
}
