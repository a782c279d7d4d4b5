#pragma once
/// Finds the last deletion of a znode in the transaction log, and where it began. Pure.
///
/// Clients delete a subtree in many transactions, children first. So a deletion is the *series* of deletes in the subtree by the session
/// that then deletes the znode. A pause ends a series, and so does a znode that the session creates in the subtree. The server removes an
/// empty container at a time of its own, which continues the series of the session that has emptied the container.
///
/// The log does not record intent, so two patterns leave the beginning unclear:
/// - Other sessions have created znodes during the series. It may have begun as the ordinary work on a queue.
/// - An earlier series looks like a deletion that has stopped halfway.
///
/// Ephemeral znodes play no part in any of this.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/log_record.hpp"
#include "schema/records.capnp.h"

namespace troupe::backup {

/// Who has made a change. Local sessions have no id in the log, so those of one node count as one session. The server has neither field.
struct log_author {
  session_id session = 0;
  node_id local_node = 0;

  bool is_server() const { return session == 0 && local_node == 0; }
  std::string text() const;
  auto operator<=>(const log_author&) const = default;
};

log_author author_of(wire::Transaction::Reader, wire::Change::Reader);

struct dated_zxid {
  zxid_t zxid = 0;
  std::int64_t time_ms = 0;

  auto operator<=>(const dated_zxid&) const = default;
};

struct delete_series {
  log_author author{};
  dated_zxid first{};
  dated_zxid
      after_create{};  ///< its first delete after the last create of another session; `first` if there was no create
  dated_zxid after_break{};  ///< its first delete after the last short break
  dated_zxid last{};
  std::size_t znodes = 0;
  std::string first_path{};
  bool ended_by_create = false;  ///< its author has gone on working in the subtree

  bool is_mixed_with_creates() const { return after_create != first; }
  bool may_be_stopped_deletion() const { return znodes > 1 && !ended_by_create && !is_mixed_with_creates(); }
};

struct deletion {
  log_author author{};  ///< for an emptied container, the session that has emptied it
  dated_zxid first{};
  dated_zxid last{};                     ///< deletes the znode itself
  std::vector<dated_zxid> choices{};     ///< where it may have begun, in order; empty if `first` is clear
  std::vector<delete_series> earlier{};  ///< those of the last hour that began before `first`, in order
};

class deletion_search {
 public:
  static constexpr std::int64_t longest_pause_ms = 10'000;
  /// A recursive delete takes no longer for one request.
  static constexpr std::int64_t short_break_ms = 500;
  /// A stopped deletion that is older than this does not count as an attempt at the last one.
  static constexpr std::int64_t longest_retry_ms = 3'600'000;
  static constexpr std::size_t max_earlier_choices = 5;

  /// `since`: the operator says that the deletion began with this transaction; 0: the search decides.
  explicit deletion_search(std::string path, zxid_t since = 0) : path_(std::move(path)), since_(since) {}

  /// In zxid order.
  void add(const log_record&);
  /// With `since`, its `first` is another transaction if that one has deleted nothing in the subtree.
  const std::optional<deletion>& found() const { return found_; }
  /// The largest and the last series after found(), which have left the znode itself.
  std::vector<delete_series> found_below() const;
  /// False if nothing was found, or if records before the first one could change the result.
  bool is_conclusive() const;

 private:
  void add_create(std::string_view path, wire::Create::Reader, log_author, zxid_t);
  void add_delete(const std::string& path, log_author, dated_zxid, bool ends_session);
  const delete_series& extend_series(const std::string& path, log_author, dated_zxid);
  void forget_old_series(std::int64_t now_ms);
  void finish(const delete_series& own, dated_zxid last);
  void forget_series();

  std::string path_;
  zxid_t since_;
  std::optional<dated_zxid> since_seen_;  ///< no transaction is missing after it
  std::optional<dated_zxid> first_record_;
  zxid_t last_record_ = 0;
  zxid_t last_create_ = 0;
  bool has_seen_creation_ = false;  ///< of the znode, so nothing earlier matters
  bool is_found_complete_ = false;  ///< has_seen_creation_, when found_ was set
  std::map<log_author, std::vector<delete_series>> series_;
  std::int64_t pruned_ms_ = 0;
  std::set<std::string, std::less<>> ephemerals_;
  /// For each parent in the subtree, the series that has last deleted a child. It may be forgotten when the server removes the parent.
  std::map<std::string, delete_series> emptied_by_;
  delete_series largest_below_;
  delete_series last_below_;
  std::optional<deletion> found_;
};

}  // namespace troupe::backup
