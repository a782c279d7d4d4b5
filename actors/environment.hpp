#pragma once
/// What the actors of a node take from the machine: the clocks, free disk space, and the small files of the data directory. The
/// simulator and tests replace it, so that the same actors run on virtual time.

#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "cluster/health/disk_budget.hpp"
#include "cluster/members/history_identity.hpp"
#include "cluster/zab/effects.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/memory_file.hpp"
#include "schema/levels.hpp"

namespace troupe::actors {

/// Several threads call it at once.
class environment {
 public:
  virtual ~environment() = default;
  virtual std::int64_t monotonic_us() const = 0;  ///< timeouts
  std::int64_t monotonic_ms() const { return monotonic_us() / 1000; }
  virtual std::int64_t wall_ms() const = 0;  ///< since 1970: ctime and mtime
  virtual health::volumes volumes() const = 0;
  virtual std::uint64_t random_number() const {
    std::random_device source;
    return std::uniform_int_distribution<std::uint64_t>{}(source);
  }
  /// From now on the data directory may hold what needs this level: releases that know less must not open it.
  virtual void mark_level(level_t) const {}
  /// This node ends because of its data: for its next start.
  virtual void note_damage(persistence::damage) const {}
  /// The next start sets the data aside, as the file `resync` asks for.
  virtual void request_resync() const {}
  /// Who belongs to the ensemble from now on: for the next start.
  virtual void note_members(const zab::membership&) const {}
  /// The same for a node that is about to set its data aside. The log writer may still run, and its notes are ignored from now on.
  virtual void note_final_members(const zab::membership&) const {}
  /// This node has entered its first epoch since its start: it is not new any more, nor are its files an older copy.
  virtual void note_epoch(zab::instance_id) const {}
  /// How far the voters have come: for the next start.
  virtual void note_reached(const std::vector<zab::reach>&) const {}
  /// The memory of the members: for the next start.
  virtual void note_memories(const std::vector<health::member_memory>&) const {}
  /// By this the next start detects an edit of `members`.
  virtual void note_listed_fingerprint(const std::string&) const {}
  virtual std::optional<std::string> listed_fingerprint() const { return std::nullopt; }
  /// The commit point, for the next start. In one node, always the same actor calls this.
  virtual void note_commit_point(zxid_t) const {}
  /// Returns true once for each checkpoint that a backup has asked for.
  virtual bool take_checkpoint_request() const { return false; }
  /// An empty file that is gone when it is closed.
  virtual std::unique_ptr<persistence::file> scratch_file() const {
    return std::make_unique<persistence::memory_file>();
  }
  virtual std::uint64_t resident_bytes() const { return 0; }  ///< of the process; 0: unknown
  /// Returns the allocator's free pages to the kernel.
  virtual void release_memory() const {}
  /// The identity of the restored, imported or standalone data that this node started with.
  virtual zab::history_identity inherited_history() const { return {}; }
  /// For the founding record of a recovered ensemble.
  virtual std::uint8_t wanted_voters() const { return 0; }
};

}  // namespace troupe::actors
