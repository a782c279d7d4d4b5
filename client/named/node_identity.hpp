#pragma once
/// What `prepare` changes in an actor system, and how the rest of the library recognizes it.

#include <caf/fwd.hpp>

namespace troupe::named {

/// Whether the process with this node ID has called `prepare`.
bool is_prepared(const caf::node_id&);
bool closes_silent_connections(const caf::actor_system&);
/// Throws for settings that cannot work. The program may have parsed them after `prepare`.
void require_usable_settings(const caf::actor_system&);

caf::actor_id random_actor_id();
bool is_random_actor_id(caf::actor_id);

}  // namespace troupe::named
