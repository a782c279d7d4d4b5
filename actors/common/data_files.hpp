#pragma once
/// The small files of the data directory that the core actors write. Only one actor gets the interface that writes a file, so no write
/// needs a lock. tests/structure/isolation.py enforces that. A failed write throws, which stops the node.

#include <memory>
#include <string>
#include <vector>

#include "cluster/zab/effects.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/medium.hpp"
#include "schema/levels.hpp"

namespace troupe::actors {

/// The next start reads these files together with the transaction log, so one actor orders the writes of both.
class log_writer_files {
 public:
  virtual ~log_writer_files() = default;
  virtual void store_members(const zab::membership&) = 0;
  /// The node has entered its first epoch since its start. Removes the marker `new`. If the data directory was a copy, it counts as
  /// the original from now on.
  virtual void store_first_epoch(zab::instance_id) = 0;
  /// The durable zxid of each voter.
  virtual void store_reached(const std::vector<zab::reach>&) = 0;
  virtual void store_memories(const std::vector<health::member_memory>&) = 0;
  /// The next start uses this fingerprint to detect an edit of `members` in the configuration file.
  virtual void store_listed_fingerprint(const std::string&) = 0;
  /// The next start sets the data aside.
  virtual void request_resync() = 0;
};

/// The wiring gives this file to the broadcast actor if the node has read-only-mode, and to the log writer otherwise.
class commit_point_file {
 public:
  virtual ~commit_point_file() = default;
  virtual void store_commit_point(zxid_t) = 0;
};

class checkpointer_files {
 public:
  virtual ~checkpointer_files() = default;
  /// From now on the data may need this feature level, so releases without it must refuse the directory.
  virtual void store_level(level_t) = 0;
  /// Returns true once for each checkpoint that a backup has asked for.
  virtual bool take_checkpoint_request() = 0;
};

class commit_files {
 public:
  virtual ~commit_files() = default;
  /// An empty file that is gone when it is closed.
  virtual std::unique_ptr<persistence::file> open_scratch_file() = 0;
};

class supervisor_files {
 public:
  virtual ~supervisor_files() = default;
  /// Records that the node stops because of corrupt data, so that the next start repairs the data.
  virtual void store_damage(persistence::damage) = 0;
  /// Deletes the transaction log and the checkpoint, which no actor uses any more. Returns the warning for the operator.
  virtual std::string discard_stores() = 0;
};

/// Only the wiring holds all files. The simulator and tests replace them.
class data_files : public log_writer_files,
                   public commit_point_file,
                   public checkpointer_files,
                   public commit_files,
                   public supervisor_files {};

}  // namespace troupe::actors
