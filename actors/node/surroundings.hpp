#pragma once
/// What the actors of a node take from the world around it, apart from messages: the time, the room on its disk, and who may open its data. The
/// simulator and tests put their own in its place, so that the same actors run on virtual time.

#include <chrono>
#include <cstdint>
#include <random>

#include "base/resident_memory.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/history_file.hpp"
#include "persistence/directory/instance_file.hpp"
#include "persistence/directory/known_members.hpp"
#include "persistence/directory/older_copies.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/repair/healing.hpp"
#include "schema/levels.hpp"

namespace troupe::actors {

/// Asked from several threads at once.
class surroundings {
 public:
  virtual ~surroundings() = default;
  virtual std::int64_t monotonic_us() const = 0;  ///< timeouts
  virtual std::int64_t wall_ms() const = 0;       ///< since 1970: ctime and mtime
  virtual std::uint64_t free_bytes() const = 0;   ///< on the disk of the data directory
  virtual std::uint64_t random_number() const {
    std::random_device source;
    return std::uniform_int_distribution<std::uint64_t>{}(source);
  }
  /// From now on the data directory may hold what needs this level: releases that know less must not open it.
  virtual void mark_level(level_t) const {}
  /// This node ends because of its data: for its next start.
  virtual void note_damage(persistence::damage) const {}
  /// Who belongs to the ensemble from now on: for the next start.
  virtual void note_members(const zab::membership&) const {}
  /// This node has entered its first epoch since its start: it is not new any more, nor are its files an older copy.
  virtual void note_epoch(zab::instance_id) const {}
  /// The ensemble has replaced this node's data directory: for the next start.
  virtual void note_retired(const std::string& /*reason*/) const {}
  /// How far the voters have come: for the next start.
  virtual void note_reached(const std::vector<zab::reach>&) const {}
  /// The commit point, for the next start. In one node, always the same actor calls this.
  virtual void note_commit_point(zxid_t) const {}
  virtual std::uint64_t resident_bytes() const { return 0; }  ///< of the process; 0: unknown
  /// The identity of the restored, imported or standalone data that this node started with.
  virtual zab::history_identity inherited_history() const { return {}; }
};

class real_surroundings final : public surroundings {
 public:
  explicit real_surroundings(std::filesystem::path data_dir, persistence::medium& on = persistence::system_medium())
      : data_dir_(std::move(data_dir)), medium_(on), commit_point_(data_dir_, on) {}
  std::int64_t monotonic_us() const override {
    using namespace std::chrono;
    return duration_cast<microseconds>(steady_clock::now().time_since_epoch()).count();
  }
  std::int64_t wall_ms() const override {
    using namespace std::chrono;
    return duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count();
  }
  std::uint64_t free_bytes() const override { return persistence::free_bytes(data_dir_); }
  std::uint64_t resident_bytes() const override { return resident_memory_bytes(); }
  void mark_level(level_t level) const override { persistence::mark_level(data_dir_, level, medium_); }
  void note_damage(persistence::damage what) const override { persistence::note_damage(data_dir_, what, medium_); }
  void note_members(const zab::membership& now) const override {
    persistence::write_known_members(data_dir_, now, medium_);
  }
  void note_epoch(zab::instance_id instance) const override {
    persistence::forget_new(data_dir_, medium_);
    if (!persistence::is_copy(data_dir_, medium_)) return;
    persistence::write_instance(data_dir_, instance, medium_);
    persistence::mark_original(data_dir_, medium_);
  }
  void note_retired(const std::string& reason) const override { persistence::mark_retired(data_dir_, reason, medium_); }
  void note_reached(const std::vector<zab::reach>& all) const override {
    persistence::write_reached(data_dir_, all, medium_);
  }
  void note_commit_point(zxid_t zxid) const override { commit_point_.write(zxid); }
  zab::history_identity inherited_history() const override {
    return persistence::read_history_file(data_dir_, medium_);
  }

 private:
  std::filesystem::path data_dir_;
  persistence::medium& medium_;
  mutable persistence::commit_point_writer commit_point_;
};

}  // namespace troupe::actors
