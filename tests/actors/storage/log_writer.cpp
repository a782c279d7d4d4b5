#include "actors/storage/log_writer.hpp"

#include <doctest/doctest.h>

#include <atomic>
#include <caf/actor_system_config.hpp>

#include "cluster/zab/batch_pacing.hpp"
#include "server/node/core_settings.hpp"
#include "simulator/disk/memory_store.hpp"
#include "tests/actors/stand_in.hpp"

namespace troupe::actors {
namespace {

using persistence::memory_log;

constexpr std::uint64_t min_free_bytes = 1000;
constexpr std::uint64_t log_retain = 3;

/// A disk with as much room as the test says.
struct fake_disk : environment {
  explicit fake_disk(std::atomic<std::uint64_t>& free) : free(free) {}
  std::int64_t monotonic_us() const override { return 0; }
  std::int64_t wall_ms() const override { return 0; }
  health::volumes volumes() const override {
    auto all = health::volumes::single(free);
    all.log_file_bytes = UINT64_MAX;
    return all;
  }
  std::atomic<std::uint64_t>& free;
};

/// A log of which as much was trimmed as the test says.
struct trimmed_log : memory_log {
  explicit trimmed_log(std::atomic<std::uint64_t>& reusable) : reusable(reusable) {}
  std::size_t reusable_bytes() const override { return reusable; }
  std::atomic<std::uint64_t>& reusable;
};

/// The test may read the record after it has received a message that the log writer sent later.
struct recorded_files : no_files {
  void store_members(const zab::membership& now) override { writes.push_back(std::to_string(now.version)); }
  void store_first_epoch(zab::instance_id) override { writes.emplace_back("epoch"); }
  void request_resync() override { writes.emplace_back("resync"); }
  std::vector<std::string> writes;
};

/// The test stands for all other actors.
struct log_writer_fixture {
  /// `checkpoint`: what a former life has left one of.
  explicit log_writer_fixture(std::uint32_t left_over = 0, zxid_t checkpoint = 0,
                              std::size_t log_retain_bytes = 1 << 30, const char* repository = "") {
    node_config c;
    c.backup.to = repository;
    c.min_free_bytes = min_free_bytes;
    c.trim_step = 1, c.log_retain = log_retain, c.log_retain_bytes = log_retain_bytes;
    auto log = std::make_unique<trimmed_log>(reusable);
    for (std::uint32_t i = 1; i <= left_over; ++i)
      log->write(std::vector<zab::persist_op>{
          zab::append_records{{{make_zxid(1, i), shared_bytes::copy_of("of a former life")}}}});
    writer = spawn_for<log_writer>({test, test, test, {}, {}, {}, {}}, system, log_writer_settings_of(c, 0), env, files,
                                   &files, stats, stats.events, std::move(log), checkpoint);
  }
  ~log_writer_fixture() {
    caf::anon_send_exit(writer, caf::exit_reason::user_shutdown);
    self->wait_for(writer);
  }
  /// What the writer says of the space at its next tick. It answers the read behind the tick, so silence is known too.
  std::vector<bool> said_at_a_tick() {
    std::vector<bool> said;
    self->send(writer, box(msg::tick{0}));
    self->send(writer, box(msg::log_read{{2, 0, 1, 1}}));
    for (bool done = false; !done;)
      self->receive(unbox([&](boxed<msg::checkpoint_wanted>& m) { said.push_back(m->is_wanted); },
                          [&](boxed<msg::log_read_done>&) { done = true; }));
    return said;
  }
  /// One write of the log: on disk on return.
  void persist(std::vector<zab::persist_op> ops) {
    self->send(writer, box(msg::persist{++token, std::move(ops)}));
    std::uint64_t durable = 0;
    self->receive(
        unbox([&](boxed<msg::durable>& m) { durable = m->token; }, [&](boxed<msg::fatal>& m) { FAIL(m->why); }));
    REQUIRE(durable == token);
  }
  /// Records (epoch, from) to (epoch, to), each a write of its own: the end of the log after each is remembered.
  void append(epoch_t epoch, std::uint32_t from, std::uint32_t to) {
    for (auto i = from; i <= to; ++i)
      persist({zab::append_records{{{make_zxid(epoch, i), shared_bytes::copy_of("payload")}}}});
  }
  /// A checkpoint is written, so that older records may go. The node must live on. Returns the first of the candidates
  /// that the log can be read from; 0 if it is none.
  zxid_t base_after_checkpoint(zxid_t zxid, std::vector<zxid_t> candidates) {
    self->send(writer, box(msg::checkpointed{zxid}));
    return base(std::move(candidates));
  }
  zxid_t base(std::vector<zxid_t> candidates) {
    zxid_t base = 0;
    for (auto z : candidates) {
      self->send(writer, box(msg::log_read{{2, z, 1, 1}}));
      self->receive(unbox(
          [&](boxed<msg::log_read_done>& m) {
            if (!base && m->result.position == m->what.after) base = m->what.after;
          },
          [&](boxed<msg::fatal>& m) { FAIL(m->why); }));
    }
    return base;
  }

