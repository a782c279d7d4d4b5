#pragma once
/// Lets a test take the place of the recipients of an actor.

#include <caf/actor_cast.hpp>

#include "actors/admin/node_stats.hpp"
#include "actors/common/data_files.hpp"
#include "actors/common/environment.hpp"
#include "actors/common/isolated_actor.hpp"
#include "base/net/io/scoped_actor.hpp"
#include "persistence/store/memory_file.hpp"

namespace troupe {

/// Converts to any inbox.
class stand_in {
 public:
  explicit stand_in(const io::scoped_actor& test) : actor_(caf::actor_cast<caf::actor>(test)) {}
  template <class... Messages>
  operator io::inbox<Messages...>() const {
    return io::inbox<Messages...>(actor_);
  }

 private:
  caf::actor actor_;
};

struct stopped_clocks : actors::environment {
  std::int64_t monotonic_us() const override { return 0; }
  std::int64_t wall_ms() const override { return 0; }
  health::volumes volumes() const override { return health::volumes::single(1 << 30); }
};

/// Stores nothing.
struct no_files : actors::data_files {
  void store_members(const zab::membership&) override {}
  void store_first_epoch(zab::instance_id) override {}
  void store_reached(const std::vector<zab::reach>&) override {}
  void store_memories(const std::vector<health::member_memory>&) override {}
  void store_listed_fingerprint(const std::string&) override {}
  void request_resync() override {}
  void store_commit_point(zxid_t) override {}
  void store_level(level_t) override {}
  bool take_checkpoint_request() override { return false; }
  std::unique_ptr<persistence::file> open_scratch_file() override {
    return std::make_unique<persistence::memory_file>();
  }
  void store_damage(persistence::damage) override {}
  std::string discard_stores() override { return {}; }
};

/// Spawns and connects an actor.
template <class Actor, class... Arguments>
caf::actor spawn_for(typename Actor::recipients to, caf::actor_system& system, Arguments&&... arguments) {
  const auto made = actors::spawn<Actor>(system, std::forward<Arguments>(arguments)...);
  Actor::connect(made, std::move(to));
  return made.actor();
}

}  // namespace troupe
