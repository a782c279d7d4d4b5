#include "actors/storage/log_syncer.hpp"

namespace troupe::actors {

log_syncer::log_syncer(caf::actor_config& cfg, const environment& env)
    : isolated_actor(cfg, nullptr, "log"), env_(env) {}

caf::behavior log_syncer::make_behavior() {
  return inbox::receive([this](boxed<msg::run_sync>& m) {
    const auto began_us = env_.monotonic_us();
    m->sync();
    to_.log_writer.send(msg::sync_over{m->lane, env_.monotonic_us() - began_us});
  });
}

}  // namespace troupe::actors