  std::uint64_t token = 0;
  std::atomic<std::uint64_t> free{2 * min_free_bytes}, reusable{0};
  fake_disk env{free};
  recorded_files files;
  node_stats stats;
  caf::actor_system_config cfg;
  caf::actor_system system{cfg};
  io::scoped_actor self{system};
  const stand_in test{self};
  caf::actor writer;
};

using said = std::vector<bool>;

/// Where a log of epoch 1 may begin, lowest first.
const std::vector<zxid_t> all_of_epoch_1 = [] {
  std::vector<zxid_t> out;
  for (std::uint32_t i = 1; i <= 10; ++i) out.push_back(make_zxid(1, i));
  return out;
}();

TEST_CASE("the log writer tells at each tick while the disk is below min-free-space, and once when it has room again") {
  log_writer_fixture f;
  f.free = min_free_bytes;
  CHECK(f.said_at_a_tick().empty());  // exactly the minimum is enough
  f.free = min_free_bytes - 1;
  CHECK(f.said_at_a_tick() == said{true});
  f.free = 0;
  CHECK(f.said_at_a_tick() == said{true});
  f.free = min_free_bytes;
  CHECK(f.said_at_a_tick() == said{false});
  CHECK(f.said_at_a_tick().empty());
}

TEST_CASE("what was trimmed of the log counts as free, but for a quarter that has to be free on the disk") {
  log_writer_fixture f;
  f.free = min_free_bytes / 4, f.reusable = min_free_bytes / 2;
  CHECK(f.said_at_a_tick() == said{true});
  f.reusable = min_free_bytes / 4 * 3;
  CHECK(f.said_at_a_tick() == said{false});
  f.free = min_free_bytes / 4 - 1, f.reusable = 100 * min_free_bytes;
  CHECK(f.said_at_a_tick() == said{true});
}

TEST_CASE("all that the checkpoint has is trimmed before the disk is low, and no more than that") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  f.free = min_free_bytes, f.reusable = min_free_bytes;
  CHECK(f.said_at_a_tick().empty());
  REQUIRE(f.base_after_checkpoint(make_zxid(1, 9), all_of_epoch_1) == make_zxid(1, 10 - log_retain));
  f.reusable = min_free_bytes - 1;
  CHECK(f.said_at_a_tick().empty());
  CHECK(f.base(all_of_epoch_1) == make_zxid(1, 9));
}

TEST_CASE("the disk is looked at after so many bytes were written, too, without waiting for a tick") {
  log_writer_fixture f;
  f.append(1, 1, 2);
  f.free = 0;
  auto half = [](std::uint32_t i) {
    return zab::append_records{{{make_zxid(1, i), shared_bytes::copy_of(std::string(8 << 20, 'x'))}}};
  };
  f.persist({half(3)});
  f.persist({half(4)});
  bool low = false;
  f.self->receive(
      unbox([&](boxed<msg::checkpoint_wanted>& m) { low = m->is_wanted; }),
      caf::after(std::chrono::seconds(10)) >> [] { FAIL("nothing was said"); });
  CHECK(low);
}

TEST_CASE("on a low disk the log writer trims all that the checkpoint has, and no more than that") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  REQUIRE(f.base_after_checkpoint(make_zxid(1, 9), all_of_epoch_1) == make_zxid(1, 10 - log_retain));
  f.free = 0;
  CHECK(f.said_at_a_tick() == said{true});
  REQUIRE(f.base(all_of_epoch_1) == make_zxid(1, 9));
  CHECK(f.base_after_checkpoint(make_zxid(1, 10), all_of_epoch_1) == make_zxid(1, 10));
}

