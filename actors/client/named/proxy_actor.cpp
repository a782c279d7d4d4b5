#include "actors/client/named/proxy_actor.hpp"

#include <algorithm>
#include <caf/send.hpp>

#include "actors/client/core/longest_wait.hpp"
#include "actors/client/named/forwarder.hpp"
#include "actors/client/named/inline_actor.hpp"
#include "actors/client/named/reception.hpp"
#include "actors/client/recipes/logic/cache_state.hpp"
#include "actors/client/recipes/recipe_actor.hpp"

namespace troupe::named {

namespace {

class proxy_controller final : public recipes::recipe_actor {
 public:
  proxy_controller(caf::actor_config& config, caf::actor client, const std::string& path,
                   std::shared_ptr<forwarder> messages, caf::actor_addr handle,
                   std::chrono::milliseconds connect_timeout)
      : recipe_actor(config, std::move(client)),
        forwarder_(std::move(messages)),
        handle_(std::move(handle)),
        connect_timeout_(connect_timeout),
        view_(*this, path, [this](const recipes::cache_changed&) { on_znodes(); }) {}
  const char* name() const override { return "troupe proxy controller"; }

  void on_exit() override {
    forwarder_->close();
    for (const auto& [link, target] : std::exchange(targets_, {})) demonitor(target.address());
    if (const auto handle = caf::actor_cast<caf::actor>(handle_))
      inline_actor::end(handle, caf::exit_reason::user_shutdown);
    recipe_actor::on_exit();
  }

 private:
  void begin() override {
    const auto on_reply = [messages = forwarder_](inline_actor&, caf::mailbox_element_ptr reply,
                                                  caf::execution_unit* unit) {
      messages->on_reply(std::move(reply), unit);
    };
    forwarder_->open(caf::actor_cast<caf::actor>(this), inline_actor::spawn(system(), on_reply));
    view_.start();
    view_.when_ready([this](std::int32_t code) {
      if (code != 0) apply(&router::on_refusal, code, client::failure(code, {}, {}, {}).reason());
    });
  }

  caf::message_handler handlers() override {
    return {[this](caf::tick_atom) { apply(&router::on_tick); },
            [this](link_number link, const caf::actor& target, const std::string& why) {
              if (!target) return apply(&router::on_broken, link, why);
              monitor(target);
              targets_.emplace(link, target);
              carry_out(forwarder_->on_connected(link, target));
            }};
  }

  void on_znodes() { apply(&router::on_znodes, view_.all().nodes); }

  void on_gone(const caf::actor_addr& who) override {
    const auto known = targets_;
    for (const auto& [link, target] : known)
      if (target.address() == who)
        apply(&router::on_broken, link, std::string("the actor has ended, or the connection is lost"));
  }

  void end(std::function<void()> then) override { then(); }

  template <class Event, class... Arguments>
  void apply(Event event, const Arguments&... arguments) {
    carry_out(forwarder_->apply(
        [&](router& logic, std::int64_t now_ms, router_effects& fx) { (logic.*event)(now_ms, arguments..., fx); }));
  }

  void carry_out(const router_effects& fx) {
    for (const auto link : fx.drops)
      if (const auto dropped = targets_.extract(link); dropped && !is_target(dropped.mapped()))
        demonitor(dropped.mapped().address());
    for (const auto& dial : fx.dials)
      dial_actor(caf::actor_cast<caf::actor>(this), dial.link, dial.to, connect_timeout_);
  }

  /// One actor may be registered twice, and `demonitor` would remove both monitors.
  bool is_target(const caf::actor& which) const {
    return std::ranges::any_of(targets_, [&](const auto& entry) { return entry.second == which; });
  }

  const std::shared_ptr<forwarder> forwarder_;
  const caf::actor_addr handle_;
  const std::chrono::milliseconds connect_timeout_;
  recipes::cache_state view_;
  std::map<link_number, caf::actor> targets_;
};

}  // namespace

proxy_actors spawn_proxy(caf::actor_system& system, const caf::actor& client, const std::string& path,
                         std::set<std::string> needs, proxy_options options,
                         std::function<void(const std::string&)> log) {
  router_settings settings{path, std::move(needs), options.max_messages, client::capped(options.buffer_timeout).count(),
                           client::capped(options.reply_timeout).count()};
  const auto messages =
      std::make_shared<forwarder>(system, std::move(settings), std::move(options.key), std::move(log));
  const auto handle = inline_actor::spawn(
      system, [messages](inline_actor& self, caf::mailbox_element_ptr message, caf::execution_unit* unit) {
        if (!message->content().match_elements<caf::exit_msg>())
          return messages->on_message(caf::strong_actor_ptr(self.ctrl()), std::move(message), unit);
        auto exit = message->content().get_as<caf::exit_msg>(0);
        self.unlink_from(exit.source);
        if (exit.reason) self.cleanup(std::move(exit.reason), unit);
      });
  const auto controller =
      system.spawn<proxy_controller>(client, path, messages, handle.address(), client::capped(options.connect_timeout));
  handle->attach_functor([controller] { caf::anon_send_exit(controller, caf::exit_reason::user_shutdown); });
  return {handle, controller};
}

}  // namespace troupe::named
