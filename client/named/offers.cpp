#include "client/named/offers.hpp"

#include <caf/send.hpp>

#include "client/named/actor_probe.hpp"
#include "client/named/logic/attached_proxies.hpp"
#include "client/named/logic/service_state.hpp"
#include "client/named/logic/singleton_state.hpp"
#include "client/recipes/recipe_actor.hpp"
#include "client/replies.hpp"

namespace troupe::named {

/// From an offer that is about to end its actor to the other offers of that actor. Answered by client::done.
struct drain_request {};
/// An offer to itself, from another thread.
struct offer_task {
  std::function<void()> run;
};

}  // namespace troupe::named

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::named::drain_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::named::offer_task)

namespace troupe::named {

namespace {

class offer_actor : public recipes::recipe_actor {
 public:
  offer_actor(caf::actor_config& config, caf::actor client, offer offered)
      : recipe_actor(config, std::move(client)),
        offer_(std::move(offered)),
        proxies_(*this, offer_.time_to_stop,
                 {.ask_to_detach = std::bind_front(&offer_actor::ask_to_detach, this),
                  .on_timeout = std::bind_front(&offer_actor::log_drain_timeout, this)}),
        work_(*this, std::bind_front(&offer_actor::probe, this)) {
    // By default the actor would quit at once, and leave its znode in a living session.
    set_exit_handler([this](caf::exit_msg& exit) {
      if (exit.reason) stop_now();
    });
  }

  void on_exit() override {
    forget_actor();
    offer_.table->erase(offer_.entry.actor);
    offer_.gate.remove_path(offer_.path);
    recipe_actor::on_exit();
  }

 protected:
  virtual void on_actor_ended() = 0;

  void begin() override {
    offer_.gate.add_path(offer_.path);
    update_row();
  }

  void publish_actor(caf::actor offered) {
    actor_ = std::move(offered);
    is_serving_ = true;
    monitor(actor_);
    update_row();
  }

  void forget_actor() {
    is_serving_ = false;
    demonitor(std::exchange(actor_, nullptr).address());
    for (const auto& [id, connector] : std::exchange(connectors_, {})) demonitor(connector.address());
    work_.cancel();
    update_row();
  }

  /// Drains the proxies of all paths at which the actor is offered.
  void drain_all_offers(std::function<void()> then) {
    const auto offers = actor_ ? offer_.table->offers_of(actor_.address()) : std::vector<caf::actor>{};
    const auto left = std::make_shared<std::size_t>(offers.size() + 1);
    const auto on_drained = [left, then = std::move(then)] {
      if (--*left == 0) then();
    };
    for (const auto& one : offers)
      request(one, caf::infinite, drain_request{})
          .then([on_drained](const client::done&) { on_drained(); }, [on_drained](const caf::error&) { on_drained(); });
    proxies_.drain(on_drained);
  }

  /// The rest of `time_to_stop` is for the actor's exit handler.
  void send_exit_after_work() {
    work_.await(offer_.time_to_stop * 4 / 5, [this](bool is_done) {
      if (!is_done)
        report_unfinished("the actor is still busy, or waits for the reply to a request; sending it its exit message");
      caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
    });
  }

  void report_unfinished(const std::string& what) const {
    offer_.ledger->add_unfinished(offer_.path);
    offer_.log(what + ". If it needs longer, increase time_to_stop");
  }

  void log_refusal(std::int32_t code) const {
    const client::failure error(code, {}, {}, {});
    offer_.log("the ensemble refuses to change its znode: " + std::string(error.name()) + ", " + error.reason() +
               "; retrying");
  }

  const offer offer_;
  attached_proxies proxies_;
  pending_work work_;
  caf::actor actor_;
  bool is_serving_ = false;  ///< Lookups find `actor_`.

 private:
  using process_id = attached_proxies::process_id;
  using ticket = attached_proxies::ticket;

  caf::message_handler handlers() final {
    return {[this](caf::join_atom, const std::string&, ticket number) { return on_attach(number); },
            [this](caf::leave_atom, ticket number) { on_detach(number); },
            [this](const drain_request&) {
              proxies_.drain([promise = make_response_promise()]() mutable { promise.deliver(client::done{}); });
            },
            [](const offer_task& task) { task.run(); }};
  }
  caf::message_handler handlers_while_stopping() final { return handlers(); }

