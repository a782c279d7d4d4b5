#pragma once
/// The named actors of one process: the singletons and services that it offers, and its proxies for those of any process.
///
/// Call `prepare` on the configuration of the actor system, and register all types in the messages there (add_message_type).
/// Methods may be called from any thread. All but `stop` return at once, and throw std::invalid_argument for arguments that cannot work.

#include <caf/actor.hpp>
#include <caf/actor_cast.hpp>
#include <caf/actor_system.hpp>
#include <memory>
#include <set>
#include <type_traits>
#include <utility>

#include "client/named/options.hpp"

namespace troupe::named {

/// Loads caf::io::middleman, gives the actor system a random node ID, and turns on heartbeats. Returns its argument.
///
/// CAF's own node ID is equal in containers that share a MAC address and a process ID, and such processes cannot reach the same peer.
/// With the heartbeats, CAF closes each of its connections that is silent, by default for 4 s.
///
/// If the configuration has the client's troupe.tls-certificate (client/configuration.hpp), named actors use that TLS too.
caf::actor_system_config& prepare(caf::actor_system_config&);
/// The same with TLS: the registries of this actor system talk only to programs that have a certificate of the CA, which the ensemble has
/// not revoked. A caller's certificate also needs READ in the ACL of the path. Host names are not checked.
/// Throws std::invalid_argument for a missing option, and std::runtime_error for a file that cannot be used.
caf::actor_system_config& prepare(caf::actor_system_config&, const tls_options&);

class registry {
 public:
  /// `client` is a client actor, which should outlive the registry. Throws std::invalid_argument if the actor system lacks `prepare`,
  /// or the port would be open to the network without TLS or `plain_text`. Throws std::runtime_error if the port cannot be opened.
  registry(caf::actor_system&, caf::actor client, registry_options = {});
  /// Calls `stop`.
  ~registry();
  registry(const registry&) = delete;
  registry& operator=(const registry&) = delete;

  /// Offers to run the singleton of `path`. Each time that this process is elected, `factory(const leadership&)` spawns the actor and
  /// returns its handle, typed or not. The actor gets an exit message when its session has expired, when its znode is deleted, or
  /// after a quarter of the session timeout without a connection. When the actor ends, the next process takes over, and this one
  /// queues up again.
  ///
  /// Returns an actor that withdraws the offer when it gets `recipes::stop` or an exit message. It need not be kept.
  template <class Factory>
  caf::actor singleton(std::string path, Factory factory) {
    using handle = std::decay_t<std::invoke_result_t<Factory&, const leadership&>>;
    return offer_singleton(std::move(path), system_.message_types<handle>(),
                           [factory = std::move(factory)](const leadership& term) mutable {
                             return caf::actor_cast<caf::actor>(factory(term));
                           });
  }

  /// Registers an actor under `path` until it ends, also across new sessions.
  ///
  /// Returns an actor that withdraws the member when it gets `recipes::stop`, and replies once the member has answered the
  /// requests of all proxies. After an exit message it also stops the member.
  template <class Handle>
  caf::actor service(std::string path, const Handle& member, service_options options = {}) {
    return offer_service(std::move(path), system_.message_types<Handle>(), caf::actor_cast<caf::actor>(member),
                         std::move(options));
  }

  /// Returns a handle that forwards each message at most once to the singleton or a member of the service at `path`, in order for
  /// each sender and target, and in order for each key. Each request gets a reply or an error: see `may_have_been_delivered`.
  /// The proxy ends with an exit message, with its last handle, or with the registry or its client.
  template <class Handle = caf::actor>
  Handle proxy(std::string path, proxy_options options = {}) {
    return caf::actor_cast<Handle>(open_proxy(std::move(path), system_.message_types<Handle>(), std::move(options)));
  }

  /// Returns a proxy that sends each message to all members of the service at `path`, at most once and in order. Use `send`: the
  /// members' answers go to the sender as ordinary messages, and a request fails with BADARGUMENTS.
  template <class Handle = caf::actor>
  Handle broadcast(std::string path, proxy_options options = {}) {
    return caf::actor_cast<Handle>(
        open_broadcast(std::move(path), system_.message_types<Handle>(), std::move(options)));
  }

  /// Sends `members_changed` to the local actor `who`. A member at `path` has joined once it is reachable. It has left when it stops,
  /// loses its registration or becomes unreachable.
  ///
  /// Returns an actor that ends with `who`, or when it gets `recipes::stop` or an exit message. It need not be kept.
  caf::actor follow(std::string path, caf::actor who);

  /// Performs a planned stop. All proxies stop sending to the singletons and the registered members of this registry. These actors
  /// answer their requests, get the replies to their own, get an exit message, and lose their znodes, so that other processes
  /// take over at once. Then the proxies of this registry deliver what they hold, the client finishes its writes, and the other
  /// processes confirm that they have received everything.
  ///
  /// Blocks for at most twice `time_to_stop` plus four seconds, and beyond that while a singleton is blocked in a handler. Further calls
  /// return the same report, and new offers and proxies are refused.
  stop_report stop();

  /// The HOST:PORT that other processes connect to. It is empty without `listen_host`.
  std::string address() const;

 private:
  using signatures = std::set<std::string>;
  caf::actor offer_singleton(std::string path, signatures, std::function<caf::actor(const leadership&)>);
  caf::actor offer_service(std::string path, signatures, caf::actor member, service_options);
  caf::actor open_proxy(std::string path, signatures, proxy_options);
  caf::actor open_broadcast(std::string path, signatures, proxy_options);

  struct implementation;
  caf::actor_system& system_;
  std::unique_ptr<implementation> impl_;
};

}  // namespace troupe::named
