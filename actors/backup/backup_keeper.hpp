#pragma once
/// The backup keeper: supervises the process that carries out the key `backup` (backup_service.hpp), so that a slow, full
/// or unreachable repository costs the node nothing.
///
/// Takes   msg::tick: reads the reports of the process; msg::progress (commit), which it passes on to the process;
///         msg::client_address (port mover)
/// Sends   msg::progress_wanted -> commit and msg::backed_up -> log writer, at each tick
/// Dies    with the node. The process exits when its standard input ends; if it exits earlier, the keeper restarts it.
///
/// Lines to the process: "ROLE ZXID". Lines from the process: "info TEXT" and "warn TEXT" for the server log; "turn 0|1"
/// and "log ZXID" for log retention; "base MS", "proven MS" and "failures N" for the metrics.

#include <sys/types.h>

#include "actors/backup/backup_lag.hpp"
#include "actors/io/descriptor.hpp"
#include "actors/io/event_based_actor.hpp"
#include "actors/node/context.hpp"

namespace troupe::actors {

class backup_keeper : public io::event_based_actor {
 public:
  backup_keeper(caf::actor_config&, context_ptr);
  caf::behavior make_behavior() override;
  const char* name() const override { return "backup keeper"; }

 private:
  void start_process();
  void report_progress(const msg::progress&);
  void read_reports();
  void on_report(const std::string& line);
  void reap_process();
  void hold_log();
  void watch_lag();

  context_ptr ctx_;
  endpoint clients_;   ///< where the process reaches this node
  pid_t process_ = 0;  ///< 0: none
  io::descriptor to_process_, from_process_;
  std::string received_;
  std::int64_t start_again_ms_ = 0;
  bool has_turn_ = false;  ///< this node takes the ensemble's backups
  zxid_t committed_ = 0;
  zxid_t archived_ = 0;  ///< the repository has the log up to here; 0: not known yet
  backup_lag lag_;
};

}  // namespace troupe::actors
