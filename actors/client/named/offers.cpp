#include "actors/client/named/offers.hpp"

#include <caf/send.hpp>

#include "actors/client/named/logic/service_state.hpp"
#include "actors/client/named/logic/singleton_state.hpp"
#include "actors/client/recipes/recipe_actor.hpp"

namespace troupe::named {

namespace {

class offer_actor : public recipes::recipe_actor {
 public:
  offer_actor(caf::actor_config& config, caf::actor client, offer offered)
      : recipe_actor(config, std::move(client)), offer_(std::move(offered)) {
    // By default the actor would quit at once, and leave its znode in a living session.
    set_exit_handler([this](caf::exit_msg& exit) {
      if (exit.reason) stop_now();
    });
  }

  void on_exit() override {
    forget_actor();
    recipe_actor::on_exit();
  }

 protected:
  caf::message_handler handlers() override { return {}; }

  void publish_actor(caf::actor offered) {
    actor_ = std::move(offered);
    monitor(actor_);
    offer_.table->put(offer_.entry.actor, actor_);
  }

  void forget_actor() {
    offer_.table->erase(offer_.entry.actor);
    if (actor_) demonitor(std::exchange(actor_, nullptr).address());
  }

  void log_refusal(std::int32_t code) const {
    const client::failure error(code, {}, {}, {});
    offer_.log("the ensemble refuses to change its znode: " + std::string(error.name()) + ", " + error.reason() +
               "; retrying");
  }

  const offer offer_;
  caf::actor actor_;
};

class singleton_actor final : public offer_actor, singleton_state::host {
 public:
  singleton_actor(caf::actor_config& config, caf::actor client, offer offered, singleton_factory factory,
                  std::chrono::milliseconds time_to_stop)
      : offer_actor(config, std::move(client), std::move(offered)),
        factory_(std::move(factory)),
        state_(*this, *this, offer_.path, to_text(offer_.entry), time_to_stop) {}
  const char* name() const override { return "troupe singleton"; }

  void on_exit() override {
    if (actor_) send_exit_first(caf::exit_reason::kill);
    factory_ = nullptr;
    offer_actor::on_exit();
  }

 private:
  void on_session(const client::session_event& event) override { state_.on_session(event); }
  void on_refusal(std::int32_t code) override { log_refusal(code); }
  void end(std::function<void()> then) override { state_.end(std::move(then)); }

  void on_gone(const caf::actor_addr& who) override {
    if (!actor_ || who != actor_.address()) return;
    const auto reason =
        static_cast<caf::monitorable_actor*>(caf::actor_cast<caf::abstract_actor*>(actor_))->fail_state();
    if (reason && reason != caf::exit_reason::user_shutdown)
      offer_.log("the actor has failed: " +
                 (client::code_of(reason) != 0 ? client::failure_of(reason).what() : system().render(reason)));
    forget_actor();
    state_.on_actor_ended();
  }

  bool start_actor(zxid_t fencing, const std::string& entry) override {
    try {
      auto made = factory_({{recipes::child(offer_.path, entry), -1}, fencing});
      if (!made) throw std::runtime_error("it returned no actor");
      publish_actor(std::move(made));
      return true;
    } catch (const std::exception& error) {
      offer_.log(std::string("the factory has failed: ") + error.what());
    } catch (...) {
      offer_.log("the factory has thrown an exception of an unknown type");
    }
    return false;
  }

  void stop_actor(stop_mode mode) override {
    offer_.table->erase(offer_.entry.actor);
    if (mode == stop_mode::after_mailbox) return caf::anon_send_exit(actor_, caf::exit_reason::user_shutdown);
    if (mode == stop_mode::at_once) {
      offer_.log("leadership is lost or in doubt; stopping the actor");
      return send_exit_first(caf::exit_reason::user_shutdown);
    }
    offer_.log("the actor has not ended within time_to_stop; killing it");
    send_exit_first(caf::exit_reason::kill);
    forget_actor();
  }

  /// The exit message overtakes the requests in the actor's mailbox.
  void send_exit_first(caf::exit_reason reason) {
    actor_->eq_impl(caf::make_message_id(caf::message_priority::high), nullptr, nullptr,
                    caf::exit_msg{address(), reason});
  }

  singleton_factory factory_;
  singleton_state state_;
};

class service_actor final : public offer_actor {
 public:
  service_actor(caf::actor_config& config, caf::actor client, offer offered, caf::actor member)
      : offer_actor(config, std::move(client), std::move(offered)),
        state_(*this, offer_.path, to_text(offer_.entry), [this](std::int32_t code) { log_refusal(code); }) {
    actor_ = std::move(member);
    set_exit_handler([this](caf::exit_msg& exit) {
      if (!exit.reason) return;
      if (actor_) member_to_stop_ = actor_;
      stop_now();
    });
  }
  const char* name() const override { return "troupe service"; }

  /// CAF keeps an actor alive once another process has got its handle, and the actor system would wait for it forever.
  void on_exit() override {
    if (const auto member = std::exchange(member_to_stop_, nullptr))
      caf::anon_send_exit(member, caf::exit_reason::user_shutdown);
    offer_actor::on_exit();
  }

 private:
  void begin() override {
    publish_actor(actor_);
    state_.start();
  }
  void on_session(const client::session_event& event) override { state_.on_session(event); }
  void on_gone(const caf::actor_addr&) override { stop_now(); }
  void end(std::function<void()> then) override {
    forget_actor();
    state_.end(std::move(then));
  }

  service_state state_;
  caf::actor member_to_stop_;
};

}  // namespace

caf::actor spawn_singleton(caf::actor_system& system, const caf::actor& client, offer offered,
                           singleton_factory factory, std::chrono::milliseconds time_to_stop) {
  return system.spawn<singleton_actor>(client, std::move(offered), std::move(factory), time_to_stop);
}

caf::actor spawn_service(caf::actor_system& system, const caf::actor& client, offer offered, caf::actor member) {
  return system.spawn<service_actor>(client, std::move(offered), std::move(member));
}

}  // namespace troupe::named
