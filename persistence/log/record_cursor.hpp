#pragma once
/// Moves over the log in LMDB record by record, however the records are grouped into rows.

#include <algorithm>
#include <memory>

#include "persistence/log/record_row.hpp"
#include "persistence/store/tables.hpp"

namespace troupe::persistence {

inline constexpr std::size_t table_records = 0;

/// Each move returns whether the cursor is on a record.
class record_cursor {
 public:
  /// `base`: the log begins after it.
  record_cursor(table_txn& txn, zxid_t base) : txn_(txn), base_(base), rows_(txn.cursor(table_records)) {}

  bool first() { return enter_row(rows_->first(), 0); }
  bool last() { return enter_row(rows_->last(), UINT64_MAX); }
  bool at_or_after(std::uint64_t key) { return enter_row(rows_->at_or_after(key), key); }
  bool at(zxid_t zxid) { return at_or_after(static_cast<std::uint64_t>(zxid)) && this->zxid() == zxid; }
  bool next() {
    if (key_ == row_.last()) return enter_row(rows_->next(), 0);
    ++key_;
    return true;
  }
  bool prev() {
    if (key_ == row_.first()) return enter_row(rows_->prev(), UINT64_MAX);
    --key_;
    return true;
  }

  const record_row& row() const { return row_; }
  std::uint64_t key() const { return key_; }
  zxid_t zxid() const { return static_cast<zxid_t>(key_); }
  /// The stored record, unverified. Valid as long as what table_txn::get returns.
  std::string_view value() const { return row_.record(key_); }

 private:
  bool enter_row(bool found, std::uint64_t nearest_to) {
    if (!found) return false;
    row_ = {rows_->key(), rows_->value()};
    if (!row_.knows_count()) row_.follow(key_before_row());
    key_ = std::clamp(nearest_to, row_.first(), row_.last());
    return true;
  }

  std::uint64_t key_before_row() const {
    const auto other = txn_.cursor(table_records);
    return other->at_or_after(row_.last()) && other->prev() ? other->key() : static_cast<std::uint64_t>(base_);
  }

  table_txn& txn_;
  zxid_t base_;
  std::unique_ptr<table_cursor> rows_;
  record_row row_;
  std::uint64_t key_ = 0;
};

}  // namespace troupe::persistence
