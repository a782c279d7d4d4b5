// Machines that have run alone before they get the file of their ensemble. Node 1 has the data that counts.

#include "tests/simulator/scripts/procedures.hpp"

namespace {

using troupe::sim::lone_file;
using troupe::sim::script;

void run_node_1_alone(script& s, lone_file kind) {
  s.list({1, 2, 3}, {1, 2, 3});
  run_alone(s, 1, kind, {"/before"});
}

void run_node_3_alone(script& s, lone_file kind, const std::vector<std::string>& paths = {}) {
  s.expect_own_ensemble(3);
  run_alone(s, 3, kind, paths);
}

void expect_three_voters(script& s) {
  s.expect_members({1, 2, 3});
  s.expect_to_survive(1);
}

/// The empty node 2 joins node 3, to which no client has written.
void grow_unused_machine(script& s) {
  s.expect_own_ensemble({3, 2});
  run_alone(s, 3, lone_file::with_own_line);
  s.start({3, 2});
  s.expect_in_sync({2, 3});
}

void follow_resync_remedy(script& s, troupe::node_id id) {
  s.expect_no_service(id);
  s.expect_remedy(id, "no-quorum", "/resync");
  s.stop(id);
  s.request_resync(id);
  s.start(id);
}

}  // namespace

SCRIPT("a single node grows by a machine that has listed only itself", .voters = 1, .members_from_file = true) {
  run_node_1_alone(s, lone_file::with_own_line);
  run_node_3_alone(s, lone_file::with_own_line);
  s.restart({1, 3});
  s.expect_in_sync({1, 3});  // The next script leaves out this wait.
  s.start(2);
  expect_three_voters(s);
}

// The empty node 2 may follow the unused node 3 and get a vote there. The seed decides whether one of the two is then left out.
SCRIPT("a single node, an unused machine and an empty one start at once, and at most one needs a resync", .voters = 1,
       .members_from_file = true) {
  run_node_1_alone(s, lone_file::with_own_line);
  s.expect_own_ensemble({3, 2});  // Node 2 cannot tell which of the two single nodes has the real data.
  run_alone(s, 3, lone_file::with_own_line);
  s.start({1, 3, 2});
  const auto votes = [&](troupe::node_id id) { return s.at(1).zab->members().votes(id); };
  s.expect("node 1 has a second voter", [&] { return votes(2) || votes(3); });
  const troupe::node_id last = votes(2) ? 3 : 2;
  s.expect("the last node joins, or is refused", [&] { return votes(last) || s.has_logged("finding [no-quorum]"); });
  if (!votes(last)) follow_resync_remedy(s, last);
  expect_three_voters(s);
}

SCRIPT("an unused machine has grown by an empty one before the standalone node restarts", .voters = 1,
       .members_from_file = true) {
  run_node_1_alone(s, lone_file::without_members);
  grow_unused_machine(s);
  s.start(1);
  expect_three_voters(s);
}

SCRIPT("a single node is reloaded after an unused machine has grown by an empty one", .voters = 1,
       .members_from_file = true) {
  start_with_data(s, 1);
  s.list({1, 2, 3}, {1, 2, 3});
  s.disconnect(1, {2, 3});
  grow_unused_machine(s);
  s.connect(1, {2, 3});
  s.expect_log("ensemble id mismatch");
  s.reload(1);
  s.await_exit({2, 3});  // Both give up their data before node 1 has another voter.
  s.start({2, 3});
  expect_three_voters(s);
}

SCRIPT("the status names the resync for a follower of an unused machine that meets the ensemble after it has grown",
       .voters = 1, .members_from_file = true) {
  start_with_data(s, 1);
  s.list({1, 2, 3}, {1, 2, 3});
  s.disconnect(1, {2, 3});
  grow_unused_machine(s);
  s.expect("node 2 votes", [&] { return s.at(2).zab->members().votes(2); });
  s.reload(1);
  s.disconnect(2, 3);
  s.connect(1, 3);
  s.expect("node 3 votes", [&] { return s.at(1).zab->members().votes(3); });
  s.expect_in_sync({1, 3});
  s.connect(2, {1, 3});
  follow_resync_remedy(s, 2);
  expect_three_voters(s);
}

SCRIPT("a single node is reloaded after an empty machine has joined it and an unused machine has started", .voters = 1,
       .members_from_file = true) {
  start_with_data(s, 1);
  s.list({1, 2, 3}, {1, 2, 3});
  run_node_3_alone(s, lone_file::with_own_line);
  s.start(2);
  s.expect_in_sync({1, 2});
  s.start(3);
  s.expect_in_sync({1, 2, 3});
  s.reload(1);
  expect_three_voters(s);
}

SCRIPT("the status names a machine with writes of its own that starts after the ensemble has formed", .voters = 1,
       .members_from_file = true) {
  run_node_1_alone(s, lone_file::with_own_line);
  run_node_3_alone(s, lone_file::without_members, {"/smoke"});
  s.start({1, 2});
  s.expect_in_sync({1, 2});
  s.start(3);
  s.expect_finding(1, "history-forked", "has served alone");
  s.stop(3);
  s.request_resync(3);
  s.start(3);
  expect_three_voters(s);
}

SCRIPT("three unused standalone nodes form an ensemble", .members_from_file = true) {
  for (const troupe::node_id id : {1, 2, 3}) {
    s.expect_own_ensemble(id);
    run_alone(s, id, lone_file::without_members);
  }
  run_alone(s, 2, lone_file::without_members);
  s.start({1, 2, 3});
  expect_three_voters(s);
}
