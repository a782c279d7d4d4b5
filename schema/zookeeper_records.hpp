#pragma once
/// Records of ZooKeeper's client protocol that several clients, or clients and the server, share. Readers leave it to
/// the caller to check `jute::reader::ok()`.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "schema/zookeeper.hpp"

namespace troupe::zk {

inline stat read_stat(jute::reader& in) {
  stat result;
  result.czxid = in.i64();
  result.mzxid = in.i64();
  result.ctime = in.i64();
  result.mtime = in.i64();
  result.version = in.i32();
  result.cversion = in.i32();
  result.aversion = in.i32();
  result.ephemeral_owner = in.i64();
  result.data_length = in.i32();
  result.num_children = in.i32();
  result.pzxid = in.i64();
  return result;
}

// ---- the handshake. Clients up to ZooKeeper 3.3, and some others, omit the trailing readOnly byte.

struct connect_request {
  zxid_t last_zxid_seen = 0;
  std::int32_t timeout_ms = 0;
  session_id session = 0;     ///< 0: a new session
  std::string_view password;  ///< points into the frame
  bool has_read_only = true;
  bool read_only = false;  ///< the client accepts a server that has no quorum
};

inline void write(jute::writer& out, const connect_request& request) {
  out.i32(0);  // protocol version
  out.i64(request.last_zxid_seen);
  out.i32(request.timeout_ms);
  out.i64(request.session);
  out.buffer(request.password);
  if (request.has_read_only) out.boolean(request.read_only);
}

inline connect_request read_connect_request(jute::reader& in) {
  connect_request request;
  in.i32();  // protocol version, which ZooKeeper ignores too
  request.last_zxid_seen = in.i64();
  request.timeout_ms = in.i32();
  request.session = in.i64();
  request.password = in.buffer();
  request.has_read_only = in.ok() && !in.at_end();
  request.read_only = request.has_read_only && in.boolean();
  return request;
}

struct connect_response {
  std::int32_t timeout_ms = 0;  ///< 0: the session has expired
  session_id session = 0;
  std::string_view password;  ///< points into the frame
  bool has_read_only = true;
  bool read_only = false;  ///< the server has no quorum
};

inline void write(jute::writer& out, const connect_response& response) {
  out.i32(0);  // protocol version
  out.i32(response.timeout_ms);
  out.i64(response.session);
  out.buffer(response.password);
  if (response.has_read_only) out.boolean(response.read_only);
}

inline connect_response read_connect_response(jute::reader& in) {
  connect_response response;
  in.i32();  // protocol version
  response.timeout_ms = in.i32();
  response.session = in.i64();
  response.password = in.buffer();
  response.has_read_only = in.ok() && !in.at_end();
  response.read_only = response.has_read_only && in.boolean();
  return response;
}

// ---- permissions as letters

/// In the order in which zkCli prints them.
inline constexpr std::array<std::pair<char, std::int32_t>, 5> permission_letters{
    {{'c', perm::create}, {'d', perm::del}, {'r', perm::read}, {'w', perm::write}, {'a', perm::admin}}};

/// "cdrwa" for all permissions.
inline std::string permissions_text(std::int32_t permissions) {
  std::string text;
  for (const auto& [letter, bit] : permission_letters)
    if ((permissions & bit) != 0) text += letter;
  return text;
}

inline std::optional<std::int32_t> parse_permission(char wanted) {
  for (const auto& [letter, bit] : permission_letters)
    if (letter == wanted) return bit;
  return std::nullopt;
}

}  // namespace troupe::zk
