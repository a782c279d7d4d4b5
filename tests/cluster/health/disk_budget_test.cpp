#include "cluster/health/disk_budget.hpp"

#include <doctest/doctest.h>

#include "cluster/health/ensemble_health.hpp"

namespace troupe::health {
namespace {

constexpr std::uint64_t one_mib = disk_budget::mib;
const disk_budget usual_budget(256 * one_mib);

disk_use with_free_mib(std::uint64_t free_mib) { return {.on = volumes::single(free_mib * one_mib)}; }

disk_use with_log_volume(std::uint64_t capacity_mib, std::uint64_t free_mib) {
  auto use = with_free_mib(70'000);
  use.on.log = {.id = 1, .capacity_bytes = capacity_mib * one_mib, .free_bytes = free_mib * one_mib};
  return use;
}

state disk_level(const disk_use& use) { return usual_budget.decide(use).level; }

TEST_CASE("a disk is low below twice its reserve, and nearly full below the reserve") {
  CHECK(disk_level(with_free_mib(512)) == state::ok);
  CHECK(disk_level(with_free_mib(511)) == state::warning);
  CHECK(disk_level(with_free_mib(256)) == state::warning);
  CHECK(disk_level(with_free_mib(255)) == state::critical);
  CHECK(disk_level({}) == state::ok);
}

TEST_CASE("free pages count, but those of the checkpoint only for half of the reserve, and a quarter must be free") {
  auto use = with_free_mib(128);
  use.checkpoint_reusable_bytes = 1000 * one_mib;
  CHECK(disk_level(use) == state::warning);
  use.on = volumes::single(127 * one_mib);
  CHECK(disk_level(use) == state::critical);
  use.log_reusable_bytes = 1000 * one_mib;
  CHECK(disk_level(use) != state::critical);
  use.on = volumes::single(63 * one_mib);
  CHECK(disk_level(use) == state::critical);
}

TEST_CASE("a node stops serving when its free space and the free pages of its log leave no room for locks") {
  const auto stops = [](const disk_use& use) { return usual_budget.decide(use).shortage.stops_serving; };
  CHECK_FALSE(stops(with_free_mib(4)));
  auto use = with_free_mib(1);
  use.checkpoint_reusable_bytes = 1000 * one_mib;
  use.log_reusable_bytes = 3 * one_mib - 1;
  CHECK(stops(use));
  use.on = volumes::single(0);
  use.log_reusable_bytes = 4 * one_mib;
  CHECK_FALSE(stops(use));

  CHECK(stops(with_log_volume(1024, 3)));
  CHECK_FALSE(stops(with_log_volume(128, 2)));
  use = with_log_volume(1024, 900);
  use.on.data.free_bytes = use.on.checkpoint.free_bytes = 0;
  CHECK_FALSE(stops(use));
  CHECK_FALSE(disk_budget(0).decide(with_free_mib(0)).shortage.stops_serving);
}

TEST_CASE("a volume at log/ is reported, trimmed and refused by its own free space") {
  const auto roomy = usual_budget.decide(with_log_volume(1024, 900));
  CHECK(roomy.level == state::ok);
  CHECK(roomy.free_bytes == 900 * one_mib);
  const auto low = usual_budget.decide(with_log_volume(1024, 300));
  CHECK(low.level == state::warning);
  CHECK(low.shortage.place == disk_place::log);
  CHECK_FALSE(low.retains_log);
  CHECK(low.wants_checkpoint);
  CHECK(disk_level(with_log_volume(1024, 255)) == state::critical);
}

TEST_CASE("a volume at log/ that is smaller than min-free-space accepts writes") {
  CHECK(disk_level(with_log_volume(200, 100)) == state::ok);
  CHECK(disk_level(with_log_volume(200, 49)) == state::critical);
}

TEST_CASE("the free pages of a log on another volume give the checkpoint no room") {
  auto use = with_log_volume(10'000, 9'000);
  use.on.data.free_bytes = use.on.checkpoint.free_bytes = 255 * one_mib;
  use.log_reusable_bytes = 500 * one_mib;
  CHECK(disk_level(use) == state::critical);
}

TEST_CASE("a volume at log/ without free space is healthy again once two thirds of the log are free pages") {
  auto use = with_log_volume(1024, 0);
  use.on.log_file_bytes = 900 * one_mib;
  use.log_reusable_bytes = 600 * one_mib;
  CHECK(disk_level(use) == state::ok);
  use.log_reusable_bytes -= one_mib;
  CHECK(disk_level(use) == state::critical);
}

TEST_CASE("a node that has stopped serving still trims its log, unless the trim itself might not fit") {
  CHECK(usual_budget.decide({.on = volumes::single(one_mib / 2)}).may_write_log);
  CHECK_FALSE(usual_budget.decide({.on = volumes::single(one_mib / 2 - 1)}).may_write_log);
}

TEST_CASE("no checkpoint is written with less than 4 MiB of free space and free pages") {
  CHECK(usual_budget.has_room_for_any_checkpoint(volumes::single(one_mib), 3 * one_mib));
  CHECK_FALSE(usual_budget.has_room_for_any_checkpoint(volumes::single(one_mib), 3 * one_mib - 1));
}

TEST_CASE("a full data directory does not trim the log on another volume") {
  auto use = with_log_volume(10'000, 9'000);
  use.on.data.free_bytes = use.on.checkpoint.free_bytes = one_mib;
  const auto allowed = usual_budget.decide(use);
  CHECK(allowed.level == state::critical);
  CHECK(allowed.retains_log);
}

TEST_CASE("a node warns as soon as a copy of its tree would not fit, and names the size of a volume") {
  auto use = with_free_mib(1'314);
  use.on.checkpoint_file_bytes = 1'500 * one_mib;
  use.checkpoint_reusable_bytes = 500 * one_mib;
  CHECK(disk_level(use) == state::ok);
  CHECK(usual_budget.decide(use).delete_bytes == unlimited);
  use.checkpoint_reusable_bytes -= one_mib;
  const auto allowed = usual_budget.decide(use);
  CHECK(allowed.level == state::warning);
  CHECK(allowed.shortage.cause == disk_shortage::kind::no_room_for_copy);
  CHECK(allowed.shortage.volume_bytes == (3 * 1'001 + 1'024) * one_mib);
  CHECK(allowed.retains_log);
  CHECK(allowed.delete_bytes < disk_budget::in_place_bytes(use.on.checkpoint, use.checkpoint_reusable_bytes, true) / 2);
  use.checkpoint_waits = true;
  CHECK(usual_budget.decide(use).delete_bytes == unlimited);
}

TEST_CASE("a leader with room paces deletes for the follower that has least") {
  ensemble_health now;
  const auto add_follower = [&](node_id id, state level, std::uint64_t free_mib) {
    now.followers.push_back({id, node_health{.disk_space = level, .disk_free_bytes = free_mib * one_mib}});
    return limits_of(now, {}).delete_bytes;
  };
  CHECK(add_follower(2, state::ok, 600) == unlimited);
  CHECK(add_follower(3, state::warning, 250) == 16 * one_mib);
  CHECK(add_follower(4, state::warning, 500) == 16 * one_mib);
}

TEST_CASE("a volume of the advised size gets no warning") {
  for (const std::uint64_t checkpoint_mib : {0, 100, 700, 50'000}) {
    const auto checkpoint_bytes = checkpoint_mib * one_mib;
    const auto capacity_bytes = usual_budget.volume_bytes_for(checkpoint_bytes);
    const auto log_bytes = disk_budget::log_share_bytes({.log = {.capacity_bytes = capacity_bytes}}) + 64 * one_mib;
    disk_use use{.on = volumes::single(capacity_bytes - checkpoint_bytes - log_bytes - disk_budget::ballast_bytes)};
    use.on.checkpoint_file_bytes = checkpoint_bytes;
    CHECK(disk_level(use) == state::ok);
  }
}

TEST_CASE("unarchived log goes only if that frees space worth having, and never costs a write") {
  auto use = with_free_mib(200);
  use.unarchived_bytes = 50 * one_mib;
  CHECK(usual_budget.decide(use).retains_unarchived_log);
  ++use.unarchived_bytes;
  CHECK_FALSE(usual_budget.decide(use).retains_unarchived_log);
  use.on = volumes::single(210 * one_mib);
  CHECK(usual_budget.decide(use).retains_unarchived_log);
  CHECK(disk_level(use) == state::warning);
}

TEST_CASE("during an outage of the repository, unarchived log leaves room for the next base backup") {
  auto use = with_free_mib(1'000);
  use.unarchived_bytes = 900 * one_mib;
  use.next_backup_bytes = 372 * one_mib;
  CHECK(usual_budget.decide(use).retains_unarchived_log);
  ++use.next_backup_bytes;
  CHECK_FALSE(usual_budget.is_roomy(use));
  CHECK_FALSE(usual_budget.decide(use).retains_unarchived_log);
}

TEST_CASE("a lack of inodes is a warning, and rules out a second file") {
  auto use = with_free_mib(10'000);
  use.on.checkpoint.free_inodes = 0;
  CHECK(disk_level(use) == state::warning);
  CHECK(usual_budget.decide(use).shortage.cause == disk_shortage::kind::inodes);
  CHECK_FALSE(disk_budget::has_room_for_second_file(use.on.checkpoint, 0));
  use.checkpoint_waits = true;  // This follows from the lack of inodes, and must not hide it.
  CHECK(usual_budget.decide(use).shortage.cause == disk_shortage::kind::inodes);
}

TEST_CASE("a node gives up its files for a snapshot only if the space is running out, and if they are what fills it") {
  auto on = volumes::single(19 * one_mib);
  on.checkpoint_file_bytes = 128 * one_mib;
  CHECK(usual_budget.snapshot_needs_own_space(on, one_mib));
  CHECK_FALSE(usual_budget.snapshot_needs_own_space(on, one_mib / 2));
  --on.checkpoint_file_bytes;
  CHECK_FALSE(usual_budget.snapshot_needs_own_space(on, one_mib));
}

TEST_CASE("the transaction log is compacted only on a nearly full disk, if that frees much and copies little") {
  const auto compacts = [](std::uint64_t free_mib, std::uint64_t size_mib, std::uint64_t live_mib) {
    return usual_budget.should_compact_log(volumes::single(free_mib * one_mib),
                                           {size_mib * one_mib, (size_mib - live_mib) * one_mib}, state::critical);
  };
  CHECK(compacts(255, 120, 40));
  CHECK_FALSE(compacts(256, 120, 40));
  CHECK_FALSE(compacts(255, 119, 40));
  CHECK_FALSE(compacts(255, 1000, 41));
  CHECK_FALSE(compacts(255, 15, 0));
}

TEST_CASE("backups get the space that a trimmed log makes unnecessary, and never the node's reserve") {
  const disk_budget budget(100);
  CHECK(budget.backup_bytes(120, 0, 0) == 0);
  CHECK(budget.backup_bytes(120, 1000, 0) == 70);
  CHECK(budget.backup_bytes(120, 0, 1000) == 45);
  CHECK(budget.backup_bytes(50, 1000, 0) == 0);
}

}  // namespace
}  // namespace troupe::health
