#pragma once
/// A proxy is a handle, whose messages go straight to a forwarder, and a controller, which is on no message's way.
///
/// The controller:
/// Owns    the subscription to the path, and the monitors of the targets
/// Takes   ticks, the results of dialers, the ends of targets
/// Exits   with the handle, with its client, or by an exit message; the handle then ends too

#include <caf/actor.hpp>
#include <set>

#include "actors/client/named/options.hpp"

namespace troupe::named {

struct proxy_actors {
  caf::actor handle;
  caf::actor controller;
};

proxy_actors spawn_proxy(caf::actor_system&, const caf::actor& client, const std::string& path,
                         std::set<std::string> needs, proxy_options, std::function<void(const std::string&)> log);

}  // namespace troupe::named
