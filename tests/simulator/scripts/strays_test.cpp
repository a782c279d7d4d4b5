// Nodes of another ensemble. A wiped member whose file lists only itself bootstraps an ensemble of its own if no other member reaches it.

#include "tests/simulator/scripts/procedures.hpp"

namespace {

/// Node 2 bootstraps alone, and stays cut off from the members 1 and 3.
void let_node_2_bootstrap(troupe::sim::script& s) {
  start_with_data(s, {1, 2, 3});
  s.stop(2);
  s.wipe(2);
  s.list(2, 2);
  s.disconnect(2, {1, 3});
  s.expect_own_ensemble(2);
  s.start(2);
  s.expect_in_sync(2);
  s.expect_in_sync({1, 3});
}

}  // namespace

SCRIPT("a new node that reaches a member does not join a member that has bootstrapped alone", .voters = 3) {
  let_node_2_bootstrap(s);
  s.list(4, {1, 2, 3, 4});
  s.disconnect(4, {1, 3});
  s.start(4);
  s.expect_log("before joining the single node 2");
  s.connect(4, {1, 3});
  s.add_voter(4);
  s.expect_znodes({1, 3, 4}, {"/before"});
}

SCRIPT("a new node that reaches only a member that has bootstrapped alone follows it, until both give way",
       .voters = 3) {
  let_node_2_bootstrap(s);
  s.list(4, {1, 2, 3, 4});
  s.disconnect(4, {1, 3});
  s.start(4);
  s.add_observer(4);
  s.expect_in_sync({2, 4});  // To node 4, this looks like a single node that is to be grown.
  s.connect({2, 4}, {1, 3});
  s.expect_znodes({1, 2, 3, 4}, {"/before"});
}

SCRIPT("a node with the data of another ensemble of the same name never makes a quorum", .voters = 3) {
  s.expect_own_ensemble({1, 2, 3});
  s.start({1, 2, 3});
  for (int i = 0; i < 10; ++i) s.write(3, "/foreign-" + std::to_string(i));  // Its history is the longer one.
  s.stop({1, 2, 3});
  const auto foreign = s.snapshot(3);
  s.wipe({1, 2, 3});
  start_with_data(s, {1, 2, 3});
  s.stop(3);
  s.switch_to(foreign);
  s.start(3);
  s.expect_finding(1, "node-down", "ensemble id mismatch");
  s.stop(2);
  s.expect_no_service({1, 3});
  s.start(2);
  s.expect_znodes({1, 2}, {"/before"});
}

SCRIPT("a wiped member rejoins although a follower of its former ensemble of one keeps calling it", .voters = 3) {
  let_node_2_bootstrap(s);
  s.list(4, {1, 2, 3, 4});
  s.disconnect(4, {1, 3});
  s.start(4);
  s.expect_service(4);
  s.stop(2);
  s.wipe(2);
  s.start(2);
  s.expect_log("node 4 announced the members");
  s.connect(2, 1);
  s.expect_log("node 1 announced the members");
  s.pass(1000);
  s.connect(2, 3);
  s.expect_in_sync({1, 2, 3});
}
