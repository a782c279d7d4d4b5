#pragma once
/// The backup actor: the shell around backup::coordinator. It runs on its own thread, on every node that has the key `backup`.
///
/// Owns    the coordinator, the file DATA-DIR/archive, and the backup process while this node has the assignment
/// Takes   msg::tick; msg::progress (commit), which drives the coordinator; msg::peer_frames (links): heartbeats
/// Sends   msg::progress_wanted -> commit; msg::peer_send -> links; msg::backed_up -> log writer
/// Dies    with the node. The backup process exits when its standard input ends.
/// Invariants: at most one backup process exists, because it owns DATA-DIR/spool.

#include <optional>

#include "actors/backup/backup_process.hpp"
#include "actors/io/event_based_actor.hpp"
#include "actors/node/context.hpp"
#include "cluster/backup/coordinator.hpp"

namespace troupe::actors {

class backup_actor : public io::event_based_actor {
 public:
  backup_actor(caf::actor_config&, context_ptr);
  caf::behavior make_behavior() override;
  const char* name() const override { return "backup"; }

 private:
  void on_progress(const msg::progress&);
  void on_heartbeat(const msg::peer_frame&);
  void read_keys();
  void read_reports();
  void supervise_process();
  void on_process_failure(const std::string& why);
  void save(const backup::saved_record&);

  context_ptr ctx_;
  backup::coordinator coordinator_;
  std::optional<backup_process> process_;
  backup::assignment process_job_;  ///< for which the process was last started
  std::optional<backup::key_ids> keys_;
  std::int64_t read_keys_again_ms_ = 0;
  std::int64_t start_again_ms_ = 0;
  std::int64_t warn_again_ms_ = 0;  ///< of malformed heartbeats
};

}  // namespace troupe::actors
