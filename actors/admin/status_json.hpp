#pragma once
/// The status of the ensemble for programs: `/status`, the word `diag` and `troupe status --json`.

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "cluster/status/ensemble_status.hpp"

namespace troupe {
struct node_stats;
}

namespace troupe::admin {

std::string status_json(const status::ensemble_status&);
/// The value of its key `findings`.
nlohmann::ordered_json findings_json(const status::ensemble_status&);

/// An EnsembleStatus of schema/status.capnp, in base64. The node's own zxid and sessions are those of this moment.
std::string encoded_status(status::ensemble_status, const node_stats&);

}  // namespace troupe::admin
