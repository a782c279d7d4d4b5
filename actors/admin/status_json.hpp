#pragma once
/// The status of the ensemble for programs: `/status`, the word `diag` and `troupe status --json`.

#include <string>

#include "cluster/status/ensemble_status.hpp"

namespace troupe::admin {

std::string status_json(const status::ensemble_status&);

/// An EnsembleStatus of schema/status.capnp, in base64.
std::string encoded_status(const status::ensemble_status&);

}  // namespace troupe::admin
