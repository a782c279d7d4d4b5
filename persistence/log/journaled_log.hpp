#pragma once
/// The log of a node: LMDB, with a journal in front of it that makes most writes durable in half the time.
///
/// LMDB is the home of the log and of the epochs. The journal holds only records that LMDB does not have yet; they are
/// in memory too, and go to LMDB in one transaction. A write that
///
///   - only appends records, and fits: one block of the journal;
///   - does anything else, or does not fit into the journal or into the memory for what waits: one transaction
///     of LMDB with everything that waits in front of it. No write does both.
///
/// Another thread can commit what waits (begin_flush) while further blocks are written. A
/// write of the second kind first ends that flush.
///
/// Other threads can also sync blocks (begin_write). Their records are in memory at once, so reads and flushes include them.
///
/// A read takes what waits from memory: those who follow the log closely cost no transaction.
///
/// So epochs, truncations and installs are never in the journal, and cannot overtake records. What waits also goes to
/// LMDB in an idle moment (write({}), which trim_pending() asks for), before a trim that reaches into it
/// and when the object goes. Recovery: journal.hpp.

#include <array>

#include "persistence/log/journal.hpp"
#include "persistence/log/lmdb_log.hpp"
#include "persistence/store/background_sync.hpp"

namespace troupe::persistence {

struct journaled_log_settings {
  std::filesystem::path directory;  ///< exists; the journal is DIRECTORY/journal
  std::size_t map_size_bytes = std::size_t{1} << 36;
  /// Of the journal. Another size than before makes it anew, at open. Each start reads all of it; writes that come alone take
  /// 4096 bytes each. A flush is due when it is half full.
  std::size_t journal_bytes = std::size_t{8} << 20;
  /// Payload and headers at which what waits goes to LMDB. During a flush, up to four times as much may wait.
  std::size_t flush_bytes = std::size_t{1} << 20;
  bool mendable = false;  ///< as in lmdb_log_settings
};

class journaled_log : public log_store, public flushes_in_background, public syncs_in_background {
 public:
  explicit journaled_log(journaled_log_settings, medium& = system_medium());
  ~journaled_log() override;

  zab::log_state state() const override;
  zxid_t unfinished_install() const override;
  void write(std::span<const zab::persist_op>) override;
  zab::zab_peer::log_read_result read(zxid_t after, std::size_t max_bytes) override;
  std::unique_ptr<log_reading> begin_read(zxid_t after, std::size_t max_bytes) override;
  zab::zab_peer::found_records find(std::span<const zxid_t>, std::size_t max_bytes) override;
  std::vector<zxid_t> damaged(zxid_t after) override { return lmdb_.damaged(after); }  ///< at the start
  void trim(zxid_t upto) override;
  zxid_t last_but(std::size_t records, std::size_t bytes) const override;
  bool trim_pending() const override;
  std::size_t size_bytes() const override;
  std::size_t reusable_bytes() const override;
  std::optional<std::string> compact() override;

  std::shared_ptr<log_flush> begin_flush(when) override;
  void end_flush() override;

  sync_job begin_write(std::span<const zab::persist_op>, std::size_t lane) override;
  void end_write(std::size_t lane) override;

 private:
  struct sync_lane {
    /// Linux reports a failed write-back once to each open file. If two syncs shared one, either might miss the failure.
    std::shared_ptr<file> descriptor;
    std::uint64_t sequence = 0;  ///< of the block that waits for this lane's sync; 0: there is none
    zxid_t last = 0;             ///< of that block
  };

  void recover();
  /// Adds to what was read records that LMDB does not have yet.
  void read_waiting(zxid_t after, std::size_t max_bytes, zab::zab_peer::log_read_result&) const;
  bool has_room(std::size_t bytes, std::size_t block_bytes) const;
  /// Without a sync. False: the operations need LMDB, and nothing was written.
  bool to_journal(std::span<const zab::persist_op>);
  void to_lmdb(std::span<const zab::persist_op>);

  journaled_log_settings settings_;
  medium& medium_;
  std::filesystem::path file_;
  lmdb_log lmdb_;
  std::unique_ptr<journal> journal_;
  std::array<sync_lane, sync_lanes> lanes_;
  log_records waiting_;  ///< in the journal, not in LMDB
  std::size_t waiting_bytes_ = 0;
  std::size_t flushing_records_ = 0;  ///< the first of `waiting_`, which the current flush commits
  std::size_t flushing_bytes_ = 0;
  fail_stop guarded_;
};

}  // namespace troupe::persistence
