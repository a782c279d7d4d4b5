// The commit point that a start finds on a disk.
#include "persistence/log/commit_point.hpp"

#include "fixture.hpp"

using namespace troupe;
using namespace troupe::sim;

namespace {

/// A log of 1.1 to 1.5, and this commit point.
void write_log_and_commit_point(disk& device, zxid_t point) {
  auto opened = open_storage(device, small_storage(1));
  establish(*opened.log, 1);
  write(*opened.log, {records(1, 1, 5)});
  const auto syncs = device.syncs();
  persistence::commit_point_writer(small_storage(1).directory, device.medium()).write(point);
  CHECK(device.syncs() == syncs);
}

}  // namespace

TEST_CASE("the commit point survives kill -9 without a sync, and a node starts without it after a power cut") {
  seeded_disk seeded(1);
  write_log_and_commit_point(seeded.d, make_zxid(1, 4));
  seeded.d.process_crash();
  CHECK(persistence::read_commit_point(small_storage(1).directory, seeded.d.medium()) == make_zxid(1, 4));
  seeded.d.power_cut(unsynced::lose);
  CHECK(open_storage(seeded.d, small_storage(1)).committed == 0);
}

TEST_CASE("a commit point counts only if the log has that record") {
  seeded_disk in_log(1);
  write_log_and_commit_point(in_log.d, make_zxid(1, 4));
  CHECK(state_of(open_storage(in_log.d, small_storage(1))).committed == make_zxid(1, 4));

  seeded_disk after_log(2);
  write_log_and_commit_point(after_log.d, make_zxid(2, 1));
  const auto opened = open_storage(after_log.d, small_storage(1));
  CHECK(opened.committed == 0);
  CHECK(has(opened.warning, "transaction 0x200000001 was committed"));
}
