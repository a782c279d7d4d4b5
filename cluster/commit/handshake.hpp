#pragma once
/// The first exchange of a connection: ConnectRequest and ConnectResponse of ZooKeeper's client protocol.

#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/session/password.hpp"
#include "schema/zookeeper_records.hpp"

namespace troupe::commit {

struct connect_request : zk::connect_request {
  bool may_be_local = true;  ///< of its session. Actor clients choose, by one more byte
};

/// Nothing if it is ill-formed.
std::optional<connect_request> decode_connect(std::string_view frame, bool of_actor_client);

/// A whole ConnectResponse without the frame's length. The readOnly byte goes only to those who sent theirs
/// (ZOOKEEPER-4814). Session 0 = refused: timeout 0 and a password of zeros.
void write_connect_response(jute::writer&, session_id, const session::password_bytes&, std::int32_t timeout_ms,
                            bool with_read_only, bool read_only = false);

}  // namespace troupe::commit
