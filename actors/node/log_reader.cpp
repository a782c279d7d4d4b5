#include "actors/node/log_reader.hpp"

#include <utility>

namespace troupe::actors {

log_reader::log_reader(caf::actor_config& cfg, context_ptr ctx) : io::event_based_actor(cfg), ctx_(std::move(ctx)) {}

caf::behavior log_reader::make_behavior() {
  stop_node_on_exception(this, ctx_, "log");
  return {
      [this](boxed<msg::finish_read>& m) {
        auto found = std::exchange(m->reading, nullptr)->finish();
        send(ctx_->log_writer, box(msg::read_over{}));  // before the asker's next question
        send(m->asker, m->answer(std::move(found), m->base));
      },
  };
}

}  // namespace troupe::actors
