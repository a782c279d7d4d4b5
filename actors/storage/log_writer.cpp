#include "actors/storage/log_writer.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "cluster/members/members_record.hpp"
#include "cluster/zab/batch_pacing.hpp"

namespace troupe::actors {

namespace {

/// For `troupe why`: everybody who writes waits for it.
constexpr std::uint64_t slow_write_us = 200'000;

using flush_when = persistence::flushes_in_background::when;
using read_result = zab::zab_peer::log_read_result;

msg::past_records committed_of(const watch::past_records_wanted& wanted, read_result found, zxid_t base) {
  if (found.position < 0) return {wanted, {}, true, base};
  while (!found.records.empty() && found.records.back().zxid > wanted.upto) found.records.pop_back();
  return {wanted, std::move(found.records), false, 0};
}

/// Only small appends overlap, and count as samples of the time of a sync. Under a heavy load the disk is busy anyway, and overlapping
/// syncs would only split the batches. A write of many bytes takes long on any disk, so it would make a fast disk look slow.
bool is_small_append(const std::vector<zab::persist_op>& ops) {
  constexpr std::size_t large_bytes = 64 << 10;
  std::int64_t records = 0;
  std::size_t bytes = 0;
  for (const auto& op : ops) {
    const auto* append = std::get_if<zab::append_records>(&op);
    if (!append) return false;
    records += std::ssize(append->records);
    for (const auto& record : append->records) bytes += record.payload.size();
  }
  return records != 0 && records < zab::batch_pacing::large_batch && bytes < large_bytes;
}

/// The part of the log that a compaction copies. The journal stays where it is, so it takes neither time nor free space.
struct log_without_journal {
  persistence::log_store& log;
  const environment& env;

