#include "actors/node/log_flusher.hpp"

#include <utility>

namespace troupe::actors {

log_flusher::log_flusher(caf::actor_config& cfg, context_ptr ctx) : io::event_based_actor(cfg), ctx_(std::move(ctx)) {}

caf::behavior log_flusher::make_behavior() {
  stop_node_on_exception(this, ctx_, "log");
  return {
      [this](boxed<msg::run_flush>& m) {
        ctx_->stats.log_flush_began_ms = ctx_->monotonic_ms();
        std::exchange(m->flush, nullptr)->run();
        ctx_->stats.log_flush_began_ms = -1;
        send(ctx_->log_writer, box(msg::flush_over{}));
      },
  };
}

}  // namespace troupe::actors