  void on_gone(const caf::actor_addr& who) final {
    if (actor_ && who == actor_.address()) return on_actor_ended();
    if (connectors_.erase(who.id()) != 0) proxies_.on_process_lost(who.id());
  }

  void update_row() {
    offer_.table->put(offer_.entry.actor, {caf::actor_cast<caf::actor>(this), offer_.path, actor_.address()});
  }

  void probe(pending_work::on_probed then) {
    probe_actor(actor_, [self = caf::actor_cast<caf::actor>(this), then = std::move(then)](bool is_waiting) {
      caf::anon_send(self, offer_task{std::bind_front(then, is_waiting)});
    });
  }

  /// A connector has a random actor ID, which therefore identifies its process.
  caf::actor on_attach(ticket number) {
    const auto connector = caf::actor_cast<caf::actor>(current_sender());
    if (!is_serving_ || !connector || !proxies_.attach(connector.id(), number)) return {};
    if (connectors_.emplace(connector.id(), connector).second) monitor(connector);
    return actor_;
  }

  void on_detach(ticket number) {
    if (!current_sender()) return;
    const auto process = current_sender()->id();
    proxies_.detach(process, number);
    if (proxies_.has(process)) return;
    if (const auto connector = connectors_.extract(process)) demonitor(connector.mapped().address());
  }

  void ask_to_detach(process_id process, ticket number) {
    if (const auto found = connectors_.find(process); found != connectors_.end())
      send(found->second, caf::leave_atom::value, number);
  }

  void log_drain_timeout(std::size_t proxies) const {
    offer_.ledger->add_unfinished(offer_.path);
    offer_.log(std::to_string(proxies) + " proxies still wait for replies or are unreachable after " +
               std::to_string(offer_.time_to_stop.count()) +
               " ms; stopping without them. If the actor needs longer, increase time_to_stop");
  }

  std::map<process_id, caf::actor> connectors_;  ///< of the attached proxies
};

class singleton_actor final : public offer_actor, singleton_state::host {
 public:
  singleton_actor(caf::actor_config& config, caf::actor client, offer offered, singleton_factory factory,
                  decltype(registry_options::on_blocked) on_blocked)
      : offer_actor(config, std::move(client), std::move(offered)),
        factory_(std::move(factory)),
        on_blocked_(std::move(on_blocked)),
        state_(*this, *this, offer_.path, to_text(offer_.entry), offer_.time_to_stop) {}
  const char* name() const override { return "troupe singleton"; }

  void on_exit() override {
    if (actor_) send_exit_first(caf::exit_reason::kill);
    release_actor();
    factory_ = nullptr;
    on_blocked_ = nullptr;
    offer_actor::on_exit();
  }

 private:
  void on_session(const client::session_event& event) override { state_.on_session(event); }
  void on_refusal(std::int32_t code) override { log_refusal(code); }
  void end(std::function<void()> then) override { state_.end(std::move(then)); }

  void on_actor_ended() override {
    const auto reason =
        static_cast<caf::monitorable_actor*>(caf::actor_cast<caf::abstract_actor*>(actor_))->fail_state();
    if (reason && reason != caf::exit_reason::user_shutdown)
      offer_.log("the actor has failed: " +
                 (client::code_of(reason) != 0 ? client::failure_of(reason).what() : system().render(reason)));
    release_actor();
    state_.on_actor_ended();
    proxies_.clear();
  }

  bool start_actor(zxid_t fencing, const std::string& entry) override {
    proxies_.reopen();
    try {
      auto made = factory_({{recipes::child(offer_.path, entry), -1}, fencing});
      if (!made) throw std::runtime_error("it returned no actor");
      publish_actor(std::move(made));
      offer_.ledger->on_singleton_started();
      return true;
    } catch (const std::exception& error) {
      offer_.log(std::string("the factory has failed: ") + error.what());
    } catch (...) {
      offer_.log("the factory has thrown an exception of an unknown type");
    }
    return false;
  }

  void drain_proxies(std::function<void()> then) override { drain_all_offers(std::move(then)); }

  void release_actor() {
    if (actor_) offer_.ledger->on_singleton_released();
    forget_actor();
  }

