#pragma once
/// A log syncer: syncs the journal on a thread of its own, so that the log writer can begin the next write meanwhile. A node has one
/// for each of `persistence::sync_lanes`.
///
/// It exits at the first failed sync, and the node with it.

#include "actors/common/environment.hpp"
#include "actors/common/isolated_actor.hpp"

namespace troupe::actors {

struct log_syncer_recipients {
  supervisor_inbox supervisor;
  log_writer_inbox log_writer;
};

class log_syncer : public isolated_actor<log_syncer_inbox, log_syncer_recipients> {
 public:
  log_syncer(caf::actor_config&, const environment&);
  caf::behavior make_behavior() override;

 private:
  const environment& env_;
};

}  // namespace troupe::actors
