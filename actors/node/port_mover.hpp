#pragma once
/// The port mover: opens the new peer port or client port when a reconfiguration changes this node's addresses. It has a thread of its
/// own, because it resolves names and syncs a file. The rules are in actors/config/listen_addresses.hpp.
///
/// Owns    the file `client-address` of the data directory.
/// Takes   msg::members, msg::role (broadcast); msg::tick (the I/O thread): it retries an address that could not be opened
/// Sends   io::listener -> peer links or gateway, which close their old one; msg::client_address -> peer links
/// Dies    after the other actors, when the wiring ends it.
/// Invariants: an old port is closed only after the new one is open; established connections stay.

#include <optional>

#include "actors/config/listen_addresses.hpp"
#include "actors/io/event_based_actor.hpp"
#include "actors/io/socket.hpp"
#include "actors/node/context.hpp"

namespace troupe::actors {

class port_mover : public io::event_based_actor {
 public:
  /// `file`: the configuration as it was read. The context's configuration has the addresses that the node opened at its start.
  port_mover(caf::actor_config&, context_ptr, node_config file, std::optional<client_address_state> stored);
  caf::behavior make_behavior() override;
  const char* name() const override { return "port mover"; }

 private:
  /// Limits how often a failure that persists is logged.
  struct failure {
    std::string text;
    std::int64_t log_again_ms = 0;
  };
  using opener = io::listener (*)(const node_config&);

  void follow_membership();
  void move_peer_port();
  void move_client_port();
  void warn_of_listed_client_port();
  void store_client_address();
  /// Opens a port of `next`, which becomes the present configuration. False, and the node stays at `from`, if that fails.
  bool move_listener(const char* what, const endpoint& from, const endpoint& to, opener, node_config next,
                     const caf::actor& owner, failure&);
  void report(failure&, const std::string& text);

  context_ptr ctx_;
  const node_config file_;
  node_config present_;  ///< with the addresses at which the node listens now
  zab::membership members_;
  bool serves_ = false;
  client_address_state clients_;
  std::optional<client_address_state> stored_;
  endpoint warned_of_;  ///< the listed client address that warn_of_listed_client_port last named
  failure of_peer_port_, of_client_port_, of_file_;
};

}  // namespace troupe::actors