  void stop_actor(stop_mode mode) override {
    is_serving_ = false;
    if (mode == stop_mode::after_mailbox) return send_exit_after_work();
    work_.cancel();
    if (mode == stop_mode::at_once) {
      offer_.log("leadership is lost or in doubt; stopping the actor");
      return send_exit_first(caf::exit_reason::user_shutdown);
    }
    report_unfinished("the actor has not ended within time_to_stop; sending it a kill message");
    send_exit_first(caf::exit_reason::kill);
  }

  bool abandon_actor() override {
    const std::string state = "the actor is still running, because CAF cannot interrupt a message handler; ";
    if (!on_blocked_ || on_blocked_(offer_.path) == blocked_singleton::wait) {
      offer_.log(state + "no successor starts until the handler returns or the session ends");
      return false;
    }
    offer_.log(state + "a successor may now run beside it, as registry_options::on_blocked has chosen");
    release_actor();
    return true;
  }

  /// The exit message overtakes the requests in the actor's mailbox.
  void send_exit_first(caf::exit_reason reason) {
    actor_->eq_impl(caf::make_message_id(caf::message_priority::high), nullptr, nullptr,
                    caf::exit_msg{address(), reason});
  }

  singleton_factory factory_;
  decltype(registry_options::on_blocked) on_blocked_;
  singleton_state state_;
};

class service_actor final : public offer_actor {
 public:
  service_actor(caf::actor_config& config, caf::actor client, offer offered, caf::actor member,
                std::function<void(caf::actor)> on_orphan)
      : offer_actor(config, std::move(client), std::move(offered)),
        on_orphan_(std::move(on_orphan)),
        state_(*this, offer_.path, to_text(offer_.entry), [this](std::int32_t code) { log_refusal(code); }) {
    actor_ = std::move(member);
    set_exit_handler([this](caf::exit_msg& exit) {
      if (!exit.reason || is_ending_) return;
      stops_member_ = true;
      stop_now();
    });
  }
  const char* name() const override { return "troupe service"; }

  void on_exit() override {
    if (actor_ && stops_member_) caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
    if (actor_ && !is_ending_) on_orphan_(actor_);
    offer_actor::on_exit();
  }

 private:
  void begin() override {
    offer_actor::begin();
    publish_actor(actor_);
    state_.start();
  }
  void on_session(const client::session_event& event) override { state_.on_session(event); }

  void on_actor_ended() override {
    forget_actor();
    proxies_.clear();
    stop_now();
    end_if_done();
  }

  /// The drain does not wait for the deletion of the znode, which needs the ensemble.
  void end(std::function<void()> then) override {
    is_ending_ = true;
    on_end_ = std::move(then);
    const auto release = [this] { release_member(); };
    stops_member_ ? drain_all_offers(release) : proxies_.drain(release);
    state_.end([this] {
      is_deleted_ = true;
      end_if_done();
    });
  }

  /// The member may need the registry's proxies and client for the messages in its mailbox, so the offer waits for its end.
  void release_member() {
    if (actor_ && stops_member_ && !std::exchange(is_stopping_member_, true)) {
      send_exit_after_work();
      after(offer_.time_to_stop, [this] {
        if (actor_) report_unfinished("the member has not ended within time_to_stop");
        release_member();
      });
      return;
    }
    forget_actor();
    end_if_done();
  }

  void end_if_done() {
    if (is_deleted_ && !actor_ && on_end_) std::exchange(on_end_, nullptr)();
  }

  const std::function<void(caf::actor)> on_orphan_;
  service_state state_;
  std::function<void()> on_end_;
  bool is_ending_ = false;
  bool is_deleted_ = false;
  bool stops_member_ = false;  ///< The member is to end with the offer.
  bool is_stopping_member_ = false;
};

}  // namespace

caf::actor spawn_singleton(caf::actor_system& system, const caf::actor& client, offer offered,
                           singleton_factory factory, decltype(registry_options::on_blocked) on_blocked) {
  return system.spawn<singleton_actor>(client, std::move(offered), std::move(factory), std::move(on_blocked));
}

caf::actor spawn_service(caf::actor_system& system, const caf::actor& client, offer offered, caf::actor member,
                         std::function<void(caf::actor)> on_orphan) {
  return system.spawn<service_actor>(client, std::move(offered), std::move(member), std::move(on_orphan));
}

}  // namespace troupe::named
