#pragma once
/// The environment of a real node.

#include <chrono>
#include <cstdint>
#include <mutex>

#include "actors/environment.hpp"
#include "base/resident_memory.hpp"
#include "persistence/backup/operations/node_orders.hpp"
#include "persistence/directory/checkpoint_request.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/repair/healing.hpp"
#include "persistence/store/disk_space.hpp"
#include "schema/levels.hpp"

namespace troupe::actors {

class system_environment final : public environment {
 public:
  /// `listed`: the members in the configuration file, with `moved` set as at the start.
  system_environment(std::filesystem::path data_dir, zab::membership listed,
                     persistence::medium& on = persistence::system_medium())
      : data_dir_(std::move(data_dir)), listed_(std::move(listed)), medium_(on), commit_point_(data_dir_, on) {}
  std::int64_t monotonic_us() const override {
    using namespace std::chrono;
    return duration_cast<microseconds>(steady_clock::now().time_since_epoch()).count();
  }
  std::int64_t wall_ms() const override {
    using namespace std::chrono;
    return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
  }
  health::volumes volumes() const override { return persistence::measure_volumes(data_dir_); }
  std::unique_ptr<persistence::file> scratch_file() const override {
    const auto name = data_dir_ / "scratch";
    auto opened = medium_.open(name, persistence::medium::mode::truncate);
    std::filesystem::remove(name);
    return opened;
  }
  bool take_checkpoint_request() const override { return persistence::remove_checkpoint_request(data_dir_); }
  std::uint64_t resident_bytes() const override { return resident_memory_bytes(); }
  void release_memory() const override { release_free_memory(); }
  void mark_level(level_t level) const override { persistence::mark_level(data_dir_, level, medium_); }
  void note_damage(persistence::damage what) const override { persistence::note_damage(data_dir_, what, medium_); }
  void request_resync() const override { medium_.replace(data_dir_ / persistence::resync_file, ""); }
  void note_members(const zab::membership& now) const override {
    const std::scoped_lock lock(members_mutex_);
    if (!has_final_members_) persistence::write_known_members(data_dir_, now, listed_, medium_);
  }
  void note_final_members(const zab::membership& now) const override {
    const std::scoped_lock lock(members_mutex_);
    has_final_members_ = true;
    persistence::write_known_members(data_dir_, now, listed_, medium_);
  }
  void note_epoch(zab::instance_id instance) const override {
    medium_.move(data_dir_ / persistence::new_node_file, {});
    if (!*files().is_copy) return;
    persistence::write_instance(data_dir_, instance, medium_);
    persistence::mark_original(data_dir_, medium_);
  }
  void note_reached(const std::vector<zab::reach>& all) const override {
    persistence::write_reached(data_dir_, all, medium_);
  }
  void note_memories(const std::vector<health::member_memory>& all) const override {
    persistence::write_member_memories(data_dir_, all, medium_);
  }
  void note_listed_fingerprint(const std::string& text) const override {
    medium_.replace(data_dir_ / persistence::listed_file, text);
  }
  std::optional<std::string> listed_fingerprint() const override { return *files().listed; }
  void note_commit_point(zxid_t zxid) const override { commit_point_.write(zxid); }
  zab::history_identity inherited_history() const override { return *files().history; }
  std::uint8_t wanted_voters() const override { return backup::read_last_order(data_dir_, medium_).wanted_voters; }

 private:
  persistence::directory_state files() const { return persistence::read_directory(data_dir_, medium_); }

  std::filesystem::path data_dir_;
  zab::membership listed_;
  persistence::medium& medium_;
  mutable persistence::commit_point_writer commit_point_;
  mutable std::mutex members_mutex_;  ///< The log writer and the broadcast actor run on different threads.
  mutable bool has_final_members_ = false;
};

}  // namespace troupe::actors
