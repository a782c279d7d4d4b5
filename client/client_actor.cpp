#include "client/client_actor.hpp"

#include <caf/actor_cast.hpp>
#include <caf/mailbox_element.hpp>

#include "base/net/io/boxed.hpp"
#include "client/core/longest_wait.hpp"
#include "client/core/lost_write.hpp"
#include "client/local_receiver.hpp"
#include "client/replies.hpp"

namespace troupe::client {

/// Where the reply goes to the message that the actor was handling when this was constructed. Unlike caf::response_promise, it chooses
/// the thread on which the receiver runs.
class client_actor::return_address {
 public:
  return_address(client_actor& client, bool writes)
      : client_(client),
        write_(writes ? client.writes_.add() : 0),
        came_before_stop_(!client.closing_ && !client.engine_.closed()) {
    auto& message = *client.current_mailbox_element();
    sender_ = message.sender;
    id_ = message.mid;
    stages_ = std::move(message.stages);
    message.mid.mark_as_answered();
    is_told_of_stop_ = !came_before_stop_ && sender_ && client.watchers_.contains(sender_->id());
  }

  const void* sender() const { return sender_.get(); }
  bool has_ended() const { return sender_ && sender_->get()->getf(caf::abstract_actor::is_terminated_flag); }
  bool is_of_write() const { return write_ != 0; }

  /// `error` is null unless a write has failed.
  template <class Message>
  void deliver(Message&& message, const failure* error) {
    if (error && write_ != 0) log_if_unheard(*error);
    if (!stages_.empty()) {
      const auto next = std::move(stages_.back());
      stages_.pop_back();
      next->enqueue(caf::make_mailbox_element(sender_, id_, std::move(stages_), std::forward<Message>(message)),
                    client_.reply_unit_);
    } else if (sender_) {
      sender_->enqueue(caf::make_mailbox_element(client_.self_, id_.response_id(), {}, std::forward<Message>(message)),
                       client_.reply_unit_);
    }
    if (write_ != 0) client_.writes_.finish(write_, error ? error->code() : 0);
  }

 private:
  /// When the client stops, the program usually does too, so even a living sender may never handle the error.
  void log_if_unheard(const failure& error) const {
    const auto& log = client_.engine_.settings().log;
    if (!log || error.code() == code::cancelled || is_told_of_stop_) return;
    if (came_before_stop_ && client_.engine_.closed()) {
      log(stopped_before_write(error));
    } else if (!sender_ || has_ended()) {
      log(std::string("a write has failed, and its sender has ended or is anonymous: ") + error.what());
    }
  }

  client_actor& client_;
  const std::uint64_t write_;  ///< its number among the open writes; 0 for other requests
  const bool came_before_stop_;
  /// A recipe may react to the end of its own znodes with one more write, before it hears that the client is closed.
  bool is_told_of_stop_ = false;
  caf::strong_actor_ptr sender_;
  caf::message_id id_;
  caf::mailbox_element::forwarding_stack stages_;
};

template <class Reply>
class client_actor::response final : public completion_of<Reply> {
 public:
  response(client_actor& client, std::uint64_t tag, bool writes = false) : to_(client, writes), tag_(tag) {}

  void succeed(Reply&& value) override {
    const auto error = to_.is_of_write() ? failure_within(value) : std::nullopt;
    to_.deliver(std::move(value), error ? &*error : nullptr);
  }
  void fail(const failure& error) override { to_.deliver(make_error(error), &error); }
  /// In CAF a message outlives its sender, so only a read is dropped. A login, which `done` answers, matters to later requests.
  bool is_wanted() const override {
    return to_.is_of_write() || is_any_of<Reply, client::done, subscribed> || !to_.has_ended();
  }
  bool has_tag(const void* sender, std::uint64_t tag) const override { return sender == to_.sender() && tag == tag_; }