TEST_CASE("the log writer keeps what came after a learner's checkpoint, unless the disk is low") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  f.self->send(f.writer, box(msg::checkpointed{make_zxid(1, 9), make_zxid(1, 2)}));
  REQUIRE(f.base(all_of_epoch_1) == make_zxid(1, 2));
  f.free = 0;
  CHECK(f.said_at_a_tick() == said{true});
  CHECK(f.base(all_of_epoch_1) == make_zxid(1, 9));
}

TEST_CASE("a low disk is found at a start, and what the former life's checkpoint has is trimmed without another one") {
  log_writer_fixture f(10, make_zxid(1, 10));
  f.free = 0;
  CHECK(f.said_at_a_tick() == said{true});
  CHECK(f.base(all_of_epoch_1) == make_zxid(1, 10));
  log_writer_fixture behind(10, make_zxid(1, 6));
  behind.free = 0;
  CHECK(behind.said_at_a_tick() == said{true});
  CHECK(behind.base(all_of_epoch_1) == make_zxid(1, 1));  // nothing is gone
  CHECK(behind.base_after_checkpoint(make_zxid(1, 7), all_of_epoch_1) == make_zxid(1, 7));
}

TEST_CASE("the log writer keeps no more bytes behind the checkpoint than log-retain-bytes") {
  log_writer_fixture f(0, 0, 2 * (16 + 7));  // of "payload"
  f.append(1, 1, 10);
  CHECK(f.base_after_checkpoint(make_zxid(1, 10), all_of_epoch_1) == make_zxid(1, 8));
}

TEST_CASE(
    "the log writer goes on writing while the disk is below min-free-space: only the leader's clients are refused") {
  log_writer_fixture f;
  f.free = 0;
  CHECK(f.said_at_a_tick() == said{true});
  f.self->send(f.writer, box(msg::persist{7, {zab::set_accepted_epoch{1}}}));
  std::uint64_t durable = 0;
  f.self->receive(unbox([&](boxed<msg::durable>& m) { durable = m->token; }));
  CHECK(durable == 7);
}

TEST_CASE("the log writer trims what the checkpoint has, but for the records that are kept for learners") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  REQUIRE(f.base_after_checkpoint(make_zxid(1, 5), all_of_epoch_1) == make_zxid(1, 5));
  CHECK(f.base_after_checkpoint(make_zxid(1, 10), all_of_epoch_1) == make_zxid(1, 10 - log_retain));
}

TEST_CASE("the log writer keeps what the backups lack, until another node takes them") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  f.self->send(f.writer, box(msg::backed_up{make_zxid(1, 2)}));
  REQUIRE(f.base_after_checkpoint(make_zxid(1, 9), all_of_epoch_1) == make_zxid(1, 2));
  f.self->send(f.writer, box(msg::backed_up{}));
  CHECK(f.base_after_checkpoint(make_zxid(1, 10), all_of_epoch_1) == make_zxid(1, 10 - log_retain));
}

TEST_CASE("on a low disk the log writer keeps what the backups lack, until that frees space worth having") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  f.self->send(f.writer, box(msg::backed_up{make_zxid(1, 2)}));
  REQUIRE(f.base_after_checkpoint(make_zxid(1, 9), all_of_epoch_1) == make_zxid(1, 2));
  constexpr std::uint64_t unarchived_bytes = 7 * (16 + 7);  // of "payload"
  f.free = 4 * unarchived_bytes;
  CHECK(f.said_at_a_tick() == said{true});
  CHECK(f.base(all_of_epoch_1) == make_zxid(1, 2));
  f.free = 4 * unarchived_bytes - 1;
  CHECK(f.said_at_a_tick() == said{true});
  CHECK(f.base(all_of_epoch_1) == make_zxid(1, 9));
}

