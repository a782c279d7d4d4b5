#pragma once
/// A backup repository in memory, with the faults of an object store or a network mount. Only the files in transit are real ones.

#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "persistence/backup/repository/store.hpp"
#include "simulator/world.hpp"

namespace troupe::sim {

/// A fault of the operator's commands or permissions, which lasts until somebody corrects it.
enum class faulty_operation : std::uint8_t {
  none,
  short_listing,      ///< only the first names are listed
  lost_upload,        ///< `put` succeeds, and stores nothing
  refused_overwrite,  ///< `put` fails if the object exists
  ignored_overwrite,  ///< `put` succeeds, and keeps the existing object
  ignored_removal,
};

class memory_repository {
 public:
  explicit memory_repository(world&);
  ~memory_repository();
  memory_repository(const memory_repository&) = delete;

  /// As a worker sees it: requests may fail, and uploads may arrive late or cut off.
  /// `before_request` may let time pass, and may throw. `scratch`: from new_scratch, or empty.
  backup::store open(std::function<void()> before_request, const std::filesystem::path& scratch = {});
  std::filesystem::path new_scratch();
  /// Takes the objects and the keys.
  void copy_from(const memory_repository&);
  /// As the checks see it: the same objects, and no request fails.
  backup::store inspect();
  /// Stores that are opened from now on encrypt with a new key, and keep the old keys. False: the key file is full.
  bool add_key();

  /// One fault: an object is lost, truncated or corrupted, a foreign one appears, or the repository is unreachable or unmounted
  /// for a while. From the first one on, single requests fail too.
  void inject_fault();
  /// The repository stays unreachable or unmounted until `end_faults`.
  void begin_outage();
  bool has_outage() const { return unmounted() || world_.now_ms() < unreachable_until_ms_; }
  void end_faults();
  /// Affects the stores of `open`. A short listing has about as many names as there are objects now.
  void set_faulty_operation(faulty_operation);

  /// From now on the stores of `open` list a new object only after a writer has waited, or after `update_listing`.
  void let_listing_lag() { listing_lags_ = true; }
  void update_listing() { unlisted_.clear(); }

  bool ever_disturbed() const { return disturbed_; }
  bool is_intact() const { return !disturbed_; }
  /// Counts the objects that were stored or removed.
  std::uint64_t changes() const { return changes_; }
  /// Whether the error is about an object that was removed after so many changes.
  bool misses_removed_object(const std::string& error, std::uint64_t since) const;
  /// The same, unless the object is a log file that lives on in a merged one.
  bool misses_pruned_object(const std::string& error, std::uint64_t since) const;
  /// When the last lease expires, by its writer's clock; 0 if there is none.
  std::int64_t lease_end_ms() const;
  zxid_t highest_ever_stored() const { return highest_ever_; }
  zxid_t end_of_last_log_file(backup::series_id) const;
  /// Whether an upload went to the empty mount point since the last call.
  bool take_stray_upload() { return std::exchange(stray_upload_, false); }

 private:
  class connection;
  void begin_request(const std::string& what);
  void upload(const std::string& name, std::string bytes);
  void store_object(const std::string& name, std::string bytes);
  void require_own_name(const std::string& name) const;
  bool unmounted() const { return world_.now_ms() < unmounted_until_ms_; }

  world& world_;
  random_stream chance_;
  std::filesystem::path scratch_;
  std::map<std::string, std::string> objects_;
  std::optional<backup::secret> keys_;
  std::string key_file_;
  std::uint64_t changes_ = 0;
  std::map<std::string, std::uint64_t> removed_;  ///< at which change
  bool disturbed_ = false;
  bool faulty_ = false;
  std::int64_t unreachable_until_ms_ = 0;
  std::int64_t unmounted_until_ms_ = 0;
  faulty_operation operation_ = faulty_operation::none;
  std::size_t max_listed_ = 0;
  bool listing_lags_ = false;
  std::set<std::string> unlisted_;
  bool stray_upload_ = false;
  zxid_t highest_ever_ = 0;
  std::uint64_t downloads_ = 0;
};

}  // namespace troupe::sim
