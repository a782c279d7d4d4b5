#pragma once
/// The newest records of the log, in a file that never changes its size: one group of records = one block = one write
/// and one flush of the disk, where a commit of LMDB takes two and writes to six places.
///
/// Format. The file is written with zeros when it is created, so that later writes change neither its size nor its
/// extents. Blocks follow each other, each at a multiple of 4096 (so that no write touches a page or
/// sector that holds what was acknowledged before):
///
///   u32 crc32c of the rest, u32 bytes of records, u64 journal id, u56 sequence, u8 unsynced, records, zeros up to the next 4096
///   record: i64 zxid, u32 payload length, payload
///
/// Little-endian. The id is random and new for each file. It tells blocks of this file from what stood on the disk or
/// came with another node's file, and from bytes that a client put into a payload to look like a block: no client knows
/// it. Sequences grow by one for each block, and for each write that goes past the journal, and never start again.
/// `unsynced` is the number of blocks directly before this one that were not yet known to be durable when it was written. It is 0
/// below feature level 9.
///
/// LMDB holds a journal_mark, written in the transaction that commits the journal's records: blocks up to `covered` are
/// history, and the next block is at `start_page`. That is 0 unless the commit ran in the background. Then the file is a
/// ring: a block that does not fit before the end goes to byte 0, and no block is overwritten before a mark on disk covers it.
/// What is written to LMDB directly takes a sequence of its own, which is covered by that transaction. So what a crash leaves:
///
///   before, or in, the write of a block   the synced blocks; each unsynced one complete, torn or not at all
///   between its write and the reply       the block, although nobody was told: allowed
///   before LMDB's commit                  all blocks, which are committed to LMDB at the next open
///   after LMDB's commit                   old blocks, and those above `covered` that were written meanwhile
///   while the file is created             no mark in LMDB: it is created anew
///
/// Torn or corrupt? If an intact block anywhere in the file was written when the missing block was durable, the missing block is
/// corrupt, and the file is refused. Otherwise it counts as torn. Blocks are acknowledged in order, so nobody was told of a torn
/// block or of those after it, and they are dropped. A corrupt block among the last ones looks like a torn one: the high-water mark
/// (high_water.hpp) then shows that the log ended further on.

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>

#include "persistence/store/medium.hpp"

namespace troupe::persistence {

/// What LMDB knows of the journal.
struct journal_mark {
  std::uint64_t id = 0;          ///< 0: there is no journal, whatever file there may be
  std::uint64_t covered = 0;     ///< sequence of the last block whose records are in LMDB
  std::uint64_t size_bytes = 0;  ///< of the file
  std::uint32_t start_page =
      0;  ///< where the block after `covered` is, if it fits there, in units of journal::alignment
  bool operator==(const journal_mark&) const = default;
};

class journal {
 public:
  static constexpr std::size_t alignment = 4096, header_bytes = 24, record_header_bytes = 12;
  static constexpr int sequence_bits = 56;
  static constexpr std::uint64_t sequence_mask = (std::uint64_t{1} << sequence_bits) - 1;

  /// Writes FILE anew, durably; it counts once its mark is in LMDB. The size is rounded up to the alignment.
  static journal create(std::filesystem::path name, std::size_t size_bytes, medium& = system_medium());
  /// Refuses a file that is missing or has another size.
  journal(std::filesystem::path name, const journal_mark&, medium& = system_medium());

  /// The records that LMDB does not have, oldest first. Throws storage_error if a block rotted. Once, after opening.
  log_records recover();
  /// True if `recover` has left out blocks after a torn one. They must not pass for successors of new blocks, so LMDB needs the
  /// mark of `pass_over_dropped` before the next write.
  bool has_dropped_blocks() const { return has_dropped_blocks_; }
  /// The same for a journal to which a running node appends: blocks that arrive during the read are left out.
  log_records read_beside_writer();
  /// The same up to the block that has `last`, without a look at the rest of the file. Nothing if the blocks end before it:
  /// only `recover` can tell why.
  std::optional<log_records> read_upto(zxid_t last) const;
  /// The two steps of `recover`, for a reader that wants the records before a corrupt block too.
  log_records read_to_end();
  /// True if there are blocks after a torn one.
  bool require_intact_end() const;
  /// Where the first block that is not whole would stand: for messages.
  std::string place() const;

  /// What `create` makes of a wanted size.
  static std::size_t file_bytes(std::size_t wanted);
  /// Bytes that a block with such records takes.
  static std::size_t block_bytes(std::size_t records, std::size_t payload_bytes);
  bool fits(std::size_t block_bytes) const {
    return fits_at_position(block_bytes) || (!has_wrapped() && block_bytes <= start_);
  }
  bool is_half_full() const { return 2 * ((has_wrapped() ? size_ : 0) + position_ - start_) >= size_; }
  /// One block, which must fit. It is durable after the next sync of the file that begins.
  void write(std::span<const log_record>, std::size_t block_bytes);
  void sync();
  /// A sync through another file descriptor has made the blocks up to this sequence durable.
  void on_synced(std::uint64_t sequence);
  /// The mark to be stored in the transaction that commits all records written so far.
  journal_mark mark() const { return {id_, sequence_, size_}; }
  /// The same for a transaction that writes to the log what was in no block: the next block passes over a sequence, so that it is
  /// not taken for the successor of what stood before, should LMDB lose the transaction.
  journal_mark pass_over() {
    ++sequence_;
    return mark();
  }
  /// Passes over every sequence that a dropped block can have.
  void pass_over_dropped() { sequence_ += std::uint64_t{1} + UINT8_MAX; }
  /// That transaction is on disk: begins at the start of the file again.
  void restart() {
    position_ = 0;
    unsynced_blocks_ = 0;
    release(mark());
  }
  /// The mark for a transaction that commits all records written so far, while further blocks are written.
  journal_mark mark_in_place() const {
    return {id_, sequence_, size_, static_cast<std::uint32_t>(position_ / alignment)};
  }
  /// The transaction with this mark is on disk: the blocks that it covers may be overwritten.
  void release(const journal_mark&);

 private:
  struct block;
  struct aligned_free {
    void operator()(char* p) const { std::free(p); }
  };
  /// What a header says, unchecked; 0: it is none of this journal.
  std::uint64_t sequence_in(std::string_view header) const;
  block read_block(std::size_t at) const;
  /// The block with this sequence, which is at `at` or at the start of the file.
  std::optional<block> find_block(std::uint64_t sequence, std::size_t at) const;
  bool has_wrapped() const { return wrapped_sequence_ != 0; }
  bool fits_at_position(std::size_t bytes) const { return position_ + bytes <= (has_wrapped() ? start_ : size_); }
  /// The next block is at the start of the file.
  void wrap();
  /// `require_intact_end` for one chunk of the file.
  bool check_later_blocks(std::size_t from) const;
  void take_records(std::string_view from, log_records& to) const;

  std::filesystem::path name_;
  std::unique_ptr<file> file_;
  std::uint64_t id_, sequence_;
  std::size_t size_;
  std::size_t start_;                   ///< of the blocks that LMDB does not have
  std::size_t position_;                ///< their end
  std::uint64_t wrapped_sequence_ = 0;  ///< of the one among them that went to the start of the file; 0: none did
  std::uint64_t unsynced_blocks_ = 0;
  bool has_dropped_blocks_ = false;
  std::unique_ptr<char, aligned_free> buffer_;
  std::size_t buffer_size_ = 0;
};

}  // namespace troupe::persistence
