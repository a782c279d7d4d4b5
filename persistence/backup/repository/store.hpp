#pragma once
/// Backups in a target: base backups (NAME.backup and, written last, NAME.json) and the log between them (manifest.hpp).

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/progress.hpp"
#include "persistence/backup/ownership/lineage.hpp"
#include "persistence/backup/repository/container.hpp"
#include "persistence/backup/repository/errors.hpp"
#include "persistence/backup/repository/heads.hpp"
#include "persistence/backup/repository/manifest.hpp"
#include "persistence/backup/repository/node_log.hpp"
#include "persistence/backup/repository/sealing.hpp"
#include "persistence/backup/repository/target.hpp"

namespace troupe::backup {

using persistence::no_progress;
using persistence::progress;

struct retention;

/// It sorts after the files of every series, so a listing that is cut short loses it first.
inline constexpr auto last_file_name = "troupe-repository.txt";
inline constexpr auto last_file_text = "This is a backup repository of Troupe.\n";

/// Slows down the work beside a node that serves.
class throttle {
 public:
  virtual ~throttle() = default;
  /// Called after each slice of work, which is shorter than a write takes. May sleep or throw, and must not use the store.
  virtual void pause() = 0;
};

/// A listing, as seen from one series (series.hpp): at first the newest head (heads.hpp). `bases` and `log` include what the series
/// has inherited from its parents.
struct contents {
  std::vector<manifest> bases;          ///< oldest first
  std::vector<log_piece> log;           ///< in no order
  std::vector<std::string> unfinished;  ///< files of backups that never came to be listed
  std::vector<std::string> claims;      ///< of uploads that are in progress or have failed (base_names.hpp)
  std::vector<std::string> problems;    ///< what could not be read, one line each
  /// The problems of those manifests that may be intact, by file name.
  std::map<std::string, std::string> unreadable;
  std::set<std::string> corrupted;  ///< the names of files that are marked so (corrupted_files.hpp)
  std::set<std::string> pinned;     ///< the names of the base backups that retention leaves alone
  bool is_repository = false;       ///< see repository_id.hpp
  bool has_id = false;
  bool has_test_record = false;
  series_id series = 0;
  std::vector<manifest> other_bases;
  std::vector<log_piece> other_log;
  timeline_states timelines;

  contents of_series(series_id) const;
  /// The listing that shows how far this base backup leads.
  contents seen_from(const std::string& base_name) const;
  /// Listings that together show all base backups and their log, with this one last. They may share a parent.
  std::vector<contents> each_series() const;
  /// Of all series, oldest first.
  std::vector<manifest> every_base() const;
  /// The last transaction that can be restored from a base backup.
  zxid_t end_of(const manifest&) const;
  /// The last transaction in any base backup or log file, even after a gap.
  zxid_t last_listed() const;
  /// The last transaction of a successor that has no base backup yet, or any more; 0 if there is no such successor.
  zxid_t last_of_unfinished_successor() const;
  /// Throws unreadable_file if the newest base backup may be missing from `bases`.
  void require_newest() const;
};

/// A file of the store, here to be read.
class saved_file {
 public:
  saved_file(fetched, std::string place, std::optional<secret>, throttle*);
  /// Throws corrupted_file unless the file is that of the manifest.
  void check_sum(const manifest&, const progress&) const;
  void read(const std::function<void(container_reader&)>&, const progress&) const;

 private:
  fetched file_;
  std::string place_;
  std::optional<secret> secret_;
  throttle* throttle_;
};

class store {
  class making;

 public:
  store(std::unique_ptr<target>, std::optional<secret>);

  /// Null: full speed.
  void set_throttle(throttle* to) { throttle_ = to; }
  bool gentle() const { return throttle_ != nullptr; }
  /// For those who work with what they have read.
  void step_done() const;

  /// Throws unreadable_file if the newest manifest cannot be read. The default is the newest head.
  contents list(std::optional<series_id> = {});
  /// Lists the series of this file, and waits as `file_names_with` does.
  contents list_with(const std::string& name);
  /// For callers that deal with contents::unreadable themselves.
  contents list_readable();
  /// A listing does this by itself only if it has several timelines.
  void read_leases(timeline_states&) const;
  void retire(series_id, const retirement&);
  /// The next listing reads every manifest again.
  void forget_manifests() { known_.clear(); }

