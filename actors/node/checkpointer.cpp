#include "actors/node/checkpointer.hpp"

#include <algorithm>

namespace troupe::actors {

checkpointer::checkpointer(caf::actor_config& cfg, context_ptr ctx, std::unique_ptr<persistence::state_store> state)
    : io::event_based_actor(cfg), ctx_(std::move(ctx)), state_(std::move(state)) {}

caf::behavior checkpointer::make_behavior() {
  stop_node_on_exception(this, ctx_, "checkpoint");
  return {
      [this](boxed<msg::checkpoint>& m) {
        if (m->changes.zxid() <= state_->zxid()) return;  // of the database that an install has replaced meanwhile
        waiting_ = std::move(m->changes);
        write_waiting();
      },
      [this](boxed<msg::ensemble_level>& m) {
        ctx_->around->mark_level(m->level);
        send(ctx_->log_writer, box(msg::ensemble_level{m->level}));  // only now may the log use its format
      },
      [this](boxed<msg::snapshot_read>& m) {
        auto& r = m->what;
        if (r.close) {
          readers_.erase(r.learner), sent_to_.erase(r.learner);
        } else {
          auto chunk = state_->read_chunk(r.index, ctx_->config.chunk_bytes);
          readers_.insert(r.learner), sent_to_[r.learner] = chunk.zxid;
          if (chunk.last) readers_.erase(r.learner);
          send(ctx_->broadcast, box(msg::snapshot_chunk{r.learner, std::move(chunk)}));
        }
        write_waiting();
      },
      [this](boxed<msg::install>& m) {
        auto& c = m->what.chunk;
        installing_ = !c.last;
        msg::installed done{c.index, false, c.zxid, nullptr};
        if (state_->install_chunk(c)) {
          waiting_.reset();  // of the database that has just been replaced
          done.last = true;
          done.database = state_->load();
        }
        send(ctx_->broadcast, box(std::move(done)));
      },
      [this](boxed<msg::tick>&) {
        const auto now = ctx_->around->monotonic_us();
        if (installing_ || ctx_->config.scrub_bytes == 0 || now - scrubbed_us_ < 1'000'000) return;
        scrubbed_us_ = now;
        ctx_->stats.scrubbed_state += state_->scrub(ctx_->config.scrub_bytes);
      },
      [this](boxed<msg::role>& m) {
        if (m->what.role == commit::role::looking) return;
        installing_ = false;  // whether it came to its end or was given up: we serve
        state_->abandon_install();
        write_waiting();
      },
  };
}

void checkpointer::write_waiting() {
  if (!waiting_ || !readers_.empty() || installing_) return;
  const auto zxid = waiting_->zxid();
  const auto before_us = ctx_->around->monotonic_us();
  state_->write(waiting_->take_rows());
  ctx_->stats.checkpoint_writes.add(static_cast<std::uint64_t>(ctx_->around->monotonic_us() - before_us));
  waiting_.reset();
  ctx_->stats.checkpoint_zxid = zxid;
  ctx_->stats.checkpoint_wall_ms = ctx_->wall_ms();
  ctx_->stats.state_size = state_->size_bytes();
  ++ctx_->stats.checkpoints;
  msg::checkpointed done{zxid};
  // A log that is trimmed past what a learner has just copied would make it copy again, for ever on a busy leader.
  for (auto& [learner, sent] : sent_to_) done.keep_after = std::min(done.keep_after, sent);
  send(ctx_->commit, box(done));
  send(ctx_->log_writer, box(done));
}

}  // namespace troupe::actors
