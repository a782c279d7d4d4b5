#pragma once
/// The log writer: owns the transaction log and the small files that belong to it, on a thread of its own.
///
/// It exits at the first failed write or sync, and the node with it: after a failed sync neither LMDB nor the kernel can
///         be trusted.
/// Group commit: everything that waits in the mailbox goes into one transaction; while the disk syncs, the next
/// gathers. On a slow disk, the log syncers sync a few small writes at once (persistence/log/sync_overlap.hpp). Writes are always
/// acknowledged in their order.
/// Reads are answered in their order. One that needs the disk is only begun here: the log reader finishes and answers it.
/// It measures the volumes for the whole node, and carries out or passes on what health::disk_budget decides.

#include <deque>
#include <limits>
#include <optional>

#include "actors/admin/core_stats.hpp"
#include "actors/admin/recent_events.hpp"
#include "actors/common/data_files.hpp"
#include "actors/common/environment.hpp"
#include "actors/common/isolated_actor.hpp"
#include "actors/storage/compactor.hpp"
#include "persistence/log/log_marks.hpp"
#include "persistence/log/sync_overlap.hpp"
#include "persistence/store/background_flush.hpp"
#include "persistence/store/background_sync.hpp"

namespace troupe::actors {

struct log_writer_settings {
  std::string data_dir;  ///< for the server log
  zab::instance_id instance;
  persistence::log_retention retention;
  health::disk_budget disk;
  std::size_t chunk_bytes;
  std::size_t scrub_bytes;    ///< per second
  std::int64_t slow_sync_us;  ///< persistence::sync_overlap
};

struct log_writer_recipients {
  supervisor_inbox supervisor;
  commit_inbox commit;
  broadcast_inbox broadcast;
  checkpointer_inbox checkpointer;
  resources_inbox resources;
  log_reader_inbox log_reader;                  ///< null: the log writer reads by itself
  log_flusher_inbox log_flusher;                ///< null: the log writer commits to LMDB by itself
  std::vector<log_syncer_inbox> log_syncers{};  ///< one for each lane; empty: the log writer syncs by itself
};

class log_writer : public isolated_actor<log_writer_inbox, log_writer_recipients> {
 public:
  /// `checkpoint`: what there is one of already.
  log_writer(caf::actor_config&, log_writer_settings, const environment&, log_writer_files&, commit_point_file*,
             log_writer_stats&, event_log, std::unique_ptr<persistence::log_store>, zxid_t checkpoint = 0);
  caf::behavior make_behavior() override;
  bool cleanup(caf::error&&, caf::execution_unit*) override;

 private:
  struct wanted_read {
    zxid_t after;
    std::size_t max_bytes;
    msg::finish_read::answering answer;
  };

  struct unacknowledged_write {
    std::uint64_t token = 0;
    zxid_t last = 0;  ///< 0: it appends no record
    std::int64_t began_us = 0;
    std::int64_t took_us = 0;
    std::optional<std::size_t> lane{};  ///< nothing: the log writer has synced it by itself
    bool is_synced = false;
    bool is_small_append = false;  ///< only the times of such writes are comparable
    bool has_overlapped = false;
  };

  bool waits_for_room() const;
  void flush_unless_full();
  /// Writes what waits, and leaves the sync to a log syncer. False: it has not, and `flush` must.
  bool begin_write();
  /// Writes and syncs what waits.
  void flush();
  /// What waited has been written.
  void on_written(std::int64_t began_us, std::optional<std::size_t> lane);
  void on_sync_over(const msg::sync_over&);
  void acknowledge_in_order();
  /// Hands work to the flusher if it is free. False: it has none.
  bool keep_flusher_busy(persistence::flushes_in_background::when);
  void give_up_data(msg::give_up_data&);
  void release_held();
  void read(wanted_read);
  void begin_reads();
  void trim();
  health::disk_use measure_disks() const;
  void check_space();
  void log_space(const health::disk_use&) const;
  void log_lock_room(const health::disk_use&) const;
  void compact_if_due();
  void scrub();

  const log_writer_settings settings_;
  const environment& env_;
  log_writer_files& files_;
  commit_point_file* commit_point_;  ///< null: the broadcast actor writes that file
  log_writer_stats& stats_;
  event_log events_;
  std::unique_ptr<persistence::log_store> log_;
  persistence::flushes_in_background* background_ = nullptr;  ///< `log_`; null without a flusher
  bool flusher_busy_ = false;
  zxid_t flushed_base_ = 0;                            ///< the base that the current flush stores
  persistence::syncs_in_background* syncs_ = nullptr;  ///< `log_`; null without syncers, and below their feature level
  persistence::sync_overlap overlap_{settings_.slow_sync_us};
  std::size_t next_lane_ = 0;
  std::deque<unacknowledged_write> in_flight_;
  std::vector<zab::persist_op> waiting_;
  // These must not get ahead of `in_flight_` and `waiting_`. A sync of their own would multiply the delay of a slow disk.
  std::optional<msg::checkpoint> held_checkpoint_;
  std::optional<msg::reached> held_reached_;
  std::deque<wanted_read> reads_;  ///< not begun; each asker has one at a time
  bool reader_busy_ = false;
  bool scrubbing_ = false;
  std::uint64_t token_ = 0;
  bool flush_sent_ = false;  ///< at most one such message is in the mailbox: each would cost a sync
  health::disk_allowance allowed_;
  std::uint64_t measure_every_bytes_ = 0;
  std::uint64_t next_backup_bytes_ = 0;
  bool checkpoint_lacks_space_ = false;
  std::uint64_t checkpoint_reusable_bytes_ = 0;
  compactor compactor_{"transaction log", settings_.disk};
  bool takes_part_ = false;  ///< in an epoch: before that, known damage may be waiting for others to mend it
  std::int64_t scrubbed_us_ = 0;
  zxid_t scrubbed_ = 0;  ///< up to here the log was read again
  bool has_checked_space_ = false;
  std::int64_t checked_at_ = 0;                             ///< bytes that were appended when the space was looked at
  zxid_t checkpoint_;                                       ///< what is older is not needed
  zxid_t keep_after_ = std::numeric_limits<zxid_t>::max();  ///< but by a learner that has a former checkpoint
  /// The backups need the log after this zxid. Until the backup actor has reported, they may need all of it.
  zxid_t backed_up_ = settings_.retention.is_archived ? 0 : std::numeric_limits<zxid_t>::max();
  persistence::log_marks marks_;
};

}  // namespace troupe::actors
