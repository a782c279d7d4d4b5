#pragma once
/// Session passwords and ids.
///
/// Anybody can compute ZooKeeper's password from the id. From feature level 10 on, a node that demands a login or a certificate gives
/// each new session a secret password instead, which is stored with the session. The hold of `troupe migrate back` waives all secrets:
/// those sessions accept both passwords from then on, and their clients get ZooKeeper's when they reconnect.
///
/// A session that was opened with a certificate also has a bound id, which protects it while it has ZooKeeper's password:
///
///   ZooKeeper's id   node (8 bits), the start of the node in ms (40), a counter (16)
///   bound id         node (8 bits), the marker 010, a serial number (32), a hash of the bits before it and the identity (21)
///
/// So every node can check the identity without any stored state, and a server that does not know the form sees an ordinary id.
/// ZooKeeper's ids have that marker only after 8 years of a machine's uptime, or if the server was started before 2018.

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "schema/ids.hpp"

namespace troupe::session {

using password_bytes = std::array<char, 16>;
/// Nothing: the session has ZooKeeper's password.
using optional_secret = std::optional<password_bytes>;

/// 16 bytes of java.util.Random seeded with id XOR 0xB3415C00: any node can verify it, and so can ZooKeeper.
password_bytes password_of(session_id);
bool password_fits(session_id, std::string_view password);  ///< never for session 0

/// Twelve bytes that only the owner of `seed` can compute, after the first four of ZooKeeper's password.
password_bytes secret_of(session_id, std::string_view seed);
bool secret_fits(const password_bytes& secret, std::string_view password);
/// Whether it begins as both passwords of the session do. A node that does not know the session can refuse all others at once.
bool may_be_password(session_id, std::string_view password);

/// First session id of a node that starts at `now_ms` (SessionTrackerImpl.initializeNextSessionId).
session_id first_session_id(node_id, std::int64_t now_ms);

/// The first serial number of a node that starts at `now_ms`. It gains 16 a millisecond, faster than a node opens sessions.
std::uint32_t first_bound_serial(std::int64_t now_ms);
session_id bound_session_id(node_id, std::uint32_t serial, std::string_view identity);
/// True for every identity if the id is not bound.
bool admits_identity(session_id, std::string_view identity);

}  // namespace troupe::session
