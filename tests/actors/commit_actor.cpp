#include "actors/commit_actor.hpp"

#include <capnp/message.h>
#include <capnp/serialize.h>
#include <doctest/doctest.h>

#include <caf/actor_system_config.hpp>

#include "server/node/core_settings.hpp"
#include "tests/actors/stand_in.hpp"

namespace troupe::actors {
namespace {

log_record session_opened(std::uint32_t counter) {
  capnp::MallocMessageBuilder message;
  auto change = message.initRoot<wire::Transaction>().initChanges(1)[0];
  change.setOp(static_cast<std::int32_t>(zk::op::create_session));
  auto open = change.initOpenSession();
  open.setSession(counter), open.setTimeoutMs(4000);
  auto words = capnp::messageToFlatArray(message);
  auto bytes = words.asChars();
  return {make_zxid(1, counter), shared_bytes::copy_of({bytes.begin(), bytes.size()})};
}

/// The test stands for all other actors.
struct commit_fixture {
  explicit commit_fixture(std::size_t snapshot_distance_bytes, std::uint64_t step_work = node_config{}.step_work) {
    node_config c;
    c.step_work = step_work;
    c.snapshot_distance_bytes = snapshot_distance_bytes;
    commit_recipients to;
    to.supervisor = test;
    to.broadcast = test;
    to.tracker = test;
    to.log_writer = test;
    to.checkpointer = test;
    to.feed = test;
    commit = spawn_for<commit_actor>(to, system, nullptr, commit_settings_of(c, {}), env, files, stats, stats.events,
                                     std::make_unique<tree::database>());
  }
  ~commit_fixture() {
    caf::anon_send_exit(commit, caf::exit_reason::user_shutdown);
    self->wait_for(commit);
  }
  /// Of which zxids checkpoints begin with this message. A feed's question, which is answered behind it, ends the wait.
  template <class T>
  std::vector<zxid_t> begun(T what) {
    std::vector<zxid_t> out;
    self->send(commit, box(std::move(what)));
    self->send(commit, box(msg::committed_wanted{-1}));
    bool more = true;
    self->receive_while(more)(unbox([&](boxed<msg::checkpoint>& m) { out.push_back(m->changes.zxid()); },
                                    [&](boxed<msg::committed>&) { more = false; }, [&](boxed<msg::session_changes>&) {},
                                    [&](boxed<msg::fatal>& m) { FAIL(m->why); }));
    return out;
  }
  msg::local delivered(std::uint32_t from, std::uint32_t to) {
    zab::deliver d;
    for (auto i = from; i <= to; ++i) d.committed.push_back(session_opened(i));
    msg::local out;
    out.ops.push_back(std::move(d));
    return out;
  }

  stopped_clocks env;
  no_files files;
  node_stats stats;
  caf::actor_system_config cfg;
  caf::actor_system system{cfg};
  io::scoped_actor self{system};
  const stand_in test{self};
  caf::actor commit;
};

using zxids = std::vector<zxid_t>;

TEST_CASE("a checkpoint begins after snapshot-distance-bytes of log, and again when it is written") {
  commit_fixture f(3 * persistence::stored_bytes(session_opened(1)));
  CHECK(f.begun(f.delivered(1, 2)).empty());
  CHECK(f.begun(f.delivered(3, 3)) == zxids{make_zxid(1, 3)});
  CHECK(f.begun(f.delivered(4, 9)).empty());
  CHECK(f.begun(msg::checkpoint_accepted{}) == zxids{make_zxid(1, 9)});
}

TEST_CASE("the records of a batch count towards a checkpoint only once they are applied") {
  commit_fixture f(3 * persistence::stored_bytes(session_opened(1)), 1);
  const auto next_checkpoint = [&] {
    zxid_t zxid = 0;
    f.self->receive_while([&] { return zxid == 0; })(
        unbox([&](boxed<msg::checkpoint>& m) { zxid = m->changes.zxid(); }, [](boxed<msg::session_changes>&) {}));
    return zxid;
  };
  f.self->send(f.commit, box(f.delivered(1, 6)));
  REQUIRE(next_checkpoint() == make_zxid(1, 3));
  f.self->send(f.commit, box(msg::checkpoint_accepted{}));
  CHECK(next_checkpoint() == make_zxid(1, 6));
}

TEST_CASE("a checkpoint begins at once when the disk becomes low, if there is something to write") {
  commit_fixture f(1 << 20);
  CHECK(f.begun(msg::checkpoint_wanted{true, 1 << 20}).empty());
  CHECK(f.begun(msg::checkpoint_wanted{false, 1 << 20}).empty());
  CHECK(f.begun(f.delivered(1, 2)).empty());
  CHECK(f.begun(msg::checkpoint_wanted{true, 1 << 20}) == zxids{make_zxid(1, 2)});
  CHECK(f.begun(msg::checkpoint_accepted{}).empty());
}

TEST_CASE("the session tracker has a report at each tick, also if no client said anything: it has no other clock") {
  commit_fixture f(1 << 20);
  f.self->send(f.commit, box(msg::tick{0}));
  f.self->receive(unbox([](boxed<msg::session_changes>&) {}));
  f.self->receive(unbox([](boxed<msg::touched>& m) {
    CHECK(m->list.empty());
    CHECK_FALSE(m->from_peer);
  }));
}

TEST_CASE("a node that is too old for the ensemble's level stops, whoever tells it") {
  commit_fixture f(1 << 20);
  f.self->send(f.commit, box(msg::peer_release{2, false, {known_level + 1}, known_level + 1}));
  f.self->receive(unbox([](boxed<msg::fatal>& m) { CHECK(m->why == too_old_for(known_level + 1, known_level)); }));
}

TEST_CASE("a node that is alone raises the level when it leads, and says so before its next checkpoint") {
  commit_fixture f(1 << 20);
  msg::local leads;
  leads.ops.push_back(zab::role_change{troupe::commit::role::leading, 1, 1});
  f.self->send(f.commit, box(std::move(leads)));
  zab::deliver d;
  f.self->receive(unbox([&](boxed<msg::proposals>& m) {
    REQUIRE(m->list.size() == 1);
    d.committed.push_back({make_zxid(1, 1), m->list[0].txn});
  }));
  msg::local committed;
  committed.ops.push_back(std::move(d));
  f.self->send(f.commit, box(std::move(committed)));
  level_t told = 0;
  f.self->receive_while([&] { return told != known_level; })(
      unbox([&](boxed<msg::ensemble_level>& m) { told = m->level; }));
}

}  // namespace
}  // namespace troupe::actors
