#include "actors/core/checkpointer.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>

namespace troupe::actors {

checkpointer::checkpointer(caf::actor_config& cfg, checkpointer_settings settings, const environment& env,
                           checkpointer_stats& stats, std::unique_ptr<persistence::state_store> state)
    : isolated_actor(cfg, nullptr, "checkpoint"),
      settings_(settings),
      env_(env),
      stats_(stats),
      state_(std::move(state)) {}

caf::behavior checkpointer::make_behavior() {
  return inbox::receive(
      [this](boxed<msg::checkpoint>& m) {
        if (m->changes.zxid() <= state_->zxid()) return;  // of the database that an install has replaced meanwhile
        waiting_ = std::move(m->changes);
        write_waiting();
      },
      [this](boxed<msg::ensemble_level>& m) {
        env_.mark_level(m->level);
        to_.log_writer.send(msg::ensemble_level{m->level});  // only now may the log use its format
      },
      [this](boxed<msg::snapshot_read>& m) {
        auto& r = m->what;
        if (r.close) {
          readers_.erase(r.learner), sent_to_.erase(r.learner);
        } else {
          auto chunk = state_->read_chunk(r.index, settings_.chunk_bytes);
          readers_.insert(r.learner), sent_to_[r.learner] = chunk.zxid;
          if (chunk.last) readers_.erase(r.learner);
          to_.broadcast.send(msg::snapshot_chunk{r.learner, std::move(chunk)});
        }
        write_waiting();
      },
      [this](boxed<msg::install>& m) {
        installing_ = !m->what.chunk.last;
        auto done = install(m->what.chunk);
        to_.broadcast.send(std::move(done));
      },
      [this](boxed<msg::tick>&) {
        to_.broadcast.send(msg::checkpointer_alive{});
        const auto now = env_.monotonic_us();
        if (installing_ || settings_.scrub_bytes == 0 || now - scrubbed_us_ < 1'000'000) return;
        scrubbed_us_ = now;
        stats_.scrubbed_state += state_->scrub(settings_.scrub_bytes);
      },
      [this](boxed<msg::role>& m) {
        if (m->what.role == commit::role::looking) return;
        installing_ = false;  // whether it came to its end or was given up: we serve
        state_->abandon_install();
        write_waiting();
      });
}

msg::installed checkpointer::install(const zab::snap_chunk& chunk) {
  msg::installed done{chunk.index, chunk.last, chunk.zxid, nullptr};
  if (!state_->install_chunk(chunk)) return done;
  waiting_.reset();       // These changes belong to the old tree.
  env_.release_memory();  // The new tree cannot reuse the free pages of the old one.
  done.database = state_->load();
  return done;
}

void checkpointer::write_waiting() {
  if (!waiting_ || !readers_.empty() || installing_) return;
  const auto zxid = waiting_->zxid();
  const bool partial = waiting_->partial();
  const auto before_us = env_.monotonic_us();
  const bool was_in_memory = state_->has_parts_in_memory();
  state_->write(waiting_->take_rows());
  if (state_->has_parts_in_memory() && !was_in_memory)
    spdlog::warn(
        "a large checkpoint may exceed `memory`, because the disk has no room to write it in parts; keep twice the "
        "checkpoint's {} MiB plus 64 MiB free",
        state_->size_bytes() >> 20);
  stats_.checkpoint_writes.add(static_cast<std::uint64_t>(env_.monotonic_us() - before_us));
  waiting_.reset();
  to_.commit.send(msg::checkpoint_accepted{});
  if (partial) return;
  stats_.checkpoint_zxid = zxid;
  stats_.checkpoint_wall_ms = env_.wall_ms();
  stats_.state_size = state_->size_bytes();
  ++stats_.checkpoints;
  msg::checkpointed done{zxid};
  // A log that is trimmed past what a learner has just copied would make it copy again, for ever on a busy leader.
  for (auto& [learner, sent] : sent_to_) done.keep_after = std::min(done.keep_after, sent);
  to_.log_writer.send(done);
}

}  // namespace troupe::actors
