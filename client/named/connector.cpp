#include "client/named/connector.hpp"

#include <fcntl.h>

#include <caf/event_based_actor.hpp>
#include <caf/io/basp_broker.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/scribe.hpp>
#include <caf/send.hpp>

#include "client/named/inline_actor.hpp"
#include "client/named/socket_layer.hpp"
#include "client/named/tcp_dialer.hpp"

namespace troupe::named {

class connector_actor;

/// The only message of the connector. Each further type would cost seconds of compile time.
struct connector_task {
  std::function<void(connector_actor&)> run;
};

}  // namespace troupe::named

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::named::connector_task)

namespace troupe::named {

namespace {

caf::mailbox_element_ptr task_message(std::function<void(connector_actor&)> run) {
  return caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, connector_task{std::move(run)});
}

void post(const caf::actor_addr& receiver, std::function<void(connector_actor&)> run) {
  if (const auto alive = caf::actor_cast<caf::strong_actor_ptr>(receiver))
    alive->enqueue(task_message(std::move(run)), nullptr);
}

/// CAF 0.17 does not set `last_seen` for a dialed connection, so its next timeout check would close the connection during the handshake.
void restart_connection_timeout(const caf::actor& broker, caf::io::connection_handle connection) {
  broker.home_system().middleman().backend().post([broker, connection] {
    auto& state = *static_cast<caf::io::basp_broker*>(caf::actor_cast<caf::abstract_actor*>(broker));
    if (const auto found = state.ctx.find(connection); found != state.ctx.end())
      found->second.last_seen = state.clock().now();
  });
}

}  // namespace

class connector_actor final : public caf::event_based_actor {
 public:
  connector_actor(caf::actor_config& config, std::unique_ptr<tcp_dialer> dialer, gatekeeper gate)
      : event_based_actor(config), dialer_(std::move(dialer)), gate_(std::move(gate)) {}
  const char* name() const override { return "troupe connector"; }

  caf::behavior make_behavior() override {
    broker_ = system().middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
    return_address_ = inline_actor::spawn(
        system(), [self = address()](inline_actor&, caf::mailbox_element_ptr element, caf::execution_unit*) {
          post(self, [from = element->sender, id = element->mid, content = element->move_content_to_message()](
                         connector_actor& owner) { owner.on_remote_message(from, id, content); });
        });
    set_down_handler([this](caf::down_msg& down) { on_down(down.source, down.reason); });
    set_error_handler([](caf::error&) {});
    return {[this](const connector_task& task) { task.run(*this); }};
  }

  void on_exit() override {
    dialer_.reset();
    for (const auto& [target, tickets] : std::exchange(tickets_by_target_, {})) demonitor(target);
    for (const auto& [address, process] : std::exchange(peers_, {})) demonitor(process.receptionist.address());
    attachments_.clear();
    batches_.clear();
    broker_ = nullptr;
    if (return_address_) inline_actor::end(std::exchange(return_address_, nullptr), {});
  }

  void dial(std::shared_ptr<link_owner> owner, link_number link, announcement to, std::chrono::milliseconds timeout) {
    const auto number = ++last_ticket_;
    const auto where = to.address;
    tickets_by_link_[{owner.get(), link}] = number;
    attachments_[number] = {.owner = std::move(owner), .link = link, .to = std::move(to), .timeout = timeout};
    const auto [found, is_new] = peers_.try_emplace(where.text());
    found->second.dialing.insert(number);
    if (found->second.receptionist) return look_up(number, found->second.receptionist);
    if (!is_new) return;
    const auto pause = pauses_.extract(where.text());
    if (!pause) return open_connection(where, timeout);
    after(pause.mapped(), [where, timeout](connector_actor& self) { self.open_connection(where, timeout); });
  }

  void drop(const link_owner* owner, link_number link) {
    const auto found = tickets_by_link_.find({owner, link});
    if (found != tickets_by_link_.end()) forget(found->second);
  }

  /// The ping follows the messages on their connection. If their link has broken already, nothing can confirm them.
  void confirm_batch(const std::shared_ptr<link_owner>& owner, const router_effects::batch& sent) {
    const auto found = tickets_by_link_.find({owner.get(), sent.link});
    if (found == tickets_by_link_.end()) return owner->on_unconfirmed(sent.messages, sent.address);
    const auto process = attachments_.at(found->second).target.node();
    if (process == node()) return;
    batches_[++last_ticket_] = {owner, sent, process};
    send_ping(process, last_ticket_);
  }

  void on_caller(const caf::strong_actor_ptr& caller) {
    if (const auto number = watch_process(caller)) confirmations_.add_caller(*number);
  }

  void on_stop_begun() { confirmations_.on_stop_begun(); }

