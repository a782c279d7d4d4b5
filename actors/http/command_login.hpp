#pragma once
/// ZooKeeper's rule for the admin commands that disturb clients: the caller names a scheme, and needs all permissions on the root.

#include <optional>

#include "actors/config/configuration.hpp"
#include "actors/http/request.hpp"
#include "actors/http/signed_in.hpp"

namespace troupe::http {

/// Nothing if the caller is admitted. Throws no_answer.
std::optional<response> refusal_of_command(const request&, const node_config&, signed_in&);

}  // namespace troupe::http
