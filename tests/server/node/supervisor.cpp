#include "server/node/supervisor.hpp"

#include <doctest/doctest.h>

#include <caf/actor_system_config.hpp>
#include <caf/send.hpp>
#include <future>
#include <optional>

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
};

TEST_CASE("a node exits with 1 if it cannot record that its next start has to repair the data") {
  std::optional<int> exit_code;
  stopped_clocks env;
  full_disk files;
  node_stats stats;
  caf::actor_system_config cfg;
  caf::actor_system system(cfg);
  io::scoped_actor self(system);
  const supervisor_recipients to{{}, {}, {system.spawn<ends_when_told>()}, {}};
  auto it = spawn_for<supervisor>(to, system, nullptr, node_id{1}, false, env, files, stats.events,
                                  [&](int code) { exit_code = code; });
  caf::anon_send(it, box(msg::fatal{.why = "a test", .damage = persistence::damage::superseded}));
  self->wait_for(it);
  CHECK(exit_code == 1);
}

}  // namespace
}  // namespace troupe::actors
