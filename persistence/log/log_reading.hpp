#pragma once
/// One read of the log in LMDB, within one transaction, and how a record is verified.

#include "persistence/log/lmdb_log.hpp"
#include "persistence/log/record_cursor.hpp"

namespace troupe::persistence {

/// After so much was written or read, the map's resident pages are given back.
inline constexpr std::size_t drop_resident_every = std::size_t{8} << 20;

/// Adds to `touched`, and gives the resident pages back if that is due.
void note_touched(table_store&, std::atomic<std::size_t>& touched, std::size_t bytes);

/// Throws data_damage if the stored record has a flaw.
std::string_view verified_payload(const table_store&, zxid_t, std::string_view value);
/// Throws data_damage if records between `last` and this one are missing.
void require_no_hole(const table_store&, zxid_t last, zxid_t next, std::string_view payload);
[[noreturn]] void rotten(const table_store&, zxid_t, const std::string& what);

class lmdb_log::reading final : public log_reading {
 public:
  /// `after` is not below the log's base.
  reading(lmdb_log&, zxid_t after, std::size_t max_bytes, bool ends_here);
  zab::zab_peer::log_read_result finish() override;

 private:
  /// The largest zxid before where the cursor stands; without one, the last.
  zxid_t before(const record_cursor*) const;

  std::shared_ptr<table_store> env_;
  std::shared_ptr<std::atomic<std::size_t>> touched_;
  std::unique_ptr<table_txn> txn_;
  zxid_t base_, last_, after_;
  std::size_t max_bytes_;
  bool ends_here_;
};

}  // namespace troupe::persistence
