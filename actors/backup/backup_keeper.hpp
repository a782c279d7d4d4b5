#pragma once
/// The backup keeper: has a process do what the key `backup` says, `troupe backup serve` (tools/commands/backup_service.hpp), so that
/// a target that is slow, full or gone costs the node nothing.
///
/// Takes   msg::tick, once a second: tells the process our role and what is committed, and takes what it says;
///         msg::client_address (port mover)
/// Sends   msg::backed_up -> log writer, at each tick
/// Dies    with the node. The process ends by itself when its standard input does; if it ends before, it is started again.
///
/// Lines to the process: "ROLE ZXID". From it: "info TEXT" and "warn TEXT", for the log; "turn 0|1", "base MS", "proven MS",
/// "failures N" and "log ZXID", for the numbers of the node.

#include <sys/types.h>

#include "actors/backup/backup_lag.hpp"
#include "actors/io/event_based_actor.hpp"
#include "actors/node/context.hpp"

namespace troupe::actors {

class backup_keeper : public io::event_based_actor {
 public:
  backup_keeper(caf::actor_config&, context_ptr);
  ~backup_keeper() override;
  caf::behavior make_behavior() override;
  const char* name() const override { return "backup keeper"; }

 private:
  void start();
  void tell();
  void listen();
  void take(const std::string& line);
  void hold_log();
  void watch_lag();
  void close_pipes();

  context_ptr ctx_;
  endpoint clients_;   ///< where the process reaches this node
  pid_t process_ = 0;  ///< 0: none
  int to_ = -1, from_ = -1;
  std::string received_;
  std::int64_t start_again_ms_ = 0;
  backup_lag lag_;
};

}  // namespace troupe::actors
