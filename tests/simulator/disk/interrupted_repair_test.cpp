// A repair that is interrupted twice: the node must still know that it has lost its data. A node that takes itself for a
// new one could help to form a quorum without what it had acknowledged.
#include "fixture.hpp"

using namespace troupe;
using namespace troupe::sim;

namespace {

/// Covers the operations of a start up to the point where log and checkpoint have been set aside.
constexpr std::uint64_t operations_of_repair = 24;

persistence::storage_settings node_with_peers() {
  auto settings = node_with(8192);
  settings.decides_alone = false;
  settings.heals = true;
  return settings;
}

void write_acknowledged_data(disk& device) {
  {
    auto opened = open_storage(device, node_with_peers());
    establish(*opened.log, 1);
    write(*opened.log, {records(1, 1, 5)});
    auto delta = opened.database->take_delta();
    delta.zxid = make_zxid(1, 3);
    opened.state->write(delta);
    establish(*opened.log, 2);
  }
  open_storage(device, node_with_peers());  // syncs the high-water mark
}

void start_with_fault(disk& device) {
  try {
    open_storage(device, node_with_peers());
  } catch (const crashed&) {
  } catch (const persistence::storage_error&) {
  }
  device.heal();
}

/// Tries every pair of an operation at which `interrupt` ends the first start and one at which the second loses power.
template <class Damage, class Interrupt>
void check_interrupted_repair(Damage damage, Interrupt interrupt) {
  for (std::uint64_t first = 1; first <= operations_of_repair; ++first) {
    for (std::uint64_t second = 1; second <= operations_of_repair; ++second) {
      CAPTURE(first);
      CAPTURE(second);
      seeded_disk seeded(first * 100 + second);
      write_acknowledged_data(seeded.d);
      REQUIRE_FALSE(damage(seeded.d).empty());
      interrupt(seeded.d, first);
      start_with_fault(seeded.d);
      seeded.d.crash_at(second, crash::power, unsynced::lose);
      start_with_fault(seeded.d);
      const auto opened = open_storage(seeded.d, node_with_peers());
      REQUIRE(opened.log->state().last == 0);
      REQUIRE(opened.lost);
    }
  }
}

void fail_a_write(disk& device, std::uint64_t operation) { device.fail_write(operation); }
void kill_the_process(disk& device, std::uint64_t operation) { device.crash_at(operation, crash::process); }

}  // namespace

TEST_CASE("a node whose log lost a commit knows of the loss after a write error and a power cut in its repair") {
  check_interrupted_repair([](disk& device) { return device.lose_newest_log_commit(); }, fail_a_write);
}

TEST_CASE("a node with a corrupt checkpoint knows of the loss after kill -9 and a power cut in its repair") {
  check_interrupted_repair([](disk& device) { return device.rot(rot_place::checkpoint, rot_kind::flip_bit); },
                           kill_the_process);
}

TEST_CASE("a node whose log file was cut off knows of the loss after a write error and a power cut in its repair") {
  check_interrupted_repair([](disk& device) { return device.rot(rot_place::log_record, rot_kind::truncate); },
                           fail_a_write);
}
