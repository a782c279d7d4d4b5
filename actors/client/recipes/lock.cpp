#include "actors/client/recipes/lock.hpp"

namespace troupe::recipes {

namespace {

class lock_actor final : public recipe_actor {
 public:
  lock_actor(caf::actor_config& cfg, caf::actor client, const lock_options& o)
      : recipe_actor(cfg, std::move(client)), lock_(*this, o, [this] { on_lost(); }) {}
  const char* name() const override { return "troupe lock"; }

 private:
  caf::message_handler handlers() override {
    return {[this](const acquire& a) { on_acquire(a); }, [this](const release&) { on_release(); }};
  }
  void on_session(const client::session_event& e) override { lock_.on_session(e); }

  void on_acquire(const acquire& a) {
    const bool is_first = !lock_.in_use();
    if (is_first) {
      holder_ = caf::actor_cast<caf::actor>(current_sender());
      if (holder_) monitor(holder_);
    }
    lock_.acquire(a.wait,
                  [this, is_first, promise = owe()](std::int32_t code, const std::string& why, const lock_held& held) {
                    if (code == 0) return promise.deliver(held);
                    if (is_first) forget_holder();
                    promise.deliver(client::make_error(code, why));
                  });
  }

  void on_release() {
    release_then([promise = owe()](std::int32_t code) {
      code ? promise.deliver(client::make_error(code)) : promise.deliver(client::done{});
    });
  }

  void on_gone(const caf::actor_addr& who) override {
    if (holder_ && holder_.address() == who) release_then([](std::int32_t) {});
  }

  void on_lost() {
    if (holder_) send(holder_, lock_lost{});
    forget_holder();
  }

  void end(std::function<void()> then) override {
    release_then([then = std::move(then)](std::int32_t) { then(); });
  }

  void release_then(lock_state::release_handler then) {
    forget_holder();
    lock_.release(std::move(then));
  }

  void forget_holder() {
    if (holder_) demonitor(holder_);
    holder_ = nullptr;
  }

  lock_state lock_;
  caf::actor holder_;
};

}  // namespace

caf::actor spawn_lock(caf::actor_system& system, const caf::actor& client, lock_options o) {
  check_lock_options(o);
  return system.spawn<lock_actor>(client, std::move(o));
}

}  // namespace troupe::recipes
