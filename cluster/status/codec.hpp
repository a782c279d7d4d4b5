#pragma once
/// The messages of schema/status.capnp. The decoders throw for a malformed message.

#include "cluster/status/ensemble_status.hpp"
#include "schema/bytes.hpp"

namespace troupe::status {

shared_bytes encode(const node_report&);
node_report decode_report(const shared_bytes&);

/// Of each finding only the id, the node and the time are encoded.
shared_bytes encode(const ensemble_status&);
ensemble_status decode_status(const shared_bytes&);

}  // namespace troupe::status
