#pragma once
/// Watches that clients add, look for and remove by requests of their own. What is there is known to the watch notifier;
/// so the last two are answered by what they put into the stream before their reply.

#include "cluster/commit/reads/reads.hpp"

namespace troupe::commit {

/// A persistent watch, or a persistent recursive one. Its znode need not exist.
zk::err add_watch(reading&, jute::reader& body);
/// NOWATCHER unless the connection has a watch of this kind at the path.
zk::err check_watches(reading&, jute::reader& body);
zk::err remove_watches(reading&, jute::reader& body);

}  // namespace troupe::commit
