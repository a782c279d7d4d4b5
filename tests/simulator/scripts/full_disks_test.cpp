// Another program fills the disks. The ensemble grants locks for as long as it serves.

#include <array>

#include "tests/simulator/scripts/procedures.hpp"

namespace {

using troupe::sim::node_list;
using troupe::sim::script;

/// This stands for a MiB: `min-free-space` is 4 MiB, and a node needs 64 KiB for locks.
constexpr std::uint64_t unit_bytes = 16 << 10;

void start_with_scaled_disks(script& s, const node_list& ids) {
  for (const auto id : ids) s.at(id).file.disk_unit_bytes = unit_bytes;
  start_with_data(s, ids);
}

std::vector<std::string> numbered_paths(const std::string& prefix, std::size_t count) {
  std::vector<std::string> paths(count);
  for (std::size_t i = 0; i < count; ++i) paths[i] = prefix + std::to_string(i);
  return paths;
}

void expect_no_exit(script& s, const node_list& ids) {
  const auto has_no_error = [&](troupe::node_id id) { return s.at(id).on_disk.errors() == 0; };
  s.expect("no write of a disk has failed", [&] { return std::ranges::all_of(ids, has_no_error); });
}

}  // namespace

SCRIPT("an ensemble without room for locks stops serving, and resumes by itself with its sessions", .voters = 3) {
  start_with_scaled_disks(s, {1, 2, 3});
  auto& client = s.open_session(3);
  s.fill_disks({1, 2}, unit_bytes);
  s.expect_no_service({1, 2, 3});
  s.expect_log("the node resumes by itself");
  s.free_disks(1);
  s.expect_service({1, 3});
  s.move(client, 3);
  s.write(client, {"/after"});
  s.expect_no_service(2);
  s.free_disks(2);
  s.expect_znodes({1, 2, 3}, {"/before", "/after"});
  expect_no_exit(s, {1, 2, 3});
}

SCRIPT("a follower whose disk fills just before an election does not exit", .voters = 3) {
  start_with_scaled_disks(s, {1, 2, 3});
  s.transfer_leadership(1);
  s.expect_in_sync({1, 2, 3});
  auto& client = s.open_session(2);
  // The record is only in the journal, and the next epoch would take it along into the log's file.
  s.write(client, {"/large"}, std::string(3000, 'x'));
  s.fill_disks(2);
  s.kill(1);
  s.expect_no_service({2, 3});
  s.free_disks(2);
  s.expect_znodes({2, 3}, {"/before", "/large"});
  expect_no_exit(s, {2, 3});
}

SCRIPT("a standalone node without room for locks stops serving, and resumes by itself", .voters = 1) {
  start_with_scaled_disks(s, 1);
  s.fill_disks(1, unit_bytes);
  s.expect_no_service(1);
  s.free_disks(1);
  s.write(1, "/after");
  expect_no_exit(s, 1);
}

SCRIPT("at zero bytes, locks are granted from the free pages of the log until those are used up", .voters = 2) {
  start_with_scaled_disks(s, {1, 2});
  // One session's share of the reserve is smaller than the free pages.
  const std::array clients{&s.open_session(1), &s.open_session(2)};
  s.write(*clients[0], numbered_paths("/old-", 90), std::string(3000, 'x'));
  // Below twice `min-free-space`, the nodes trim their logs.
  s.fill_disks({1, 2}, 300 * unit_bytes);
  s.pass(1000);
  s.fill_disks({1, 2});
  s.expect_log("refusing writes that need space");
  std::size_t granted = 0;
  for (const auto& path : numbered_paths("/lock-", 140)) {
    if (s.leader() == 0 || s.lock(*clients[granted % 2], {path}, std::string(3000, 'x')) == 0) break;
    ++granted;
    s.pass(200);
  }
  s.expect("the free pages have taken many locks", [&] { return granted >= 20; });
  s.expect_no_service({1, 2});
  s.free_disks({1, 2});
  const auto granted_after = s.lock(s.open_session(1), {"/after"});
  s.expect("locks are granted again", [&] { return granted_after == 1; });
  expect_no_exit(s, {1, 2});
}

SCRIPT("a session that has used up its share of the reserve does not stop the ensemble", .voters = 3) {
  start_with_scaled_disks(s, {1, 2, 3});
  auto& runaway = s.open_session(2);
  auto& other = s.open_session(3);
  s.fill_disks({1, 2, 3}, 100 * unit_bytes);
  s.expect_log("refusing writes that need space");
  const auto leader = s.leader();
  const auto taken = s.lock(runaway, numbered_paths("/runaway-", 100), std::string(3000, 'x'));
  s.expect("the session gets only its share", [&] { return taken > 50 && taken < 100; });
  s.expect_always("the leader stays", [&] { return s.leader() == leader; });
  const auto granted = s.lock(other, {"/lock"});
  s.expect("another session gets its lock", [&] { return granted == 1; });
}
