#pragma once
/// What the console shows of the node, the ensemble and their clients: no more than the admin commands tell anybody at this port.
/// 64-bit numbers are text, since a browser would round them.

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "actors/admin/admin_commands.hpp"

namespace troupe::http {

nlohmann::ordered_json overview_of(const admin_context&);

/// Of the client port and the actor port.
nlohmann::ordered_json clients_of(const admin_context&);

/// The ephemeral znodes of each session of the ensemble, or of the one that is named: how many, and the first ones.
nlohmann::ordered_json ephemerals_of(const admin_context&, const std::string& session);

}  // namespace troupe::http