  struct prepared_base {
    manifest described;
    std::shared_ptr<making> file;
    bool is_listed = false;  ///< the repository has the same backup already
    std::string claim{};
  };
  /// The three steps of a base backup, which counts only after the last. Transactions after `committed` are left out.
  prepared_base prepare_base(const node_files&, zxid_t committed, std::int64_t now_ms, const progress&, series_id = 0);
  /// `replace`: an existing backup of the same transaction does not stand in for this one. May change the backup's name.
  void upload_base(prepared_base&, const contents&, bool replace);
  void publish_base(const prepared_base&);
  /// A writer may lack the right to remove files. Pruning then tries again, and reports its failure.
  void withdraw_claim(const std::string& claim);
  /// All three steps, without a check of who owns the repository.
  manifest take(const node_files&, zxid_t committed, std::int64_t now_ms, const progress& = no_progress);

  /// Records that follow on `after`, whose epoch id is `previous` (0: not known).
  log_piece add_log(zxid_t after, const log_records&, const lineage&, epoch_id previous = 0, series_id = 0);
  /// One file in the place of several, which follow on each other.
  log_piece merge(const std::vector<log_piece>&);
  saved_file open(const manifest&) const;
  saved_file open(const log_piece&) const;
  /// See target::read_ahead. Beside a serving node this does nothing, because the files would take the node's disk space.
  void read_ahead(const std::vector<log_piece>&) const;
  void remove(const log_piece& piece) { remove_file(piece.name()); }
  void mark_corrupted(const std::string& name, bool corrupted);

  std::vector<std::string> file_names() const;
  /// The same, but throws unreadable_file if the listing is noticeably cut short.
  std::vector<std::string> complete_file_names() const;
  /// The same, for a caller that has just uploaded the file `name`. Some stores list a file only seconds after its upload, so this waits
  /// while the listing omits a file that can be downloaded. Throws unreadable_file if the listing does not catch up.
  std::vector<std::string> file_names_with(const std::string& name) const;
  /// By a listing, which may lag.
  bool has(const std::string& name) const;
  /// False also during an outage.
  bool can_download(const std::string& name) const;
  void remove_file(const std::string& name);
  void put_text(const std::string& name, const std::string& text);
  std::string get_text(const std::string& name) const;
  /// Empty in place of the error frozen_file. For files that a writer replaces if they are corrupted.
  std::string get_text_unless_frozen(const std::string& name) const;
  /// Also empty if the file was removed since a listing.
  std::string get_text_unless_gone(const std::string& name) const;
  std::optional<test_record> last_test_record() const;
  /// For a caller whose listing has the file.
  std::optional<test_record> read_test_record() const;
  void store_test_record(const test_record&);
  void share_with_node(const std::filesystem::path& data) { target_->share_with_node(data); }
  protection_verdict test_protection() { return target_->test_protection(); }

  /// Removes what the rule does not retain (retention.hpp), and what failed writers have left. Returns the removed base backups.
  std::vector<manifest> prune(const retention&, std::int64_t now_ms, std::optional<series_id> = {});
  void set_pinned(const std::string& base_name, bool pinned);
  /// Of the key that new files are encrypted with; empty: none.
  std::string key_id() const { return secret_ ? secret_->id() : ""; }
  bool can_read(const manifest&) const;
  /// A store with a key then also reads the files from before encryption was enabled. It still encrypts what it writes.
  void allow_unencrypted() {
    if (secret_) secret_->allow_unencrypted();
  }
  /// Drops the newest base backup that cannot be read and all before it, so that they do not block the use of the later ones.
  /// Returns a warning; empty if nothing was dropped.
  std::string omit_backups_without_key(contents&) const;

 private:
  void await_in_listing(const std::string& name, std::vector<std::string>& names) const;
  contents read_listing(const std::vector<std::string>& listed);
  contents read_manifests(const std::vector<std::string>& names);
  timeline_states read_timelines(const std::vector<std::string>& names) const;
  saved_file fetch(const std::string& name) const;

  std::unique_ptr<target> target_;
  std::optional<secret> secret_;
  throttle* throttle_ = nullptr;
  std::map<std::string, manifest> known_;  ///< they never change
};

/// Throws persistence::storage_error with what is wrong.
secret read_secret(const std::filesystem::path& key_file);

}  // namespace troupe::backup
