#include "actors/client/named/registry.hpp"

#include <caf/send.hpp>
#include <condition_variable>
#include <map>
#include <mutex>
#include <stdexcept>

#include "actors/client/core/longest_wait.hpp"
#include "actors/client/named/offers.hpp"
#include "actors/client/named/proxy_actor.hpp"
#include "actors/client/recipes/logic/surroundings.hpp"
#include "base/printable.hpp"

namespace troupe::named {

namespace {

/// The actors of a registry that have not ended.
class living_actors : public std::enable_shared_from_this<living_actors> {
 public:
  caf::actor add(const caf::actor& one) {
    {
      const std::lock_guard lock(mutex_);
      actors_.emplace(one.id(), one);
    }
    one->attach_functor([self = shared_from_this(), id = one.id()] {
      const std::lock_guard lock(self->mutex_);
      self->actors_.erase(id);
      self->changed_.notify_all();
    });
    return one;
  }

  /// An actor that takes longer goes on deleting its znode, until its client ends.
  void stop_all(std::chrono::milliseconds timeout) {
    std::unique_lock lock(mutex_);
    for (const auto& [id, one] : actors_) caf::anon_send_exit(one, caf::exit_reason::user_shutdown);
    changed_.wait_for(lock, timeout, [this] { return actors_.empty(); });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<caf::actor_id, caf::actor> actors_;
};

void require_known_types(const std::string& path, const std::set<std::string>& signatures) {
  for (const auto& signature : signatures)
    if (signature.find("<invalid-type") != signature.npos)
      throw std::invalid_argument("the interface for " + path + " has a type that CAF cannot send, in " + signature +
                                  ": call add_message_type on the actor_system_config");
}

}  // namespace

struct registry::implementation {
  /// The lines quote znodes, which anybody may have written.
  std::function<void(const std::string&)> log_for(const std::string& subject) const {
    return [log = options.log, subject](const std::string& line) {
      if (log) log(printable(subject + ": " + line));
    };
  }

  offer make_offer(const std::string& kind, std::string path, std::set<std::string> accepts) const {
    path = recipes::checked_path(std::move(path));
    require_known_types(path, accepts);
    if (!port)
      throw std::invalid_argument("cannot offer the " + kind + " " + path +
                                  ": set registry_options::listen_host to an address that other processes can reach");
    return {path,
            {port->address(), recipes::random_token(), std::move(accepts)},
            port->table(),
            log_for(kind + " " + path)};
  }

  caf::actor client;
  registry_options options;
  std::optional<reception> port;
  std::shared_ptr<living_actors> actors = std::make_shared<living_actors>();
};

registry::registry(caf::actor_system& system, caf::actor client, registry_options options)
    : system_(system), impl_(std::make_unique<implementation>()) {
  if (!system.has_middleman())
    throw std::invalid_argument(
        "named actors need CAF's I/O module: call load<caf::io::middleman>() on the actor_system_config");
  if (!client) throw std::invalid_argument("named actors need a client actor, but the handle is empty");
  impl_->client = std::move(client);
  impl_->options = std::move(options);
  if (!impl_->options.listen_host.empty()) impl_->port.emplace(system, impl_->options);
}

registry::~registry() {
  impl_->actors->stop_all(client::capped(impl_->options.time_to_stop) + std::chrono::seconds(2));
}

std::string registry::address() const { return impl_->port ? impl_->port->address().text() : std::string(); }

caf::actor registry::offer_singleton(std::string path, signatures accepts, singleton_factory factory) {
  auto offered = impl_->make_offer("singleton", std::move(path), std::move(accepts));
  return impl_->actors->add(
      spawn_singleton(system_, impl_->client, std::move(offered), std::move(factory), impl_->options.time_to_stop));
}

caf::actor registry::offer_service(std::string path, signatures accepts, caf::actor member) {
  if (!member) throw std::invalid_argument("cannot offer the service " + path + ": the actor handle is empty");
  auto offered = impl_->make_offer("service", std::move(path), std::move(accepts));
  return impl_->actors->add(spawn_service(system_, impl_->client, std::move(offered), std::move(member)));
}

caf::actor registry::open_proxy(std::string path, signatures needs, proxy_options options) {
  path = recipes::checked_path(std::move(path));
  require_known_types(path, needs);
  const auto shortest = std::min({options.buffer_timeout, options.reply_timeout, options.connect_timeout});
  if (options.max_messages == 0 || shortest.count() <= 0)
    throw std::invalid_argument("the proxy for " + path + " needs max_messages and timeouts above 0");
  const auto spawned =
      spawn_proxy(system_, impl_->client, path, std::move(needs), std::move(options), impl_->log_for("proxy " + path));
  impl_->actors->add(spawned.controller);
  return spawned.handle;
}

}  // namespace troupe::named
