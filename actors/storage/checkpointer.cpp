#include "actors/storage/checkpointer.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

namespace troupe::actors {

namespace {

/// Deletes make a checkpoint smaller: new znodes drop out of it, and scattered deletes need no page once their neighbours are deleted
/// too. So a checkpoint that waits for space takes in the following checkpoints, within a share of the memory.
bool can_take_in_more(const tree::state_delta& delta, std::size_t memory_bytes) {
  std::size_t bytes = 0;
  for (const auto& row : delta.entries) bytes += sizeof row + row.value.size();
  return !delta.partial && bytes <= memory_bytes / 8;
}

void take_in(tree::state_delta& earlier, tree::state_delta later) {
  earlier.zxid = later.zxid;
  earlier.partial = later.partial;
  std::set<std::pair<tree::table, std::uint64_t>> replaced;
  for (const auto& row : later.entries) replaced.emplace(row.where, row.key);
  std::erase_if(earlier.entries, [&](const auto& row) { return replaced.contains({row.where, row.key}); });
  std::ranges::move(later.entries, std::back_inserter(earlier.entries));
}

}  // namespace

checkpointer::checkpointer(caf::actor_config& cfg, checkpointer_settings settings, const environment& env,
                           checkpointer_files& files, checkpointer_stats& stats,
                           std::unique_ptr<persistence::state_store> state)
    : isolated_actor(cfg, nullptr, "checkpoint"),
      settings_(settings),
      env_(env),
      files_(files),
      stats_(stats),
      state_(std::move(state)) {
  state_->report_progress_to([this](std::uint64_t done, std::uint64_t of) { on_progress(done, of); });
}

caf::behavior checkpointer::make_behavior() {
  return inbox::receive(
      [this](boxed<msg::checkpoint>& m) {
        if (m->changes.zxid() <= state_->zxid()) return;  // of the database that an install has replaced meanwhile
        waiting_ = std::move(*m);
        write_waiting();
      },
      [this](boxed<msg::turn>&) { write_waiting(); },
      [this](boxed<msg::ensemble_level>& m) {
        files_.store_level(m->level);
        to_.log_writer.send(std::move(m));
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
        if (!gives_way_to(m->what)) install(m->what.chunk);
      },
      [this](boxed<msg::checkpoint_requested>&) { accept_checkpoint_request(); },
      [this](boxed<msg::tick>&) {
        to_.broadcast.send(msg::checkpointer_alive{});
        compact_if_due();
        if (lacks_space_ && env_.monotonic_us() >= next_attempt_us_) write_waiting();
        accept_checkpoint_request();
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

/// If no checkpoint can be written now, the request file stays for a later tick. The backup withdraws the request after a timeout.
void checkpointer::accept_checkpoint_request() {
  if (readers_.empty() && !lacks_space_ && files_.take_checkpoint_request()) want_checkpoint();
}

void checkpointer::want_checkpoint() {
  to_.commit.send(msg::checkpoint_wanted{true, env_.volumes().checkpoint.free_bytes});
}

/// This loses nothing: a quorum has everything up to the snapshot, which is beyond the end of this node's log. The node does lose its
/// vote until it has the snapshot, so it keeps its data if the leader may need that vote.
bool checkpointer::gives_way_to(const zab::install_chunk& next) {
  if (gives_way_ || !next.is_dispensable) return gives_way_;
  const auto volumes = env_.volumes();
  if (!settings_.disk.snapshot_needs_own_space(volumes, next.chunk.chunk.size())) return false;
  gives_way_ = true;
  state_->abandon_install();
  to_.supervisor.send(msg::fatal{
      .why =
          fmt::format("the disk has no room for the leader's snapshot beside this node's outdated checkpoint of {} MiB",
                      volumes.checkpoint_file_bytes >> 20),
      .damage = persistence::damage::superseded});
  return true;
}

void checkpointer::install(const zab::snap_chunk& chunk) {
  const auto acknowledge = [&](std::unique_ptr<tree::database> loaded) {
    to_.broadcast.send(msg::installed{chunk.index, chunk.last, chunk.zxid, std::move(loaded)});
  };
  // The next chunk travels while this one is written, unless two would take much memory. Only the last acknowledgement promises
  // durability, and a failed write stops the node.
  const bool overlaps = !chunk.last && chunk.chunk.size() <= 2 * settings_.chunk_bytes;
  if (overlaps) acknowledge(nullptr);
  if (!state_->install_chunk(chunk)) {
    if (!overlaps) acknowledge(nullptr);
    return;
  }
  waiting_.reset();  // These changes belong to the old tree.
  next_part_.reset();
  set_lacks_space(false);
  env_.release_memory();  // The new tree cannot reuse the free pages of the old one.
  acknowledge(state_->load());
}

void checkpointer::write_waiting() {
  if ((!waiting_ && !next_part_) || !readers_.empty() || installing_) return;
  const auto before_us = env_.monotonic_us();
  // Such a part was accepted when it first lacked space. The commit actor must hear that only once.
  bool is_accepted = next_part_ && can_take_in_more(*next_part_, settings_.memory_bytes);
  if (is_accepted && waiting_) {
    take_in(*next_part_, take_part());
    is_accepted = false;
  }
  if (!next_part_) next_part_ = take_part();
  if (!make_room_for(*next_part_)) {
    end_progress();
    // An attempt sorts all rows, which may take longer than a tick.
    const auto now_us = env_.monotonic_us();
    next_attempt_us_ = now_us + 4 * (now_us - before_us);
    if (is_accepted)
      want_checkpoint();  // The last deletes may be too few for a checkpoint.
    else if (can_take_in_more(*next_part_, settings_.memory_bytes))
      to_.commit.send(msg::checkpoint_accepted{});
    return;
  }
  const auto zxid = next_part_->zxid;
  const bool partial = next_part_->partial;
  state_->write(*next_part_);
  end_progress();
  next_part_.reset();
  stats_.checkpoint_writes.add(static_cast<std::uint64_t>(env_.monotonic_us() - before_us));
  if (waiting_) return own_inbox().send(msg::turn{});
  if (!is_accepted) to_.commit.send(msg::checkpoint_accepted{});
  if (!partial) announce_checkpoint(zxid);
}

tree::state_delta checkpointer::take_part() {
  if (waiting_->earlier_parts && !waiting_->earlier_parts->empty()) return waiting_->earlier_parts->pop();
  return std::exchange(waiting_, std::nullopt)->changes.take_rows();
}

/// Waiting loses nothing, because the transaction log keeps the changes. Exceeding the limit would kill a container, also after its restart.
bool checkpointer::make_room_for(const tree::state_delta& part) {
  const auto limit_bytes = settings_.memory_bytes == 0 ? SIZE_MAX : settings_.memory_bytes;
  const auto free_bytes = limit_bytes - std::min<std::size_t>(limit_bytes, env_.resident_bytes());
  const bool may_fit = settings_.disk.has_room_for_any_checkpoint(env_.volumes(), usage_.reusable_bytes);
  set_lacks_space(!may_fit || !state_->make_room_for(part, free_bytes));
  return !lacks_space_;
}

void checkpointer::set_lacks_space(bool lacks_space) {
  if (std::exchange(lacks_space_, lacks_space) == lacks_space) return;
  to_.log_writer.send(msg::checkpoint_space{lacks_space, usage_.reusable_bytes});
  if (!lacks_space) return spdlog::info("the checkpoint no longer waits for disk space");
  spdlog::error(fmt::format(
      "the checkpoint waits for disk space, and the transaction log grows meanwhile: its changes need a second file, "
      "or new pages in the first. This tree needs a volume of {} MiB",
      settings_.disk.volume_bytes_for(usage_.live_bytes()) >> 20));
}

void checkpointer::measure_file() {
  usage_.size_bytes = state_->size_bytes();
  stats_.state_size = usage_.size_bytes;
  const auto reusable_bytes =
      usage_.size_bytes < settings_.disk.least_compaction_bytes() ? 0 : state_->reusable_bytes();
  if (std::exchange(usage_.reusable_bytes, reusable_bytes) != reusable_bytes)
    to_.log_writer.send(msg::checkpoint_space{lacks_space_, reusable_bytes});
}

void checkpointer::compact_if_due() {
  if (installing_) return;
  measure_file();
  // A learner that is copying the checkpoint would have to wait for its next chunk.
  if (!compactions_.is_due(settings_.disk, usage_, env_.monotonic_ms()) || !readers_.empty()) return;
  const bool is_compacted = compactor_.run(*state_, env_.volumes().checkpoint, env_);
  end_progress();
  if (!is_compacted) return;
  compactions_ = {};
  measure_file();
}

/// No tick arrives during a write, so its progress is the sign that the disk responds.
void checkpointer::on_progress(std::uint64_t done, std::uint64_t of) {
  constexpr std::int64_t sign_of_life_every_ms = 250;
  constexpr std::int64_t long_write_ms = 5'000;
  constexpr std::int64_t line_every_ms = 10'000;
  const auto now_ms = env_.monotonic_ms();
  if (!busy_since_ms_) busy_since_ms_ = now_ms;
  const auto busy_ms = now_ms - *busy_since_ms_;
  if (now_ms < next_sign_of_life_ms_) return;
  next_sign_of_life_ms_ = now_ms + sign_of_life_every_ms;
  to_.broadcast.send(msg::checkpointer_alive{});
  if (busy_ms < long_write_ms) return;
  const auto percent = std::clamp<std::uint64_t>(of == 0 ? 0 : done * 100 / of, 1, 99);
  stats_.checkpoint_percent = percent;
  if (now_ms < next_progress_line_ms_) return;
  next_progress_line_ms_ = now_ms + line_every_ms;
  spdlog::info(fmt::format("writing the checkpoint: {} % after {} s", percent, busy_ms / 1000));
}

void checkpointer::end_progress() {
  busy_since_ms_.reset();
  stats_.checkpoint_percent = 0;
}

void checkpointer::announce_checkpoint(zxid_t zxid) {
  stats_.checkpoint_zxid = zxid;
  stats_.checkpoint_wall_ms = env_.wall_ms();
  measure_file();
  ++stats_.checkpoints;
  msg::checkpointed done{zxid};
  // A log that is trimmed past what a learner has just copied would make it copy again, for ever on a busy leader.
  for (auto& [learner, sent] : sent_to_) done.keep_after = std::min(done.keep_after, sent);
  to_.log_writer.send(done);
}

}  // namespace troupe::actors