 private:
  return_address to_;
  const std::uint64_t tag_;
};

client_actor::client_actor(caf::actor_config& cfg, io::io_thread* loop, settings s)
    : pinned_actor(cfg, loop),
      loop_(*loop),
      reply_unit_(s.wake == waking::in_place ? loop : nullptr),
      engine_(std::move(s.options), *this, this),
      on_end_(std::move(s.on_end)),
      resolver_(std::move(s.resolver)) {}

/// CAF tries the handlers in this order, so the frequent ones come first.
template <class... Requests>
caf::behavior client_actor::behavior_for() {
  return {
      [this](const Requests& r) { on_request(r, 0, 0); }...,
      unbox([this](boxed<msg::tick>& t) { on_tick(t->now_ms); },
            [this](boxed<errand_result>& result) { on_errand_result(*result); },
            [this](boxed<io::resolved>& r) {
              engine_.on_resolved(r->tag, {r->addresses, r->error});
            },
            [this](boxed<finished>&) { quit(); }),
      [this](const limited<Requests>& r) { on_request(r.request, r.deadline.count(), r.tag); }...,
      [this](const cancel& c) {
        const auto unsent = engine_.cancel(current_sender().get(), c.tag);
        response<cancelled>(*this, 0).succeed({unsent + order_.cancel(current_sender().get(), c.tag)});
      },
      [this](const await_writes&) { on_await_writes({}); },
      [this](const limited<await_writes>& r) { on_await_writes(r.deadline); },
      [this](const watch_session& w) { on_watch(w); },
  };
}

caf::behavior client_actor::make_behavior() {
  self_ = caf::actor_cast<caf::strong_actor_ptr>(this);
  loop_.add_hook(this);
  loop_.subscribe_tick(caf::actor_cast<caf::actor>(this), engine::tick_ms);
  set_down_handler([this](caf::down_msg& d) { on_down(d); });
  // A sender without a handler for the reply sends an error back, which by default would end this actor.
  set_error_handler([](caf::error&) {});
  engine_.start();
  return behavior_for<get_data, set_data, create, exists, get_children, remove, multi, call, ask, sync, get_acl,
                      set_acl, subscribe, unsubscribe, multi_read, count_descendants, get_ephemerals, who_am_i,
                      add_auth, close, linearizable<get_data>, linearizable<exists>, linearizable<get_children>,
                      linearizable<get_acl>, linearizable<count_descendants>, linearizable<get_ephemerals>,
                      linearizable<multi_read>, batch, upsert, ensure_path, update>();
}

void client_actor::on_exit() {
  engine_.abandon();
  for (const auto& [id, errand] : std::exchange(errands_, {}))
    errand.finish(failure(code::connection_loss, "the client has exited during an upsert, ensure_path or update"));
  order_.fail_all({code::closed, "the client is shutting down"});
  loop_.remove_hook(this);
  loop_.unsubscribe_tick(address());
  watchers_.clear();
  subscribers_.clear();
  subscriptions_of_.clear();
  if (resolver_) send_exit(resolver_, caf::exit_reason::user_shutdown);
  resolver_ = nullptr;
  if (const auto on_end = std::exchange(on_end_, nullptr)) on_end();
  self_ = nullptr;  // The loop holds another reference while it runs this actor.
}

template <class Request>
void client_actor::on_request(const Request& r, std::int64_t deadline_ms, std::uint64_t tag) {
  const sender_order::sender from = current_sender() ? current_sender()->id() : 0;
  const bool is_step = errands_.contains(from);  // The write of its errand stands for it.
  auto then = std::allocate_shared<response<reply_to<Request>>>(std::pmr::polymorphic_allocator<>(&responses_), *this,
                                                                tag, !is_step && may_write(r));
  if constexpr (std::is_same_v<Request, close>) closing_ = true;
  if (is_step || !order_.concerns<Request>(from)) return start(r, from, deadline_ms, std::move(then));
  order_.add(loop_.now_ms(), from, r, deadline_ms, then,
             [this, r, from, then](std::int64_t left_ms) { start(r, from, left_ms, then); });
}

template <class Request, class Reply>
void client_actor::start(const Request& r, [[maybe_unused]] sender_order::sender from, std::int64_t deadline_ms,
                         std::shared_ptr<response<Reply>> then) {
  if constexpr (is_compound<Request>) {
    // The function of an `update` is the user's code, so it runs in another actor.
    const auto errand =
        spawn_errand(system(), caf::actor_cast<caf::actor>(self_), std::chrono::milliseconds(deadline_ms));
    const auto finish = [then](const compound_request::step_result& last) {
      if (const auto* error = std::get_if<failure>(&last)) return then->fail(*error);
      then->succeed(Reply(std::get<Reply>(last)));
    };
    errands_.emplace(errand.id(), running_errand{from, finish});
    send(errand, r);
  } else if constexpr (std::is_same_v<Request, subscribe>) {
    if (is_remote(r.who)) return then->fail(remote_receiver_failure("subscribe", r.path));
    const auto subscription = engine_.subscribe(r.path, r.where, r.since, r.with_data, deadline_ms, std::move(then));
    if (subscription == 0 || !r.who) return;
    monitor_once(r.who);
    subscribers_.emplace(subscription, r.who);
    subscriptions_of_[r.who.id()].insert(subscription);
  } else {
    engine_.submit(r, deadline_ms, std::move(then));
    if constexpr (std::is_same_v<Request, close>) quit_when_finished();
  }
}

void client_actor::on_errand_result(const errand_result& result) {
  const auto errand = std::move(errands_.extract(result.errand).mapped());
  errand.finish(result.last);
  const auto* error = std::get_if<failure>(&result.last);
  order_.on_compound_end(loop_.now_ms(), errand.from, error ? error->code() : 0);
  quit_when_finished();
}

void client_actor::on_await_writes(std::chrono::milliseconds deadline) {
  if (deadline.count() == 0) deadline = engine_.settings().deadline;
  const auto due_ms = deadline.count() > 0 ? loop_.now_ms() + capped(deadline).count() : INT64_MAX;
  writes_.await(due_ms, std::make_shared<response<writes_awaited>>(*this, 0));
}

void client_actor::on_tick(std::int64_t now_ms) {
  engine_.on_tick(now_ms);
  order_.on_tick(now_ms);
  writes_.on_tick(now_ms);
}

void client_actor::quit_when_finished() {
  if (closing_ && engine_.closed() && errands_.empty()) send(this, box(finished{}));
}

template <class Message>
void client_actor::notify(const caf::actor& who, Message&& message) {
  who->enqueue(caf::make_mailbox_element(self_, caf::make_message_id(), {}, std::forward<Message>(message)),
               reply_unit_);
}

void client_actor::on_watch(const watch_session& w) {
  if (is_remote(w.who)) return response<session_event>(*this, 0).fail(remote_receiver_failure("watch_session", {}));
  response<session_event>(*this, 0).succeed(engine_.session());
  if (!w.who) return;
  monitor_once(w.who);
  watchers_.emplace(w.who.id(), w.who);
  notify(w.who, engine_.session());
}

/// Each `monitor` adds an entry to the other actor, which would grow with every subscription.
void client_actor::monitor_once(const caf::actor& who) {
  demonitor(who);
  monitor(who);
}

void client_actor::on_down(const caf::down_msg& down) {
  watchers_.erase(down.source.id());
  const auto orphans = subscriptions_of_.extract(down.source.id());
  if (!orphans) return;
  for (const auto subscription : orphans.mapped()) engine_.drop_subscription(subscription);
}

void client_actor::on_session(const session_event& change) {
  for (const auto& [id, who] : watchers_) notify(who, change);
  if (change.state == session_state::expired) order_.on_session_expired();
  quit_when_finished();
}

void client_actor::on_event(std::int64_t subscription, event&& what) {
  const auto found = subscribers_.find(subscription);
  if (found != subscribers_.end()) std::visit([&](auto& message) { notify(found->second, std::move(message)); }, what);
}

void client_actor::on_unsubscribed(std::int64_t subscription) {
  const auto entry = subscribers_.extract(subscription);
  if (!entry) return;
  const auto& who = entry.mapped();
  auto& remaining = subscriptions_of_[who.id()];
  remaining.erase(subscription);
  if (!remaining.empty()) return;
  subscriptions_of_.erase(who.id());
  if (!watchers_.contains(who.id())) demonitor(who);
}

void client_actor::resolve(std::size_t node, const endpoint& where) {
  if (!resolver_) resolver_ = io::spawn_resolver(system()).actor();
  const io::inbox<io::resolved> inbox(caf::actor_cast<caf::actor>(this));
  send(resolver_, box(io::resolve{node, where.host, where.port, inbox}));
}

}  // namespace troupe::client
