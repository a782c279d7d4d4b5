// Blocks of the journal that are written before the previous ones are durable, and the holes that a power cut leaves among them.
#include <deque>

#include "fixture.hpp"
#include "persistence/log/journaled_log.hpp"

namespace troupe::sim {
namespace {

using persistence::journal;
using persistence::journaled_log;

/// A log in epoch 1, whose syncs run when the test says so.
struct overlapping_log {
  struct begun_write {
    std::size_t lane;
    std::uint32_t last;
    journaled_log::sync_job sync;  ///< null: it has run
  };

  explicit overlapping_log(std::uint64_t seed = 1) : x(seed) {
    open();
    establish(*stores.log, 1);
  }
  journaled_log& log() const { return dynamic_cast<journaled_log&>(*stores.log); }

  /// Returns the counter of the last record.
  std::uint32_t open() {
    in_flight.clear();
    stores = {};
    stores = open_storage(x.d, node_with(65536));
    written = counter_of(log().state().last);
    const auto found = log().read(0, SIZE_MAX).records;
    REQUIRE(found.size() == written);
    for (const auto& record : found) REQUIRE(record.payload.view() == payload_of(record.zxid, record.payload.size()));
    return written;
  }
  zab::append_records next_record(std::size_t size) {
    ++written;
    return records(1, written, written, size);
  }
  void write_and_sync(const std::vector<zab::persist_op>& ops) {
    log().write(ops);
    acknowledged = written;
  }
  void begin(std::size_t size = 100) {
    const std::vector<zab::persist_op> ops{next_record(size)};
    const auto lane = in_flight.empty() ? 0 : (in_flight.back().lane + 1) % persistence::sync_lanes;
    if (auto job = log().begin_write(ops, lane))
      in_flight.push_back({lane, written, std::move(job)});
    else
      write_and_sync(ops);
  }
  void run_sync(std::size_t index) {
    if (const auto job = std::exchange(in_flight.at(index).sync, nullptr)) job();
    for (; !in_flight.empty() && !in_flight.front().sync; in_flight.pop_front()) {
      log().end_write(in_flight.front().lane);
      acknowledged = std::max(acknowledged, in_flight.front().last);
    }
  }
  void run_workload(std::uint64_t seed) {
    std::mt19937_64 random(seed);
    epoch_t accepted = 1;
    for (int i = 0; i < 80; ++i) {
      const auto choice = random() % 20;
      if (choice == 0) {
        write_and_sync({next_record(100)});
      } else if (choice == 1) {
        write_and_sync({zab::set_accepted_epoch{++accepted}});
      } else if (choice < 4) {
        log().end_flush();
        if (const auto flush = log().begin_flush(journaled_log::when::pending)) flush->run();
      } else if (in_flight.size() == persistence::sync_lanes || (choice < 8 && !in_flight.empty())) {
        run_sync(random() % in_flight.size());
      } else {
        begin(choice % 3 == 0 ? 5000 : 100);
      }
    }
  }

  bool has_hole() {
    const persistence::lmdb_log home({.directory = "node1/log", .journaled = true}, x.d.medium());
    journal blocks("node1/log/journal", home.journal(), x.d.medium());
    blocks.recover();
    return blocks.has_dropped_blocks();
  }
  void erase_block(std::size_t index) {
    const auto file = x.d.medium().open("node1/log/journal", persistence::medium::mode::write);
    file->write_at(std::string(journal::alignment, '\0'), index * journal::alignment);
    file->sync();
  }

  seeded_disk x;
  persistence::storage stores;
  std::deque<begun_write> in_flight;
  std::uint32_t written = 0;
  std::uint32_t acknowledged = 0;
};

TEST_CASE("a crash in any operation of overlapping writes leaves what was acknowledged, and no record after a hole") {
  int holes = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed)
    for (std::uint64_t operation = 1;; ++operation) {
      CAPTURE(seed);
      CAPTURE(operation);
      overlapping_log f(seed * 1000 + operation);
      f.x.d.crash_at(operation, seed == 1 ? crash::process : crash::power, seed == 2 ? unsynced::lose : unsynced::tear);
      try {
        f.run_workload(seed);
        f.x.d.heal();
        break;
      } catch (const crashed&) {
      }
      const auto written = f.written;
      const bool has_hole = f.has_hole();
      if (has_hole) ++holes;
      // The start that drops blocks is itself interrupted, in each of its operations in turn.
      for (std::uint64_t second = 1; has_hole && f.x.d.down(); ++second) {
        f.x.d.crash_at(second, crash::power, unsynced::tear);
        try {
          f.open();
        } catch (const crashed&) {
        }
      }
      f.x.d.heal();
      const auto last = f.open();
      REQUIRE(last >= f.acknowledged);
      REQUIRE(last <= written);
      f.write_and_sync({f.next_record(100)});
      f.x.d.power_cut(unsynced::lose);
      REQUIRE(f.open() == last + 1);
    }
  CHECK(holes > 20);
}

TEST_CASE("a block that was dropped after a hole does not follow the block that fills the hole") {
  overlapping_log f;
  f.begin();
  f.begin();
  f.x.d.power_cut(unsynced::keep);
  f.erase_block(0);
  REQUIRE(f.open() == 0);
  f.write_and_sync({f.next_record(100)});
  f.x.d.power_cut(unsynced::lose);
  CHECK(f.open() == 1);
}

TEST_CASE("a hole is corruption if a later block was written when it was durable, even without the high-water mark") {
  for (const std::size_t hole : {0U, 1U}) {
    overlapping_log f;
    f.begin();
    f.begin();
    f.run_sync(0);
    f.begin();
    f.begin();
    f.run_sync(2);  // This acknowledges nothing, because the second write has not ended.
    f.x.d.power_cut(unsynced::lose);
    f.erase_block(hole);
    if (hole == 0)
      CHECK(has(refusal([&] { f.open(); }), "rules out an interrupted write"));
    else
      CHECK(f.open() == 1);
  }
}

TEST_CASE("a hole among overlapping blocks is corruption if the high-water mark is above it") {
  overlapping_log f;
  f.begin();
  f.begin();
  f.run_sync(0);
  f.x.d.process_crash();
  f.erase_block(0);
  CHECK(has(refusal([&] { f.open(); }), "high-water"));
}

TEST_CASE("the end of a sync does not raise the high-water mark to a record that was truncated meanwhile") {
  overlapping_log f;
  f.begin();
  f.begin();
  write(f.log(), {zab::truncate_after{make_zxid(1, 1)}});
  f.run_sync(0);
  f.run_sync(0);
  f.x.d.process_crash();
  CHECK(f.open() == 1);
}

TEST_CASE("a sync reports the failure that a sync in another lane has met first") {
  overlapping_log f;
  f.begin();
  f.begin();
  f.x.d.fail_sync(1);
  CHECK(has(refusal([&] { f.run_sync(1); }), "journal"));
  CHECK(has(refusal([&] { f.run_sync(0); }), "journal"));
  CHECK(f.acknowledged == 0);
}

}  // namespace
}  // namespace troupe::sim
