#include "actors/node/log_flusher.hpp"

#include <utility>

namespace troupe::actors {

log_flusher::log_flusher(caf::actor_config& cfg, context_ptr ctx) : io::event_based_actor(cfg), ctx_(std::move(ctx)) {}

caf::behavior log_flusher::make_behavior() {
  stop_node_on_exception(this, ctx_, "log");
  return {
      [this](boxed<msg::run_flush>& m) {
        std::exchange(m->flush, nullptr)->run();
        send(ctx_->log_writer, box(msg::flush_over{}));
      },
  };
}

}  // namespace troupe::actors
