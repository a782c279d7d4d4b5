#include "cluster/zab/effects.hpp"

namespace troupe::zab {

/// The lists keep their memory: a node carries out thousands of these in a second.
void effects::clear() {
  send.clear();
  persist.clear();
  persist_token = 0;
  local.clear();
  proposed.clear();
  log_reads.clear();
  snapshot_reads.clear();
  installs.clear();
  finds.clear();
  touched.clear();
  drop_links.clear();
  rest = false;
  look = false;
  heir.reset();
  members.reset();
  log.clear();
  warnings.clear();
  alarms.clear();
  accused.clear();
  fatal.reset();
  set_aside = false;
  resyncs = false;
  fatal_cause = stop_cause::other;
  role_ends.clear();
  positions.reset();
  reached.reset();
  memories.reset();
}

}  // namespace troupe::zab