  std::uint64_t size_bytes() const { return env.volumes().log_file_bytes; }
  std::uint64_t reusable_bytes() const { return log.reusable_bytes(); }
  std::optional<std::string> compact() const { return log.compact(); }
};

}  // namespace

log_writer::log_writer(caf::actor_config& cfg, log_writer_settings settings, const environment& env,
                       log_writer_files& files, commit_point_file* commit_point, log_writer_stats& stats,
                       event_log events, std::unique_ptr<persistence::log_store> log, zxid_t checkpoint)
    : isolated_actor(cfg, nullptr, "log"),
      settings_(std::move(settings)),
      env_(env),
      files_(files),
      commit_point_(commit_point),
      stats_(stats),
      events_(events),
      log_(std::move(log)),
      checkpoint_(checkpoint),
      marks_(settings_.retention, *log_) {}

caf::behavior log_writer::make_behavior() {
  if (to_.log_flusher) background_ = dynamic_cast<persistence::flushes_in_background*>(log_.get());
  return inbox::receive(
      [this](boxed<msg::persist>& m) {
        for (auto& op : m->ops) waiting_.push_back(std::move(op));
        token_ = m->token;
        if (flush_sent_) return;
        // Behind everything that waits already: whatever comes before it goes into the same transaction.
        flush_sent_ = true;
        own_inbox().send(msg::turn{});
      },
      [this](boxed<msg::turn>&) {
        flush_sent_ = false;
        flush_unless_full();
      },
      [this](boxed<msg::sync_over>& m) { on_sync_over(*m); },
      [this](boxed<msg::ensemble_level>& m) {
        if (m->level >= overlapping_syncs_level && !to_.log_syncers.empty())
          syncs_ = dynamic_cast<persistence::syncs_in_background*>(log_.get());
      },
      [this](boxed<msg::log_read>& m) {
        const auto answer = [what = m->what, to = to_.broadcast](read_result found, zxid_t) {
          to.send(msg::log_read_done{what, std::move(found)});
        };
        read({m->what.after, m->what.max_bytes, answer});
      },
      [this](boxed<msg::find_records>& m) {
        flush();
        msg::records_read found{m->what, log_->find(m->what.zxids, settings_.chunk_bytes)};
        to_.broadcast.send(std::move(found));
      },
      [this](boxed<msg::read_past_records>& m) {
        if (m->newest_records != 0)
          m->what.after = std::max(m->what.after, log_->last_but(m->newest_records, SIZE_MAX));
        const auto answer = [what = m->what, to = m->reply_to](read_result found, zxid_t base) {
          to.send(committed_of(what, std::move(found), base));
        };
        read({m->what.after, m->max_bytes, answer});
      },
      [this](boxed<msg::read_over>&) {
        reader_busy_ = false;
        begin_reads();
      },
      [this](boxed<msg::flush_over>&) {
        flusher_busy_ = false;
        background_->end_flush();
        stats_.log_base = std::min(flushed_base_, log_->state().base);
        keep_flusher_busy(flush_when::due);
      },
      [this](boxed<msg::log_scrubbed>& m) {
        scrubbing_ = false;
        scrubbed_ = m->last;
        stats_.scrubbed_log += m->bytes;
      },
      [this](boxed<msg::reached>& m) {
        held_reached_ = std::move(*m);  // our own log reaches as far as what we say of others
        release_held();
      },
      [this](boxed<msg::member_memories>& m) { files_.store_memories(m->list); },
      [this](boxed<msg::listed_fingerprint>& m) { files_.store_listed_fingerprint(m->text); },
      [this](boxed<msg::checkpoint>& m) {
        held_checkpoint_ = std::move(*m);  // one that is still held is of a tree that was replaced
        release_held();
      },
      [this](boxed<msg::commit_point>& m) { commit_point_->store_commit_point(m->zxid); },
      [this](boxed<msg::give_up_data>& m) { give_up_data(*m); },
      [this](boxed<msg::checkpointed>& m) {
        checkpoint_ = m->zxid, keep_after_ = m->keep_after;
        trim();
      },
      [this](boxed<msg::checkpoint_space>& m) {
        checkpoint_lacks_space_ = m->is_lacking;
        checkpoint_reusable_bytes_ = m->reusable_bytes;
      },
      [this](boxed<msg::backed_up>& m) {
        backed_up_ = m->last;
        next_backup_bytes_ = m->next_backup_bytes;
      },
      [this](boxed<msg::tick>&) {
        compact_if_due();
        check_space();
        if (!flush_sent_) flush_unless_full();
        begin_reads();
        const bool is_trim_due = !waits_for_room() && waiting_.empty() && log_->trim_pending();
        if (is_trim_due && !keep_flusher_busy(flush_when::pending) && in_flight_.empty()) log_->write({});
        if (!log_->trim_pending()) stats_.log_base = log_->state().base;
        scrub();
      });
}

bool log_writer::cleanup(caf::error&& reason, caf::execution_unit* host) {
  reads_.clear();  // They hold inboxes, perhaps our own.
  return isolated_actor::cleanup(std::move(reason), host);
}

/// A node that has just started tries all the same. Its journal is empty, so a trim may fit, and make room.
bool log_writer::waits_for_room() const { return takes_part_ && !allowed_.may_write_log; }

/// A failed write would end the node, whereas one that waits looks like a hanging disk, from which the node returns by itself. The
/// disk is measured again before an epoch is written, because an election may follow a full disk within milliseconds.
void log_writer::flush_unless_full() {
  const auto is_append = [](const zab::persist_op& op) { return std::holds_alternative<zab::append_records>(op); };
  if (takes_part_ && !std::ranges::all_of(waiting_, is_append)) check_space();
  if (waits_for_room() || in_flight_.size() >= overlap_.limit()) return;
  if (!begin_write()) flush();
}

bool log_writer::begin_write() {
  if (!syncs_ || !takes_part_ || overlap_.limit() == 1 || !is_small_append(waiting_)) return false;
  if (held_checkpoint_ || held_reached_) return false;  // They wait until no write is in flight.
  const auto began_us = env_.monotonic_us();
  auto sync = syncs_->begin_write(waiting_, next_lane_);
  if (!sync) return false;
  // Writes end in their order, so the lane after the newest one is free.
  const auto lane = std::exchange(next_lane_, (next_lane_ + 1) % persistence::sync_lanes);
  to_.log_syncers.at(lane).send(msg::run_sync{lane, std::move(sync)});
  on_written(began_us, lane);
  return true;
}

void log_writer::flush() {
  if (waiting_.empty()) return;
  // A node writes its epoch before it serves, so it never serves with a disk that has not been measured.
  if (!has_checked_space_) check_space();
  const auto began_us = env_.monotonic_us();
  log_->write(waiting_);
  on_written(began_us, std::nullopt);
}

void log_writer::on_written(std::int64_t began_us, std::optional<std::size_t> lane) {
  unacknowledged_write write{.token = token_,
                             .began_us = began_us,
                             .took_us = env_.monotonic_us() - began_us,
                             .lane = lane,
                             .is_synced = !lane,
                             .is_small_append = is_small_append(waiting_),
                             .has_overlapped = !in_flight_.empty()};
  std::uint64_t appended = 0;
  for (auto& op : waiting_) {
    if (auto* a = std::get_if<zab::append_records>(&op)) {
      appended += a->records.size();
      marks_.appended(a->records);
      if (!a->records.empty()) write.last = a->records.back().zxid;
    } else if (auto* t = std::get_if<zab::truncate_after>(&op)) {
      marks_.truncated(t->last);
    } else if (std::holds_alternative<zab::reset_log>(op)) {
      marks_.cleared();
    } else if (std::holds_alternative<zab::set_current_epoch>(op)) {
      if (!std::exchange(takes_part_, true)) files_.store_first_epoch(settings_.instance);
    } else if (auto* k = std::get_if<zab::keep_members>(&op)) {
      const auto said = k->list.empty() ? std::nullopt : members::read_members(k->list.back().record);
      if (said) files_.store_members(said->members);
    }
  }
  if (appended != 0) stats_.log_batches.add(appended);
  waiting_.clear();
  stats_.log_records = static_cast<std::uint64_t>(marks_.records());
  if (!in_flight_.empty()) in_flight_.back().has_overlapped = true;
  in_flight_.push_back(write);
  acknowledge_in_order();
  keep_flusher_busy(flush_when::due);
  if (static_cast<std::uint64_t>(marks_.bytes() - checked_at_) >= measure_every_bytes_) check_space();
}

void log_writer::on_sync_over(const msg::sync_over& over) {
  for (auto& write : in_flight_) {
    if (write.lane != over.lane) continue;
    write.is_synced = true;
    write.took_us += over.took_us;
  }
  acknowledge_in_order();
  if (!flush_sent_) flush_unless_full();
}

/// A write also waits for the syncs before it, because one of them may yet fail.
void log_writer::acknowledge_in_order() {
  for (; !in_flight_.empty() && in_flight_.front().is_synced; in_flight_.pop_front()) {
    const auto& write = in_flight_.front();
    if (write.lane) syncs_->end_write(*write.lane);
    if (write.is_small_append) overlap_.on_sync(write.took_us, write.has_overlapped);
    const auto us = static_cast<std::uint64_t>(write.took_us);
    stats_.log_writes.add(us);
    if (us >= slow_write_us) events_.add(fmt::format("took {} ms to write its transaction log", us / 1000));
    if (write.last != 0) stats_.written.add({write.last, write.began_us, write.began_us + write.took_us});
    to_.broadcast.send(msg::durable{write.token, write.took_us});
  }
  release_held();
}

void log_writer::give_up_data(msg::give_up_data& last) {
  flush();  // A pending write may contain an older membership, which must not overwrite the one below.
  if (last.members) files_.store_members(*last.members);
  if (last.resyncs) files_.request_resync();
  to_.supervisor.send(std::move(last.reason));
}

bool log_writer::keep_flusher_busy(flush_when wanted) {
  if (!background_ || flusher_busy_) return flusher_busy_;
  auto begun = background_->begin_flush(wanted);
  if (!begun) return false;
  flusher_busy_ = true;
  flushed_base_ = log_->state().base;
  to_.log_flusher.send(msg::run_flush{std::move(begun)});
  return true;
}

void log_writer::release_held() {
  if (!waiting_.empty() || !in_flight_.empty()) return;
  if (held_checkpoint_) to_.checkpointer.send(std::move(*held_checkpoint_));
  held_checkpoint_.reset();
  if (held_reached_) files_.store_reached(held_reached_->list);
  held_reached_.reset();
}

void log_writer::read(wanted_read wanted) {
  reads_.push_back(std::move(wanted));
  begin_reads();
}

void log_writer::begin_reads() {
  while (!reader_busy_ && !reads_.empty()) {
    if (!waiting_.empty() && waits_for_room()) return;  // The read must wait for those writes. Each tick tries again.
    flush();                                            // who asks must see what was appended before
    // The commit actor needs its limit of deletes before the records that the start has not replayed.
    if (!has_checked_space_) check_space();
    auto next = std::move(reads_.front());
    reads_.pop_front();
    const auto base = log_->state().base;
    auto reading = to_.log_reader ? log_->begin_read(next.after, next.max_bytes) : nullptr;
    reader_busy_ = reading != nullptr;
    if (reader_busy_)
      to_.log_reader.send(msg::finish_read{std::move(reading), base, std::move(next.answer)});
    else
      next.answer(log_->read(next.after, next.max_bytes), base);
  }
}

health::disk_use log_writer::measure_disks() const {
  health::disk_use use{.on = env_.volumes(),
                       .checkpoint_reusable_bytes = checkpoint_reusable_bytes_,
                       .next_backup_bytes = next_backup_bytes_,
                       .checkpoint_waits = checkpoint_lacks_space_};
  if (settings_.disk.is_roomy(use)) return use;
  use.log_reusable_bytes = log_->reusable_bytes();
  const health::file_usage file{use.on.log_file_bytes, use.log_reusable_bytes};
  use.unarchived_bytes = std::min(marks_.bytes_between(backed_up_, checkpoint_), file.live_bytes());
  return use;
}

void log_writer::check_space() {
  stats_.log_size = log_->size_bytes();
  has_checked_space_ = true;
  checked_at_ = marks_.bytes();
  const auto use = measure_disks();
  const auto before = std::exchange(allowed_, settings_.disk.decide(use));
  measure_every_bytes_ = settings_.disk.measure_every_bytes(use.on);
  stats_.disk_free = allowed_.free_bytes;
  stats_.disk_reserve = allowed_.reserve_bytes;
  to_.resources.send(msg::disk_space{allowed_.level, allowed_.free_bytes, allowed_.shortage, allowed_.log_lag_bytes});
  if ((allowed_.level == health::state::critical) != (before.level == health::state::critical)) log_space(use);
  if (allowed_.shortage.stops_serving != before.shortage.stops_serving) log_lock_room(use);
  if (allowed_.delete_bytes != before.delete_bytes) to_.commit.send(msg::delete_limit{allowed_.delete_bytes});
  if (allowed_.wants_checkpoint || before.wants_checkpoint)
    to_.commit.send(msg::checkpoint_wanted{allowed_.wants_checkpoint, use.on.checkpoint.free_bytes});
  if (!allowed_.retains_log || !allowed_.retains_unarchived_log) trim();
}

void log_writer::log_space(const health::disk_use& use) const {
  const auto place = allowed_.shortage.place;
  const auto* folder = place == health::disk_place::log          ? "/log"
                       : place == health::disk_place::checkpoint ? "/state"
                                                                 : "";
  const auto what = fmt::format("{} MiB are free for {}{}, and {} MiB can be reused in the transaction log",
                                allowed_.free_bytes >> 20, settings_.data_dir, folder, use.log_reusable_bytes >> 20);
  const bool is_low = allowed_.level == health::state::critical;
  if (is_low)
    spdlog::error(
        fmt::format("{}, below min-free-space ({} MiB): the disk is nearly full. Free some space. This node "
                    "stops serving when the disk is full",
                    what, allowed_.reserve_bytes >> 20));
  else
    spdlog::info(fmt::format("{}: the disk has space again", what));
  events_.add(
      fmt::format("reports that {}: {}", what, is_low ? "the disk is nearly full" : "the disk has space again"));
}

void log_writer::log_lock_room(const health::disk_use& use) const {
  if (!allowed_.shortage.stops_serving) return spdlog::info("the transaction log has room for locks again");
  spdlog::error(fmt::format(
      "the disk of {}/log is full: {} KiB are free and {} KiB can be reused in the transaction log, but locks and "
      "sessions need {} KiB. This node stops serving; free space on that disk, and the node resumes by itself",
      settings_.data_dir, use.on.log.free_bytes >> 10, use.log_reusable_bytes >> 10,
      settings_.disk.lock_room_bytes(use.on) >> 10));
}

void log_writer::compact_if_due() {
  const auto& budget = settings_.disk;
  if (!takes_part_ || flusher_busy_ || log_->size_bytes() < budget.least_compaction_bytes()) return;
  const auto volumes = env_.volumes();
  if (!budget.may_compact_log(volumes)) return;
  const log_without_journal file{*log_, env_};
  if (budget.should_compact_log(volumes, {volumes.log_file_bytes, file.reusable_bytes()}, allowed_.level))
    compactor_.run(file, volumes.log, env_);
}

/// Damage is found while the others still have what it hit, not when a node that lags needs it.
void log_writer::scrub() {
  const auto now = env_.monotonic_us();
  const auto rate = settings_.scrub_bytes;
  if (!takes_part_ || waits_for_room() || scrubbing_ || rate == 0 || now - scrubbed_us_ < 1'000'000) return;
  scrubbed_us_ = now;
  scrubbing_ = true;
  const auto after = std::max(scrubbed_, log_->state().base);
  const auto answer = [after, to = own_inbox()](const read_result& found, zxid_t) {
    // The record where we left off is gone, with the end of the log, or there was no more.
    if (found.position != after || found.records.empty()) return to.send(msg::log_scrubbed{0});
    msg::log_scrubbed done{found.records.back().zxid};
    for (const auto& r : found.records) done.bytes += r.payload.size();
    to.send(done);
  };
  read({after, rate, answer});
}

void log_writer::trim() {
  if (waits_for_room()) return;
  const auto bound = allowed_.retains_log_after_snapshot ? std::min(checkpoint_, keep_after_) : checkpoint_;
  const auto archived = allowed_.retains_unarchived_log ? backed_up_ : std::numeric_limits<zxid_t>::max();
  if (const auto upto = marks_.trim(bound, !allowed_.retains_log, archived)) log_->trim(upto);
}

}  // namespace troupe::actors
