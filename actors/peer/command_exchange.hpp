#pragma once
/// One order of a command and a node's answer, at the peer port (schema/orders.capnp). The command needs the credentials of a node.

#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include "actors/peer/peer_rules.hpp"
#include "cluster/status/ensemble_status.hpp"

namespace troupe::peer {

inline constexpr std::size_t max_command_frame = std::size_t{128} << 10;

/// Takes an encoded order, and returns the node's encoded state. Throws std::runtime_error if the order is malformed.
using command_handler = std::function<std::string(std::string_view order, const std::string& from, const options&,
                                                  const status::ensemble_view&)>;

struct command_denied : std::runtime_error {
  using runtime_error::runtime_error;
};

/// Either end. Malformed frames throw std::runtime_error.
class command_exchange {
 public:
  command_exchange(std::vector<std::string> secrets, bool is_command);

  shared_bytes challenge() const;
  void take_challenge(const shared_bytes& frame);
  shared_bytes seal(std::string_view body) const;
  /// Throws command_denied unless both ends have a secret in common, or this end has none.
  std::string open(const shared_bytes& frame) const;

 private:
  std::string proof(const std::string& secret, bool by_command, std::string_view body) const;

  std::vector<std::string> secrets_;
  bool is_command_;
  std::string own_challenge_;
  std::string other_challenge_;
};

command_exchange exchange_of_node(const options&);
/// Throws command_denied for a certificate that would not admit a peer.
void require_member_certificate(const options&, const handshake&);
shared_bytes denial_frame(const command_denied&);

}  // namespace troupe::peer
