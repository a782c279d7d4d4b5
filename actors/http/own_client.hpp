#pragma once
/// The HTTP port as a client of its own node: it speaks ZooKeeper's protocol over a socketpair, whose other end the gateway serves like
/// any connection. So whoever asks by HTTP has the rights and the bounds of any other client, and the threads of HTTP share
/// nothing with the actors.

#include <caf/actor.hpp>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

#include "actors/io/descriptor.hpp"
#include "actors/io/socket.hpp"
#include "schema/ids.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::http {

/// The node did not answer in time, or has closed the connection.
class no_answer : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

class own_client {
 public:
  struct reply {
    zk::err error;
    std::string body;
  };

  /// Opens a session for somebody at that address. `certificate`: the subject of one that he has shown; empty: none.
  own_client(const caf::actor& gateway, const io::peer_name& who, const std::string& certificate,
             std::int32_t timeout_ms);
  /// Closes it; does not wait.
  ~own_client();
  own_client(const own_client&) = delete;
  own_client& operator=(const own_client&) = delete;

  /// `credentials`: "user:password" for the scheme digest.
  zk::err authenticate(std::string_view scheme, std::string_view credentials);
  reply request(zk::op, std::string_view body);
  void ping();  ///< throws no_answer if the session is over

 private:
  reply exchange(std::int32_t xid, zk::op, std::string_view body);

  io::descriptor socket_;
  std::int32_t xid_ = 0;
};

}  // namespace troupe::http
