#pragma once
/// The log writer: owns the transaction log, on a thread of its own.
///
/// Takes   msg::persist, msg::log_read, msg::find_records, msg::reached, msg::commit_point (broadcast);
///         msg::read_past_records (commit, feed);
///         msg::checkpoint (commit), passed to the checkpointer once all that came before it is on disk;
///         msg::checkpointed (checkpointer): older records may go; msg::backed_up (backup); msg::read_over and
///         msg::log_scrubbed (log reader); msg::ensemble_level (checkpointer); msg::flush_over (log flusher); msg::tick
/// Sends   msg::durable, msg::log_read_done, msg::records_read -> broadcast; msg::past_records -> who asked for it; msg::space ->
///         commit, at each tick while the disk is low; msg::finish_read -> log reader; msg::run_flush -> log flusher;
///         msg::fatal -> supervisor
/// Dies    at the first failed write or sync, and the node with it: after a failed sync neither LMDB nor the kernel can
///         be trusted.
/// Group commit: everything that waits in the mailbox goes into one transaction; while the disk syncs, the next
/// gathers.
/// Reads are answered in their order. One that needs the disk is only begun here: the log reader finishes and answers it.
/// A disk with less than twice min-free-space: all that the checkpoint has is trimmed, without regard to nodes that lag. They
/// take a checkpoint. So a disk that only the log fills is not low.

#include <deque>
#include <limits>
#include <optional>

#include "actors/io/event_based_actor.hpp"
#include "actors/node/context.hpp"
#include "persistence/log/log_marks.hpp"
#include "persistence/store/background_flush.hpp"

namespace troupe::actors {

class log_writer : public io::event_based_actor {
 public:
  /// `checkpoint`: what there is one of already.
  log_writer(caf::actor_config&, context_ptr, std::unique_ptr<persistence::log_store>, zxid_t checkpoint = 0);
  caf::behavior make_behavior() override;
  void on_exit() override;
  const char* name() const override { return "log writer"; }

 private:
  struct wanted_read {
    zxid_t after;
    std::size_t max_bytes;
    caf::actor asker;
    msg::finish_read::answering answer;
  };

  void flush();
  /// Hands work to the flusher if it is free. False: it has none.
  bool keep_flusher_busy(persistence::flushes_in_background::when);
  void release_held();
  void read(wanted_read);
  void begin_reads();
  void trim();
  void check_space();
  void scrub();

  context_ptr ctx_;
  std::unique_ptr<persistence::log_store> log_;
  persistence::flushes_in_background* background_;  ///< `log_`; null without a flusher
  bool flusher_busy_ = false;
  zxid_t flushed_base_ = 0;  ///< the base that the current flush stores
  std::vector<zab::persist_op> waiting_;
  // These must not get ahead of `waiting_`. A sync of their own would multiply the delay of a slow disk.
  std::optional<msg::checkpoint> held_checkpoint_;
  std::optional<msg::reached> held_reached_;
  std::deque<wanted_read> reads_;  ///< not begun; each asker has one at a time
  bool reader_busy_ = false;
  bool scrubbing_ = false;
  std::uint64_t token_ = 0;
  bool flush_sent_ = false;  ///< at most one such message is in the mailbox: each would cost a sync
  bool space_low_ = false, trim_all_ = false;
  bool takes_part_ = false;  ///< in an epoch: before that, known damage may be waiting for others to mend it
  std::int64_t scrubbed_us_ = 0;
  zxid_t scrubbed_ = 0;                                     ///< up to here the log was read again
  std::int64_t checked_at_ = 0;                             ///< bytes that were appended when the space was looked at
  zxid_t checkpoint_;                                       ///< what is older is not needed
  zxid_t keep_after_ = std::numeric_limits<zxid_t>::max();  ///< but by a learner that has a former checkpoint
  zxid_t backed_up_ = std::numeric_limits<zxid_t>::max();   ///< or by the backups
  persistence::log_marks marks_;
};

}  // namespace troupe::actors