TEST_CASE("a node with backups trims nothing before it knows what they lack") {
  log_writer_fixture f(0, 0, 1 << 30, "/backups");
  f.append(1, 1, 10);
  REQUIRE(f.base_after_checkpoint(make_zxid(1, 9), all_of_epoch_1) == all_of_epoch_1.front());
  f.self->send(f.writer, box(msg::backed_up{make_zxid(1, 2)}));
  CHECK(f.base_after_checkpoint(make_zxid(1, 10), all_of_epoch_1) == make_zxid(1, 2));
}

TEST_CASE("the log writer never trims up to a record that a truncation removed") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  f.persist({zab::truncate_after{make_zxid(1, 5)}});
  f.append(2, 1, 1);
  CHECK(f.base_after_checkpoint(make_zxid(2, 1), all_of_epoch_1) == make_zxid(1, 5));
}

TEST_CASE("the log writer forgets what a truncation removed in the middle of one write, and remembers what follows") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  auto record = [](zxid_t z) { return zab::append_records{{{z, shared_bytes::copy_of("payload")}}}; };
  f.persist({record(make_zxid(1, 11)), zab::truncate_after{make_zxid(1, 5)}, record(make_zxid(2, 1))});
  REQUIRE(f.base_after_checkpoint(make_zxid(2, 1), all_of_epoch_1) == make_zxid(1, 5));
  f.append(2, 2, 4);
  CHECK(f.base_after_checkpoint(make_zxid(2, 1), {make_zxid(1, 5), make_zxid(2, 1)}) == make_zxid(2, 1));
}

TEST_CASE("the log writer never trims up to a record that went with an installed checkpoint") {
  log_writer_fixture f;
  f.append(1, 1, 10);
  // Records 8 to 10 were never committed: the leader's checkpoint ends before them.
  f.persist({zab::begin_install{make_zxid(1, 7)}});
  f.persist({zab::reset_log{make_zxid(1, 7)}});
  f.append(2, 1, 1);
  REQUIRE(f.base_after_checkpoint(make_zxid(2, 1), all_of_epoch_1) == make_zxid(1, 7));
  f.append(2, 2, 4);
  CHECK(f.base_after_checkpoint(make_zxid(2, 1), {make_zxid(1, 7), make_zxid(2, 1)}) == make_zxid(2, 1));
}

TEST_CASE("the log writer trims what former lives have left, but for the records that are kept for learners") {
  log_writer_fixture f(10);
  REQUIRE(f.base_after_checkpoint(make_zxid(1, 10), all_of_epoch_1) == make_zxid(1, 10 - log_retain));
  log_writer_fixture behind(10);  // its checkpoint is older than what could go
  CHECK(behind.base_after_checkpoint(make_zxid(1, 5), {0, make_zxid(1, 5)}) == make_zxid(1, 5));
}

TEST_CASE("the log writer keeps a former life's log that is no longer than what is kept for learners") {
  log_writer_fixture f(log_retain);
  f.self->send(f.writer, box(msg::checkpointed{make_zxid(1, log_retain)}));
  f.self->send(f.writer, box(msg::log_read{{2, 0, 1, 1}}));
  f.self->receive(unbox([&](boxed<msg::log_read_done>& m) { CHECK(m->result.position == 0); }));
}

TEST_CASE("a node that gives up its data stops only after its earlier writes and its last members are stored") {
  log_writer_fixture f;
  f.self->send(f.writer, box(msg::persist{1, {zab::set_accepted_epoch{1}, zab::set_current_epoch{1}}}));
  zab::membership others;
  others.version = 7;
  f.self->send(f.writer, box(msg::give_up_data{.reason = {.why = "a test"}, .members = others, .resyncs = true}));
  f.self->receive(unbox([](boxed<msg::fatal>& m) { CHECK(m->why == "a test"); }));
  CHECK(f.files.writes == std::vector<std::string>{"epoch", "7", "resync"});
}

