#pragma once
/// Runs one view (view_replica.hpp) on a thread of its own. It gets the first state from the commit actor in parts, and the later
/// transactions from the feed. It reports its progress, and answers `asked`.
///
/// If transactions are missing, it begins again with a new view. It exits with an error if the view throws outside `answer`.

#include "actors/extension/abstract_view.hpp"
#include "actors/extension/actor_progress.hpp"
#include "actors/extension/subtree_messages.hpp"

namespace troupe::actors {

struct view_settings {
  view_factory make;
  node_actor_setup setup;
  std::uint64_t life = 0;
  io::inbox<msg::subtree_wanted> commit;
  io::inbox<msg::actor_progress> keeper;
};

caf::actor spawn_view(caf::actor_system&, view_settings);

}  // namespace troupe::actors
