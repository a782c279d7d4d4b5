#pragma once
/// Checkpoints of the database on disk: the state environment. It holds one checkpoint, which each `write` moves
/// forward by what changed since.
///
/// Interface here; LMDB behind it (lmdb_state.hpp). One thread uses it. Every entry carries a CRC32C that is verified
/// when it is read. Failures as in log_store.hpp.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/progress.hpp"
#include "cluster/log_record.hpp"
#include "cluster/tree/database.hpp"
#include "cluster/zab/messages.hpp"

namespace troupe::persistence {

class state_store {
 public:
  virtual ~state_store() = default;
  virtual zxid_t zxid() const = 0;  ///< what the checkpoint stands for; 0 = there is none
  /// Atomically: all entries and the zxid. A partial delta takes effect together with the next complete one; a finished install
  /// discards it.
  virtual void write(const tree::state_delta&) = 0;
  /// False if the delta is a part of a checkpoint that fits neither on the disk nor into this much memory. Ask again later.
  virtual bool make_room_for(const tree::state_delta&, std::size_t /*free_memory_bytes*/) { return true; }
  /// `write`, `make_room_for` and `compact` call this function often while their disk responds.
  virtual void report_progress_to(const progress&) {}
  /// The whole checkpoint as a new database.
  virtual std::unique_ptr<tree::database> load() = 0;

  /// SNAP, the giving side: piece `index` of about `max_bytes`; pieces are read in order from 0, no `write` in between.
  virtual zab::snap_chunk read_chunk(std::uint32_t index, std::size_t max_bytes) = 0;
  /// SNAP, the taking side: pieces in order from 0; the one marked last replaces the checkpoint, all in one
  /// transaction. A crash before that leaves the former checkpoint untouched. Returns true after the last.
  virtual bool install_chunk(const zab::snap_chunk&) = 0;
  /// No more pieces come: what an unfinished install holds is released. Nothing happens if there is none.
  virtual void abandon_install() = 0;
  virtual std::size_t size_bytes() const = 0;
  /// The free pages among those bytes.
  virtual std::size_t reusable_bytes() const { return 0; }
  /// As table_store::compact: returns the reason if that is not possible now.
  virtual std::optional<std::string> compact() { return std::nullopt; }
  /// A write of one row copies so much.
  virtual std::size_t page_bytes() const { return 4096; }
  /// Reads about so many bytes more of the checkpoint, from the beginning again after its end. Returns how many it
  /// read. Throws data_damage.
  virtual std::size_t scrub(std::size_t) { return 0; }
};

}  // namespace troupe::persistence