  void confirm(std::chrono::steady_clock::time_point deadline, peer_confirmations::handler then) {
    const auto awaited = confirmations_.confirm(std::move(then));
    for (const auto& [remote, number] : watched_)
      if (awaited.contains(number)) send_ping(remote.node(), number);
    after(std::chrono::duration_cast<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now()),
          [](connector_actor& self) { self.confirmations_.on_timeout(); });
  }

 private:
  using ticket = std::uint64_t;

  struct attachment {
    std::shared_ptr<link_owner> owner{};
    link_number link = 0;
    announcement to{};
    std::chrono::milliseconds timeout{0};
    caf::actor target{};            ///< empty until the lookup is answered
    caf::strong_actor_ptr offer{};  ///< takes the detach message
  };
  struct pinged_batch {
    std::shared_ptr<link_owner> owner{};
    router_effects::batch sent{};
    caf::node_id process{};
  };
  struct peer_process {
    caf::actor receptionist{};  ///< empty until the handshake is complete
    std::set<ticket> dialing{};
    std::chrono::steady_clock::time_point dialed_at{};
    std::chrono::milliseconds time_to_connect{0};
  };

  void open_connection(const endpoint& where, std::chrono::milliseconds timeout) {
    peers_.at(where.text()).dialed_at = std::chrono::steady_clock::now();
    dialer_->dial(where, timeout, [self = address(), where, timeout](unique_fd socket, const std::string& why) {
      post(self, [=, socket = std::make_shared<unique_fd>(std::move(socket))](connector_actor& connector) {
        *socket ? connector.shake_hands(where, socket, timeout) : connector.fail_peer(where.text(), why);
      });
    });
  }

  /// CAF gets a duplicate of the socket, so that a handshake without an answer can be ended here.
  void shake_hands(const endpoint& where, const std::shared_ptr<unique_fd>& socket, std::chrono::milliseconds timeout) {
    unique_fd duplicate(::fcntl(socket->get(), F_DUPFD_CLOEXEC, 0));
    if (!duplicate) return fail_peer(where.text(), std::generic_category().message(errno));
    // The reason reaches this actor before CAF's error, which only says that the connection has ended.
    const auto failure = std::make_shared<std::string>();
    const auto on_failure = [self = address(), failure](const std::string& why) {
      post(self, [failure, why](connector_actor&) { *failure = why; });
    };
    caf::io::scribe_ptr scribe;
    try {
      scribe = sockets_.connect(system(), std::move(duplicate), gate_, on_failure);
    } catch (const std::runtime_error& error) {
      return fail_peer(where.text(), sockets_.explain_handshake(error.what()));
    }
    const auto connection = scribe->hdl();
    request(broker_, timeout, caf::connect_atom::value, std::move(scribe), where.port)
        .then(
            [this, where](const caf::node_id& peer, const caf::strong_actor_ptr& published,
                          const std::set<std::string>&) {
              on_handshake(where.text(), peer, caf::actor_cast<caf::actor>(published));
            },
            [this, where, socket, failure](const caf::error& error) {
              ::shutdown(socket->get(), SHUT_RDWR);
              fail_peer(where.text(), sockets_.explain_handshake(failure->empty() ? system().render(error) : *failure));
            });
    restart_connection_timeout(broker_, connection);
  }

  void on_handshake(const std::string& where, const caf::node_id& peer, const caf::actor& published) {
    // With this process's own node ID, CAF has returned whichever local actor has the ID of the published one.
    const bool is_own_node = peer == node();
    if (!published || (is_own_node && !is_random_actor_id(published.id())))
      return fail_peer(where, "no registry is published at this port");
    monitor(published);
    auto& process = peers_.at(where);
    process.receptionist = published;
    process.time_to_connect =
        std::chrono::ceil<std::chrono::milliseconds>(std::chrono::steady_clock::now() - process.dialed_at);
    for (const auto number : process.dialing) look_up(number, published);
  }

  void look_up(ticket number, const caf::actor& receptionist) {
    const auto& wanted = attachments_.at(number);
    auto lookup = caf::make_message(caf::join_atom::value, wanted.to.actor, number);
    send_from_return_address(receptionist, caf::make_message_id(number), std::move(lookup));
    after(wanted.timeout, [number](connector_actor& self) { self.on_lookup_timeout(number); });
  }

  /// The address may lead to another process by now, so the next dial opens a new connection.
  void on_lookup_timeout(ticket number) {
    const auto found = attachments_.find(number);
    if (found == attachments_.end() || found->second.target) return;
    const auto where = found->second.to.address.text();
    fail_peer(where, "no answer of a registry within connect_timeout");
  }

  void on_remote_message(const caf::strong_actor_ptr& sender, caf::message_id id, const caf::message& content) {
    if (id.is_response()) {
      // Pings and lookups take their numbers from one counter, so at most one of these three knows the number.
      batches_.erase(id.request_id().integer_value());
      confirmations_.on_confirmed(id.request_id().integer_value());
      return on_lookup_reply(id.request_id().integer_value(), sender, content);
    }
    if (!content.match_elements<caf::leave_atom, ticket>()) return;
    const auto number = content.get_as<ticket>(1);
    const auto found = attachments_.find(number);
    if (found == attachments_.end()) return send_detach(sender, number);
    found->second.owner->on_stopping(found->second.link);
  }

  void on_lookup_reply(ticket number, const caf::strong_actor_ptr& sender, const caf::message& content) {
    const auto target = content.match_elements<caf::actor>() ? content.get_as<caf::actor>(0) : caf::actor{};
    const auto found = attachments_.find(number);
    if (found == attachments_.end()) {
      // The dial has timed out, or was dropped.
      if (target) send_detach(sender, number);
      return;
    }
    auto& made = found->second;
    if (made.target) return;
    auto& process = peers_.at(made.to.address.text());
    if (content.match_elements<std::string>())
      return fail(number, "the process refuses this program: " + content.get_as<std::string>(0));
    if (!target) return fail(number, "the process does not run this actor");
    process.dialing.erase(number);
    if (const auto peer = watch_process(caf::actor_cast<caf::strong_actor_ptr>(process.receptionist)))
      confirmations_.add_receiver(*peer, made.to.address.text());
    made.target = target;
    made.offer = sender;
    auto& tickets = tickets_by_target_[target.address()];
    if (tickets.empty()) monitor(target);
    tickets.insert(number);
    made.owner->on_connected(made.link, target);
  }

  /// Watches the registry that the actor `remote` belongs to. Returns its number in `confirmations_`, unless it is watched already.
  std::optional<ticket> watch_process(const caf::strong_actor_ptr& remote) {
    if (!remote || remote->node() == node()) return std::nullopt;
    const auto key = caf::actor_cast<caf::actor_addr>(remote);
    if (!watched_.try_emplace(key, last_ticket_ + 1).second) return std::nullopt;
    // A monitor would be removed by the `demonitor` of `fail_peer`.
    remote->get()->attach_functor([self = address(), key](const caf::error& reason) {
      post(self, [key, is_lost = reason == caf::exit_reason::remote_link_unreachable](connector_actor& owner) {
        if (is_lost) owner.report_batches_to(key.node());
        owner.confirmations_.remove(owner.watched_.extract(key).mapped(), is_lost);
      });
    });
    return ++last_ticket_;
  }

  /// CAF reports a lost connection before it fails the pings that it could not send, so such an error confirms nothing.
  void report_batches_to(const caf::node_id& lost) {
    std::map<std::pair<std::shared_ptr<link_owner>, std::string>, std::size_t> totals;
    std::erase_if(batches_, [&](const auto& one) {
      const auto& [owner, sent, process] = one.second;
      if (process == lost) totals[{owner, sent.address}] += sent.messages;
      return process == lost;
    });
    for (const auto& [whose, messages] : totals) whose.first->on_unconfirmed(messages, whose.second);
  }

  /// If two processes dial each other at the same time, CAF closes both connections as redundant. The process with the higher node ID
  /// then lets the other one go first, or else their retries would collide too.
  void yield_next_dial(const std::string& where, const peer_process& process) {
    if (process.dialing.empty() || node() <= process.receptionist.node()) return;
    pauses_[where] = std::min(2 * process.time_to_connect, std::chrono::milliseconds(1'000));
    after(std::chrono::seconds(2), [where](connector_actor& self) { self.pauses_.erase(where); });
  }

  void on_down(const caf::actor_addr& ended, const caf::error& reason) {
    const bool is_lost = reason == caf::exit_reason::remote_link_unreachable;
    if (is_lost) report_batches_to(ended.node());
    if (const auto found = tickets_by_target_.find(ended); found != tickets_by_target_.end()) {
      const auto tickets = found->second;
      for (const auto number : tickets)
        fail(number, is_lost ? "the connection is lost (CAF also closes it if one message takes longer than "
                               "middleman.connection-timeout to arrive)"
                             : "the actor has ended");
    }
    for (auto next = peers_.begin(); next != peers_.end();) {
      const auto& [where, process] = *next++;
      if (!process.receptionist || process.receptionist.address() != ended) continue;
      if (is_lost) yield_next_dial(where, process);
      fail_peer(std::string(where), "the connection was closed");
    }
  }

  void fail_peer(const std::string& where, const std::string& why) {
    const auto process = std::move(peers_.extract(where).mapped());
    for (const auto number : process.dialing) fail(number, why);
    // Two addresses may lead to one receptionist, and `demonitor` removes both monitors.
    const auto is_shared = [&](const auto& other) { return other.second.receptionist == process.receptionist; };
    if (std::ranges::none_of(peers_, is_shared)) demonitor(process.receptionist.address());
  }

  void fail(ticket number, const std::string& why) {
    const auto failed = forget(number);
    failed.owner->on_broken(failed.link, why);
  }

  attachment forget(ticket number) {
    auto gone = std::move(attachments_.extract(number).mapped());
    tickets_by_link_.erase({gone.owner.get(), gone.link});
    if (const auto process = peers_.find(gone.to.address.text()); process != peers_.end())
      process->second.dialing.erase(number);
    if (!gone.target) return gone;
    send_detach(gone.offer, number);
    const auto tickets = tickets_by_target_.find(gone.target.address());
    tickets->second.erase(number);
    if (tickets->second.empty()) {
      tickets_by_target_.erase(tickets);
      demonitor(gone.target.address());
    }
    return gone;
  }

  void send_detach(const caf::strong_actor_ptr& offer, ticket number) {
    send_from_return_address(caf::actor_cast<caf::actor>(offer), caf::make_message_id(),
                             caf::make_message(caf::leave_atom::value, number));
  }

  /// The other process has no actor with this name, so its I/O thread answers with an error, even if all its workers are busy.
  void send_ping(const caf::node_id& peer, ticket number) {
    send_from_return_address(
        broker_, caf::make_message_id(number),
        caf::make_message(caf::forward_atom::value, peer, caf::atom("TroupePing"), caf::message{}));
  }

  void send_from_return_address(const caf::actor& to, caf::message_id id, caf::message content) {
    if (to) to->enqueue(caf::actor_cast<caf::strong_actor_ptr>(return_address_), id, std::move(content), context());
  }

  void after(std::chrono::milliseconds delay, std::function<void(connector_actor&)> run) {
    clock().schedule_message(clock().now() + delay, caf::strong_actor_ptr(ctrl()), task_message(std::move(run)));
  }

  std::unique_ptr<tcp_dialer> dialer_;
  const gatekeeper gate_;
  const socket_layer& sockets_ = socket_layer_of(system());
  caf::actor broker_;
  caf::actor return_address_;  ///< Other processes see this actor, because its ID is random.
  ticket last_ticket_ = 0;
  std::map<ticket, attachment> attachments_;
  std::map<std::pair<const link_owner*, link_number>, ticket> tickets_by_link_;
  std::map<caf::actor_addr, std::set<ticket>> tickets_by_target_;
  std::map<std::string, peer_process> peers_;                ///< by HOST:PORT
  std::map<std::string, std::chrono::milliseconds> pauses_;  ///< before the next dial, by HOST:PORT
  std::map<ticket, pinged_batch> batches_;                   ///< by the number of their ping
  peer_confirmations confirmations_;
  std::map<caf::actor_addr, ticket> watched_;  ///< the peers of `confirmations_`
};

caf::mailbox_element_ptr connector::dial(std::shared_ptr<link_owner> owner, link_number link, announcement to,
                                         std::chrono::milliseconds timeout) {
  return task_message([owner = std::move(owner), link, to = std::move(to), timeout](connector_actor& self) {
    self.dial(owner, link, to, timeout);
  });
}

caf::mailbox_element_ptr connector::drop(std::shared_ptr<link_owner> owner, link_number link) {
  return task_message([owner = std::move(owner), link](connector_actor& self) { self.drop(owner.get(), link); });
}

caf::mailbox_element_ptr connector::confirm_batch(std::shared_ptr<link_owner> owner, router_effects::batch sent) {
  return task_message(
      [owner = std::move(owner), sent = std::move(sent)](connector_actor& self) { self.confirm_batch(owner, sent); });
}

void connector::on_caller(caf::strong_actor_ptr caller) const {
  receiver_->enqueue(task_message([caller = std::move(caller)](connector_actor& self) { self.on_caller(caller); }),
                     nullptr);
}

void connector::on_stop_begun() const {
  receiver_->enqueue(task_message([](connector_actor& self) { self.on_stop_begun(); }), nullptr);
}

void connector::confirm(std::chrono::steady_clock::time_point deadline, peer_confirmations::handler then) const {
  receiver_->enqueue(
      task_message([deadline, then = std::move(then)](connector_actor& self) { self.confirm(deadline, then); }),
      nullptr);
}

connector_owner::connector_owner(caf::actor_system& system, const gatekeeper& gate)
    : handle_(
          caf::actor_cast<caf::strong_actor_ptr>(system.spawn<connector_actor>(std::make_unique<tcp_dialer>(), gate))) {
}

connector_owner::~connector_owner() { caf::anon_send_exit(handle_.receiver(), caf::exit_reason::user_shutdown); }

}  // namespace troupe::named