struct log_with_lanes : memory_log, persistence::syncs_in_background {
  sync_job begin_write(std::span<const zab::persist_op> ops, std::size_t) override {
    write(ops);
    return [] {};
  }
  void end_write(std::size_t) override {}
};

/// The test stands for the broadcast actor and the log syncers. Every disk counts as slow.
struct overlapping_writer_fixture {
  overlapping_writer_fixture() {
    node_config c;
    c.min_free_bytes = min_free_bytes;
    c.slow_sync_us = 0;
    const stand_in test(self);
    log_writer_recipients to{test, {}, test, {}, {}, {}, {}};
    to.log_syncers.assign(persistence::sync_lanes, to_syncer(test));
    writer = spawn_for<log_writer>(to, system, log_writer_settings_of(c, 0), env, files, &files, stats, stats.events,
                                   std::make_unique<log_with_lanes>(), 0);
    persist({zab::set_accepted_epoch{1}, zab::set_current_epoch{1}});
    REQUIRE(next() == "durable 1");
  }
  ~overlapping_writer_fixture() {
    caf::anon_send_exit(writer, caf::exit_reason::user_shutdown);
    self->wait_for(writer);
  }
  static log_syncer_inbox to_syncer(const stand_in& test) { return test; }
  void set_level(level_t level) { self->send(writer, box(msg::ensemble_level{level})); }
  void persist(std::vector<zab::persist_op> ops) { self->send(writer, box(msg::persist{++token, std::move(ops)})); }
  void append(std::int64_t count = 1, std::size_t bytes_each = 7) {
    zab::append_records batch;
    while (std::ssize(batch.records) < count)
      batch.records.push_back({make_zxid(1, ++counter), shared_bytes::copy_of(std::string(bytes_each, 'x'))});
    persist({std::move(batch)});
  }
  void end_sync(std::size_t lane) { self->send(writer, box(msg::sync_over{lane, 0})); }
  std::string next() {
    std::string text;
    self->receive(unbox([&](boxed<msg::durable>& m) { text = "durable " + std::to_string(m->token); },
                        [&](boxed<msg::run_sync>& m) { text = "lane " + std::to_string(m->lane); },
                        [&](boxed<msg::fatal>& m) { text = m->why; }));
    return text;
  }

  std::uint64_t token = 0;
  std::uint32_t counter = 0;
  stopped_clocks env;
  no_files files;
  node_stats stats;
  caf::actor_system_config config;
  caf::actor_system system{config};
  io::scoped_actor self{system};
  caf::actor writer;
};

TEST_CASE_FIXTURE(overlapping_writer_fixture, "only small appends overlap, and only from their feature level on") {
  set_level(base_level);
  append();
  CHECK(next() == "durable 2");
  set_level(overlapping_syncs_level);
  append(zab::batch_pacing::large_batch);
  CHECK(next() == "durable 3");
  append(zab::batch_pacing::large_batch - 1);
  CHECK(next() == "lane 0");
}

TEST_CASE_FIXTURE(overlapping_writer_fixture, "an append of 64 KiB does not overlap, however few records it has") {
  set_level(overlapping_syncs_level);
  append(2, 32 << 10);
  CHECK(next() == "durable 2");
  append(1, (64 << 10) - 1);
  CHECK(next() == "lane 0");
}

TEST_CASE_FIXTURE(overlapping_writer_fixture, "writes are acknowledged in their order, however their syncs end") {
  set_level(overlapping_syncs_level);
  for (std::size_t lane = 0; lane < persistence::sync_lanes; ++lane) {
    append();
    REQUIRE(next() == "lane " + std::to_string(lane));
  }
  append();  // It waits for a lane.
  end_sync(3);
  end_sync(1);
  end_sync(0);
  REQUIRE(next() == "durable 2");
  REQUIRE(next() == "durable 3");
  REQUIRE(next() == "lane 0");
  persist({zab::set_accepted_epoch{2}});
  end_sync(0);
  end_sync(2);
  for (int each = 4; each <= 7; ++each) REQUIRE(next() == "durable " + std::to_string(each));
}

}  // namespace
}  // namespace troupe::actors
