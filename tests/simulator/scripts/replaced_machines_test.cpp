// Members whose machine or data directory is replaced, and earlier machines that come back.

#include "tests/simulator/scripts/procedures.hpp"

namespace {

using troupe::node_id;
using troupe::sim::script;

/// The transaction log records addresses only after the first change of members.
void start_with_recorded_addresses(script& s) {
  start_with_data(s, {1, 2});
  restart_all(s, {1, 2, 3});
}

/// An empty machine takes the id at a new address. All files name it, but no other node reloads its file. Returns the old machine.
script::machine replace_by_edit(script& s, node_id id, const troupe::sim::node_list& voters) {
  s.stop(id);
  auto old_machine = s.snapshot(id);
  s.wipe(id);
  s.move(id, "new-" + std::to_string(id));
  s.list(voters, voters);
  s.start(id);
  s.expect_znodes(voters, {"/before"});
  return old_machine;
}

void let_old_machine_run_in_between(script& s) {
  const auto old_machine = replace_by_edit(s, 3, {1, 2, 3});

  s.stop(3);
  const auto successor = s.switch_to(old_machine);
  s.allow_return(old_machine);
  s.start(3);
  s.expect_znodes({1, 2, 3}, {"/before"});

  s.stop(3);
  s.switch_to(successor);
  s.allow_return(successor);
  s.start(3);
}

enum class new_disk { empty, copied };

/// "The same id, another address" in docs/ensembles.md. Returns the old machine.
script::machine replace_machine(script& s, node_id id, new_disk disk) {
  s.stop(id);
  auto old_machine = s.snapshot(id);
  s.move(id, "new-" + std::to_string(id));
  s.record_address(id);
  s.list(id, {1, 2, 3});
  if (disk == new_disk::copied)
    s.copy(old_machine, id);
  else
    s.wipe(id);
  s.start(id);
  s.expect_service(id);
  return old_machine;
}

void expect_no_quorum_of_old_machines(script& s, new_disk disk) {
  start_with_data(s, {1, 2, 3});
  const auto old_3 = replace_machine(s, 3, disk);
  s.expect_in_sync({1, 2, 3});
  const auto old_2 = replace_machine(s, 2, disk);
  s.write(1, "/after");
  s.stop({1, 2, 3});  // No node is left to warn the old machines.
  const auto new_2 = s.switch_to(old_2);
  const auto new_3 = s.switch_to(old_3);
  s.start({2, 3});
  s.expect_no_service({2, 3});
  s.start(1);
  s.expect_no_service({1, 2, 3});
  s.stop({2, 3});
  s.switch_to(new_2);
  s.switch_to(new_3);
  s.start({2, 3});
  s.expect_znodes({1, 2, 3}, {"/before", "/after"});
}

}  // namespace

SCRIPT("the successor that the files name gets its place back after the old machine has run",
       .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  let_old_machine_run_in_between(s);
  s.expect_to_survive(s.leader() == 1 ? 2 : 1);
}

SCRIPT("the successor that the files name gets its place back although the transaction log has the old address",
       .voters = 2, .members_from_file = true) {
  start_with_recorded_addresses(s);
  let_old_machine_run_in_between(s);
  s.expect_to_survive(s.leader() == 1 ? 2 : 1);
}

SCRIPT(
    "the successor that the files name gets its place back from nodes that reload only after the old machine has run",
    .voters = 2, .members_from_file = true) {
  start_with_recorded_addresses(s);
  let_old_machine_run_in_between(s);
  s.reload({1, 2});
  s.expect_no_warnings({1, 2, 3});
  s.expect_to_survive(s.leader() == 1 ? 2 : 1);
}

SCRIPT("the successor that the files name gets its place back beside the only other voter", .voters = 2,
       .members_from_file = true) {
  start_with_data(s, {1, 2});
  const auto old_machine = replace_by_edit(s, 2, {1, 2});
  s.stop(2);
  const auto successor = s.switch_to(old_machine);
  s.allow_return(old_machine);
  s.start(2);
  s.expect_znodes({1, 2}, {"/before"});
  s.stop(2);
  s.switch_to(successor);
  s.allow_return(successor);
  s.start(2);
  s.expect_to_survive({});
}

SCRIPT("two old machines make no quorum with a lagging member whose file is reverted", .voters = 2,
       .members_from_file = true) {
  start_with_recorded_addresses(s);
  const auto old_file = s.at(1).file;
  std::vector<script::machine> old_machines;
  for (const node_id id : {3, 2}) {
    old_machines.push_back(replace_by_edit(s, id, {1, 2, 3}));
    s.reload({1, 2, 3});
    s.expect("the transaction log has the new address",
             [&] { return s.at(1).zab->members().recorded.at(id - 1).address.host == s.at(id).host; });
  }
  s.transfer_leadership(2);
  s.expect_in_sync({1, 2, 3});
  s.disconnect(1, {2, 3});
  s.write(2, "/acknowledged");
  s.stop({2, 3});
  s.connect(1, {2, 3});
  s.at(1).file = old_file;  // Node 1 does not reload it.
  for (const auto& one : old_machines) s.switch_to(one);
  s.start({2, 3});
  s.expect_no_service({1, 2, 3});
}

SCRIPT("two old machines are not a quorum", .voters = 3) { expect_no_quorum_of_old_machines(s, new_disk::empty); }

SCRIPT("two old machines are not a quorum after their data was copied to the new machines", .voters = 3) {
  expect_no_quorum_of_old_machines(s, new_disk::copied);
}

SCRIPT("a replacement counts as soon as it serves", .voters = 3) {
  start_with_data(s, {1, 2, 3});
  replace_machine(s, 3, new_disk::empty);
  s.kill(1);
  s.expect_znodes({2, 3}, {"/before"});
}

SCRIPT("a dead machine is replaced by one with a new id", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  s.kill(3);
  roll_out(s, {1, 2, 4});
  s.expect_to_survive(1);
}

SCRIPT("a dead machine is replaced by one with its id and a new address", .voters = 2, .members_from_file = true) {
  start_with_recorded_addresses(s);
  s.kill(3);
  s.wipe(3);
  s.move(3, "successor");
  s.list({1, 2, 3}, {1, 2, 3});
  s.start(3);
  s.expect_in_sync({1, 2, 3});
  roll_out(s, {1, 2, 3});
  s.expect_to_survive(2);
}

SCRIPT("one of five voters is rebuilt while another one is down", .voters = 5, .members_from_file = true) {
  start_with_data(s, {1, 2, 3, 4, 5});
  s.kill({4, 5});
  s.wipe(4);
  s.start(4);
  s.expect_to_survive(3);
}

SCRIPT("one member gets a new address by a rolling restart", .voters = 2, .members_from_file = true) {
  start_with_recorded_addresses(s);
  s.stop(1);
  s.move(1, "elsewhere");
  roll_out(s, {1, 2, 3});
  s.expect_to_survive(2);
}

SCRIPT("all peer ports change by a full stop", .voters = 2, .members_from_file = true) {
  start_with_recorded_addresses(s);
  for (const node_id id : {1, 2, 3}) s.change_port(id, 3000);
  restart_all(s, {1, 2, 3});
  s.expect_to_survive(1);
}

SCRIPT("all members get new addresses by a full stop", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  s.stop({1, 2, 3});
  for (const node_id id : {1, 2, 3}) s.move(id, "new-" + std::to_string(id));
  restart_all(s, {1, 2, 3});
  s.expect_to_survive(1);
}
