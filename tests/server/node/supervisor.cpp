#include "server/node/supervisor.hpp"

#include <doctest/doctest.h>

#include <caf/actor_system_config.hpp>
#include <caf/send.hpp>
#include <future>
#include <optional>

#include "server/node/node.hpp"
#include "tests/actors/stand_in.hpp"

namespace troupe::actors {
namespace {

class ends_when_told final : public io::event_based_actor {
 public:
  using io::event_based_actor::event_based_actor;
  caf::behavior make_behavior() override {
    return {[](int) {}};
  }
};

TEST_CASE("a node ends though a factory holds up the keeper of in-node actors") {
  std::promise<int> ended;
  stopped_clocks env;
  no_files files;
  node_stats stats;
  caf::actor_system_config cfg;
  caf::actor_system system(cfg);
  io::scoped_actor held_up(system);
  const supervisor_recipients to{{}, {}, {system.spawn<ends_when_told>()}, caf::actor_cast<caf::actor>(held_up)};
  auto it = spawn_for<supervisor>(to, system, nullptr, node_id{1}, true, env, files, stats.events,
                                  [&](int code) { ended.set_value(code); });
  caf::anon_send(it, box(msg::shut_down{"a test"}));
  CHECK(ended.get_future().get() == 0);
}

struct full_disk : supervisor_files {
  void store_damage(persistence::damage) override { throw persistence::storage_error("no space left"); }
  std::string discard_stores() override { throw persistence::storage_error("no space left"); }
};

/// The supervisor gets the messages before any actor has ended.
std::optional<int> exit_code_after(persistence::damage reason, supervisor_files& files, bool is_told_to_stop = false) {
  std::optional<int> exit_code;
  stopped_clocks env;
  node_stats stats;
  caf::actor_system_config cfg;
  caf::actor_system system(cfg);
  io::scoped_actor self(system);
  std::optional<io::scoped_actor> supervised(std::in_place, system);
  const supervisor_recipients to{{}, {}, {caf::actor_cast<caf::actor>(*supervised)}, {}};
  auto it = spawn_for<supervisor>(to, system, nullptr, node_id{1}, false, env, files, stats.events,
                                  [&](int code) { exit_code = code; });
  caf::anon_send(it, box(msg::fatal{.why = "a test", .damage = reason}));
  if (is_told_to_stop) caf::anon_send(it, box(msg::shut_down{"a test"}));
  supervised.reset();
  self->wait_for(it);
  return exit_code;
}

TEST_CASE("a node exits with 1 if it cannot prepare the repair of its data") {
  full_disk files;
  CHECK(exit_code_after(persistence::damage::suspected, files) == 1);
  CHECK(exit_code_after(persistence::damage::superseded, files) == 1);
}

struct discarding_disk : supervisor_files {
  int notes = 0;
  int discards = 0;

  void store_damage(persistence::damage) override { ++notes; }
  std::string discard_stores() override { return std::to_string(++discards); }
};

TEST_CASE("a node discards its outdated data only if it restarts at once, and leaves no note for a later start") {
  discarding_disk files;
  CHECK(exit_code_after(persistence::damage::superseded, files, true) == 1);
  CHECK(files.discards == 0);
  CHECK(exit_code_after(persistence::damage::superseded, files) == starts_again);
  CHECK(files.discards == 1);
  CHECK(files.notes == 0);
}

}  // namespace
}  // namespace troupe::actors
