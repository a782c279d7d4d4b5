#pragma once
/// A backup repository in memory, with the faults of an object store or a network mount. Only the files in transit are real ones.

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "persistence/backup/store.hpp"
#include "simulator/world.hpp"

namespace troupe::sim {

class memory_repository {
 public:
  explicit memory_repository(world&);
  ~memory_repository();
  memory_repository(const memory_repository&) = delete;

  /// As a worker sees it: requests may fail, and uploads may arrive late or cut off.
  backup::store open();
  /// As the checks see it: the same objects, and no request fails.
  backup::store inspect();
  /// As a worker sees it. `before_request` may let time pass, and may throw.
  backup::store open_for_command(std::function<void()> before_request);
  /// Stores that are opened from now on encrypt with a new key, and keep the old keys. False: the key file is full.
  bool add_key();

  /// One fault: an object is lost, truncated or corrupted, a foreign one appears, or the repository is unreachable or unmounted
  /// for a while. From the first one on, single requests fail too.
  void inject_fault();
  void end_faults();

  bool ever_disturbed() const { return disturbed_; }
  bool is_intact() const { return !disturbed_; }
  std::uint64_t bases_removed() const { return bases_removed_; }
  /// The worker archives the log while the base backup that it follows is still in progress.
  bool ever_had_open_gap() const { return had_open_gap_; }
  zxid_t highest_ever_stored() const { return highest_ever_; }
  zxid_t end_of_last_log_file() const;
  std::uint64_t proofs_written() const { return proofs_; }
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
  std::uint64_t bases_removed_ = 0;
  bool had_open_gap_ = false;
  bool disturbed_ = false;
  bool faulty_ = false;
  std::int64_t unreachable_until_ms_ = 0;
  std::int64_t unmounted_until_ms_ = 0;
  bool stray_upload_ = false;
  zxid_t highest_ever_ = 0;
  std::uint64_t proofs_ = 0;
  std::uint64_t downloads_ = 0;
};

}  // namespace troupe::sim
