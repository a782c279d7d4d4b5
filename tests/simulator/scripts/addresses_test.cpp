// The addresses in the configuration files differ from those in the transaction log, or from those of the machines.

#include <algorithm>

#include "tests/simulator/scripts/procedures.hpp"

namespace {

using troupe::node_id;
using troupe::sim::script;

/// The transaction log records addresses only after the first change of members.
void start_and_record_addresses(script& s) {
  start_with_data(s, {1, 2, 3});
  s.record_address(3);
  s.expect_in_sync({1, 2, 3});
}

void move_all_machines(script& s) {
  s.stop({1, 2, 3});
  for (const node_id id : {1, 2, 3}) s.move(id, "new-" + std::to_string(id));
  s.list({1, 2, 3}, {1, 2, 3});
}

void expect_only_new_hosts(script& s) {
  const auto uses_only_new_hosts = [&](node_id id) {
    return std::ranges::all_of(s.at(id).port->used_hosts(), [](const auto& host) { return host.starts_with("new-"); });
  };
  s.expect_always("no node dials an old address",
                  [&] { return std::ranges::all_of(s.running(), uses_only_new_hosts); });
}

}  // namespace

SCRIPT("all machines get new addresses after a change of members", .voters = 3) {
  start_and_record_addresses(s);
  move_all_machines(s);
  s.start({1, 2, 3});
  s.expect_no_warnings({1, 2, 3});
  s.restart({1, 2, 3});
  s.expect_to_survive(1);
}

SCRIPT("two clones start beside an empty voter, and never dial their original", .voters = 3) {
  start_and_record_addresses(s);
  move_all_machines(s);
  s.copy(s.snapshot(1), 1);
  s.copy(s.snapshot(2), 2);
  s.wipe(3);
  s.start({1, 2, 3});
  s.expect_znodes({1, 2, 3}, {"/before"});
  expect_only_new_hosts(s);
  s.restart({1, 2, 3});
  s.expect_znodes({1, 2, 3}, {"/before"});
  expect_only_new_hosts(s);
}

SCRIPT("a node without a leader also dials the addresses in its file", .voters = 3) {
  start_and_record_addresses(s);
  s.stop(3);
  for (const node_id id : {1, 2, 3}) {  // The other nodes cannot reach node 3 at its old port either.
    s.change_port(id, 3000);
    s.record_address(id);
  }
  s.list(3, {1, 2, 3});
  s.start(3);
  s.expect_members({1, 2, 3});
  s.expect_to_survive(1);
}

SCRIPT("addresses that are written ahead of a move do not prevent an election", .members_from_file = true) {
  start_with_data(s, {1, 2, 3});
  for (const node_id id : {1, 2, 3})
    for (auto& member : s.at(id).file.members)
      if (member.id != id) member.address.host = "new-" + std::to_string(member.id);
  s.reload({1, 2, 3});
  s.expect_to_survive(s.leader());
}
