#pragma once
/// Finds the last deletion of a znode in the transaction log. Pure.
///
/// Clients delete a subtree in many transactions, children first. So a deletion begins with the first of an unbroken series of
/// deletes below the znode by the session that then deletes the znode. A pause, or any other write of that session in the
/// subtree, breaks the series.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "cluster/log_record.hpp"

namespace troupe::backup {

struct deletion {
  zxid_t first = 0, last = 0;  ///< its transactions
  std::int64_t first_ms = 0, last_ms = 0;
  session_id session = 0;
};

class deletion_search {
 public:
  static constexpr std::int64_t longest_pause_ms = 10'000;

  explicit deletion_search(std::string path) : path_(std::move(path)) {}

  /// In zxid order.
  void add(const log_record&);
  const std::optional<deletion>& found() const { return found_; }
  /// False if nothing was found, or if the series may have begun before the first record.
  bool is_conclusive() const;

 private:
  std::string path_;
  std::optional<std::int64_t> first_record_ms_;
  std::map<session_id, deletion> series_;  ///< in progress
  std::optional<deletion> found_;
};

}  // namespace troupe::backup
