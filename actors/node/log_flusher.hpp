#pragma once
/// The log flusher: commits the journal's records to LMDB on a thread of its own, so that acknowledgements do not wait for that.
///
/// Takes   msg::run_flush (log writer), one at a time
/// Sends   msg::flush_over -> log writer; msg::fatal -> supervisor
/// Dies    at the first failed write or sync, and the node with it.

#include "actors/io/event_based_actor.hpp"
#include "actors/node/context.hpp"

namespace troupe::actors {

class log_flusher : public io::event_based_actor {
 public:
  log_flusher(caf::actor_config&, context_ptr);
  caf::behavior make_behavior() override;
  const char* name() const override { return "log flusher"; }

 private:
  context_ptr ctx_;
};

}  // namespace troupe::actors
