#pragma once
/// The actor that reaches other processes for all proxies of a registry. reception.hpp lists the messages between processes.
///
/// Owns    one connection attempt for each address, the attachments of the proxies, and the monitors of their targets
/// Takes   dials and drops of proxies; the replies and stop requests of offers
/// Sends   pings after plain messages, to learn whether they have arrived, and to all processes at a stop
/// Exits   with its connector_owner

#include <caf/actor.hpp>
#include <caf/mailbox_element.hpp>
#include <chrono>
#include <memory>

#include "client/named/gatekeeper.hpp"
#include "client/named/logic/peer_confirmations.hpp"
#include "client/named/logic/router_effects.hpp"

namespace troupe::named {

/// The connector calls these methods on its own thread. `on_broken` is the last call that names a link.
class link_owner {
 public:
  virtual void on_connected(link_number, const caf::actor& target) = 0;
  virtual void on_broken(link_number, const std::string& why) = 0;
  virtual void on_stopping(link_number) = 0;
  /// These plain messages may not have arrived.
  virtual void on_unconfirmed(std::size_t messages, const std::string& address) = 0;

 protected:
  ~link_owner() = default;
};

/// A handle that any thread may use.
class connector {
 public:
  explicit connector(caf::strong_actor_ptr receiver) : receiver_(std::move(receiver)) {}

  /// These are messages for `receiver`, so that a proxy can send them in order with its other messages.
  static caf::mailbox_element_ptr dial(std::shared_ptr<link_owner>, link_number, announcement,
                                       std::chrono::milliseconds timeout);
  static caf::mailbox_element_ptr drop(std::shared_ptr<link_owner>, link_number);
  static caf::mailbox_element_ptr confirm_batch(std::shared_ptr<link_owner>, router_effects::batch);
  const caf::strong_actor_ptr& receiver() const { return receiver_; }

  /// The connector of another process has sent a lookup.
  void on_caller(caf::strong_actor_ptr) const;

  /// The steps of peer_confirmations. `then` is called on the connector's thread.
  void on_stop_begun() const;
  void confirm(std::chrono::steady_clock::time_point deadline, peer_confirmations::handler then) const;

 private:
  caf::strong_actor_ptr receiver_;
};

class connector_owner {
 public:
  connector_owner(caf::actor_system&, const gatekeeper&);
  ~connector_owner();
  connector_owner(const connector_owner&) = delete;
  connector_owner& operator=(const connector_owner&) = delete;

  const connector& handle() const { return handle_; }

 private:
  const connector handle_;
};

}  // namespace troupe::named
