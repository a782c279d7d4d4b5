#include "actors/client/named/reception.hpp"

#include <netdb.h>
#include <sys/socket.h>

#include <caf/event_based_actor.hpp>
#include <caf/io/middleman.hpp>
#include <caf/send.hpp>
#include <stdexcept>
#include <system_error>

#include "base/unique_fd.hpp"

namespace troupe::named {

namespace {

caf::behavior receptionist(caf::event_based_actor* self, const std::shared_ptr<actor_table>& table) {
  self->set_default_handler(caf::drop);
  self->set_error_handler([](caf::error&) {});
  return {[table](caf::get_atom, const std::string& id) { return table->find(id); }};
}

struct probe_result {
  std::string numeric_host{};  ///< empty: it has failed
  std::string why{};
};

/// CAF looks up names and connects on one thread for the whole process, without a timeout. One lost machine would block the way to
/// its successor for minutes, so CAF gets only addresses that have just accepted a connection.
probe_result probe(const endpoint& address, std::chrono::milliseconds timeout) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found))
    return {.why = ::gai_strerror(error)};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  const timeval limit{timeout.count() / 1000, timeout.count() % 1000 * 1000};
  int error = 0;
  for (const auto* one = found; one != nullptr; one = one->ai_next) {
    const unique_fd socket(::socket(one->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
    char host[NI_MAXHOST];
    if (socket && ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
        ::connect(socket.get(), one->ai_addr, one->ai_addrlen) == 0 &&
        ::getnameinfo(one->ai_addr, one->ai_addrlen, host, sizeof host, nullptr, 0, NI_NUMERICHOST) == 0)
      return {.numeric_host = host};
    error = errno == EINPROGRESS ? ETIMEDOUT : errno;
  }
  return {.why = std::generic_category().message(error)};
}

class dialer final : public caf::event_based_actor {
 public:
  dialer(caf::actor_config& config, caf::actor owner, std::uint64_t link, announcement to,
         std::chrono::milliseconds timeout)
      : event_based_actor(config), owner_(std::move(owner)), link_(link), to_(std::move(to)), timeout_(timeout) {}
  const char* name() const override { return "troupe dialer"; }

  caf::behavior make_behavior() override {
    set_down_handler([this](caf::down_msg&) { finish({}, "the connection was closed"); });
    monitor(owner_);
    const auto probed = probe(to_.address, timeout_);
    if (probed.numeric_host.empty()) {
      finish({}, probed.why);
      return {};
    }
    request(system().middleman().actor_handle(), timeout_, caf::connect_atom::value, probed.numeric_host,
            to_.address.port)
        .then([this](const caf::node_id&, const caf::strong_actor_ptr& published,
                     const std::set<std::string>&) { look_up(caf::actor_cast<caf::actor>(published)); },
              [this](const caf::error& error) { finish({}, "no handshake of CAF: " + system().render(error)); });
    return {};
  }

 private:
  void look_up(const caf::actor& published) {
    if (!published) return finish({}, "no registry is published at this port");
    monitor(published);
    request(published, timeout_, caf::get_atom::value, to_.actor)
        .then([this](const caf::actor& found) { finish(found, "the process does not run this actor"); },
              [this](const caf::error& error) { finish({}, "no answer of a registry: " + system().render(error)); });
    published_ = published;
  }

  void finish(const caf::actor& found, const std::string& why) {
    caf::anon_send(owner_, link_, found, why);
    // A monitor would stay in its actor's list for as long as that actor lives.
    demonitor(owner_.address());
    if (published_) demonitor(published_.address());
    owner_ = nullptr;
    published_ = nullptr;
    quit();
  }

  caf::actor owner_;
  caf::actor published_;
  const std::uint64_t link_;
  const announcement to_;
  const std::chrono::milliseconds timeout_;
};

}  // namespace

void actor_table::put(const std::string& id, const caf::actor& one) {
  const std::lock_guard lock(mutex_);
  actors_[id] = one;
}

void actor_table::erase(const std::string& id) {
  const auto last_handle = find(id);  // An actor must not be destroyed under the lock.
  const std::lock_guard lock(mutex_);
  actors_.erase(id);
}

caf::actor actor_table::find(const std::string& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = actors_.find(id);
  return found == actors_.end() ? caf::actor{} : found->second;
}

reception::reception(caf::actor_system& system, const registry_options& options) : system_(system) {
  address_.host = options.advertised_host.empty() ? options.listen_host : options.advertised_host;
  if (address_.host == "0.0.0.0" || address_.host == "::" || !parse_endpoint(endpoint{address_.host, 1}.text()))
    throw std::invalid_argument("other processes cannot connect to '" + address_.host +
                                "': set registry_options::advertised_host to a name or an address of this machine");
  receptionist_ = system.spawn<caf::hidden>(receptionist, table_);
  const auto port = system.middleman().publish(receptionist_, options.listen_port, options.listen_host.c_str(), true);
  if (!port)
    throw std::runtime_error("cannot listen at " + endpoint{options.listen_host, options.listen_port}.text() + ": " +
                             system.render(port.error()) +
                             "; listen_host must be an address of this machine, and listen_port must be free");
  port_ = *port;
  address_.port = options.advertised_port != 0 ? options.advertised_port : port_;
}

reception::~reception() {
  system_.middleman().close(port_);
  caf::anon_send_exit(receptionist_, caf::exit_reason::user_shutdown);
}

void dial_actor(const caf::actor& owner, std::uint64_t link, const announcement& to,
                std::chrono::milliseconds timeout) {
  owner->home_system().spawn<dialer, caf::detached>(owner, link, to, timeout);
}

}  // namespace troupe::named
