#pragma once
/// The log reader: finishes, on a thread of its own, the reads that the log writer has begun. So no write waits for the disk to
/// bring old records, nor for their checksums.
///
/// Takes   msg::finish_read (log writer), one at a time
/// Sends   its answer -> who asked the log writer; msg::read_over -> log writer; msg::fatal -> supervisor
/// Dies    at a rotten record, and the node with it.

#include "actors/io/event_based_actor.hpp"
#include "actors/node/context.hpp"

namespace troupe::actors {

class log_reader : public io::event_based_actor {
 public:
  log_reader(caf::actor_config&, context_ptr);
  caf::behavior make_behavior() override;
  const char* name() const override { return "log reader"; }

 private:
  context_ptr ctx_;
};

}  // namespace troupe::actors
