#include "actors/client/named/forwarder.hpp"

#include <caf/actor_system.hpp>
#include <caf/send.hpp>
#include <caf/uniform_type_info_map.hpp>

#include "actors/client/errors.hpp"
#include "actors/client/named/inline_actor.hpp"

namespace troupe::named {

namespace {

/// It marks the errors of proxies in client::failure.
constexpr const char* proxy_operation = "send to";

std::int64_t steady_ms() { return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1); }

/// CAF would drop such a message without an answer. It is refused for a local target too, which may be remote after a failover.
void require_serializable(const caf::actor_system& system, const caf::type_erased_tuple& message) {
  for (std::size_t i = 0; i < message.size(); ++i) {
    const auto type = message.type(i);
    if (type.first != 0 || system.types().portable_name(type) != system.types().default_type_name()) continue;
    throw std::invalid_argument("CAF cannot send element " + std::to_string(i) + " of the message, of type " +
                                type.second->name() + ": call add_message_type on the actor_system_config");
  }
}

}  // namespace

std::optional<std::string> first_string(const caf::message& message) {
  for (std::size_t i = 0; i < message.size(); ++i)
    if (message.match_element<std::string>(i)) return message.get_as<std::string>(i);
  return std::nullopt;
}

bool may_have_been_delivered(const caf::error& error) {
  const auto failure = client::failure_of(error);
  return failure.operation() != proxy_operation || failure.may_have_been_done();
}

forwarder::forwarder(caf::actor_system& system, router_settings settings, decltype(proxy_options::key) key,
                     std::function<void(const std::string&)> log)
    : system_(system), path_(settings.path), key_(std::move(key)), log_(std::move(log)), router_(std::move(settings)) {}

void forwarder::open(caf::actor controller, caf::actor return_address) {
  const std::lock_guard lock(mutex_);
  controller_ = std::move(controller);
  return_address_ = std::move(return_address);
  if (first_tick_ms_) schedule_tick(*first_tick_ms_);
}

void forwarder::close() {
  apply([](router& logic, std::int64_t, router_effects& fx) { logic.close(fx); });
  std::unique_lock lock(mutex_);
  const auto controller = std::exchange(controller_, nullptr);
  const auto return_address = std::exchange(return_address_, nullptr);
  lock.unlock();
  if (return_address) inline_actor::end(return_address, {});
}

std::optional<std::string> forwarder::key_of(caf::mailbox_element_ptr& element) const {
  if (!key_) return std::nullopt;
  const auto message = element->move_content_to_message();
  element = caf::make_mailbox_element(std::move(element->sender), element->mid, std::move(element->stages), message);
  return key_(message);
}

void forwarder::on_message(caf::strong_actor_ptr proxy, caf::mailbox_element_ptr message, caf::execution_unit* unit) {
  std::optional<std::string> key;
  std::optional<std::string> refusal;
  try {
    require_serializable(system_, message->content());
    key = key_of(message);
  } catch (const std::exception& error) {
    refusal = error.what();
  }
  const bool is_request = message->mid.is_request();
  caller from{std::move(proxy), message->sender, message->mid, {}};
  if (is_request) from.stages.swap(message->stages);

  std::unique_lock lock(mutex_);
  const auto number = ++last_message_;
  held_.emplace(number, held{std::move(from), std::move(message)});
  router_effects fx;
  if (refusal)
    fx.verdicts.push_back({number, 0, static_cast<std::int32_t>(zk::err::bad_arguments), *refusal});
  else
    router_.on_message(steady_ms(), number, is_request, key, fx);
  carry_out(std::move(lock), fx, unit);
}

void forwarder::on_reply(caf::mailbox_element_ptr reply, caf::execution_unit* unit) {
  if (!reply->mid.is_response())
    return log_("dropped a message to the sender of a request, which takes only the reply");
  const auto number = reply->mid.request_id().integer_value();
  if (reply->content().match_elements<caf::error>()) {
    // These errors would claim that nothing was done. The target may have passed them on from a request of its own.
    const auto error = reply->content().get_as<caf::error>(0);
    if (error == caf::sec::request_receiver_down)
      reply = error_message(client::code::connection_loss, "the actor has ended");
    else if (!may_have_been_delivered(error))
      reply = error_message(client::code::connection_loss,
                            std::string("the actor has failed with '") + client::failure_of(error).what() + "'");
  }
  std::unique_lock lock(mutex_);
  if (!router_.on_reply(number)) return;
  answer(std::move(held_.extract(number).mapped()), std::move(reply));
  drain(lock, unit);
}

router_effects forwarder::apply(const event& what) {
  std::unique_lock lock(mutex_);
  router_effects fx;
  what(router_, steady_ms(), fx);
  carry_out(std::move(lock), fx, nullptr);
  return fx;
}

router_effects forwarder::on_connected(link_number link, const caf::actor& target) {
  return apply([&](router& logic, std::int64_t now_ms, router_effects& fx) {
    links_.emplace(link, target);
    logic.on_connected(now_ms, link, fx);
  });
}

void forwarder::carry_out(std::unique_lock<std::mutex> lock, router_effects& fx, caf::execution_unit* unit) {
  for (const auto& verdict : fx.verdicts)
    verdict.link != 0 ? forward(verdict.message, links_.at(verdict.link)) : fail(verdict, fx);
  for (const auto link : fx.drops) links_.erase(link);  // The controller still holds these actors.
  if (fx.tick_at_ms) schedule_tick(*fx.tick_at_ms);
  drain(lock, unit);
  lock.unlock();
  for (const auto& line : fx.notes) log_(line);
}

void forwarder::schedule_tick(std::int64_t time_ms) {
  if (!controller_) {
    first_tick_ms_ = time_ms;
    return;
  }
  system_.clock().schedule_message(
      caf::actor_clock::time_point(std::chrono::milliseconds(time_ms)),
      caf::actor_cast<caf::strong_actor_ptr>(controller_),
      caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, caf::tick_atom::value));
}

void forwarder::forward(message_number number, const caf::actor& target) {
  auto& entry = held_.at(number);
  outgoing next{caf::actor_cast<caf::strong_actor_ptr>(target), std::move(entry.message)};
  if (entry.from.id.is_request()) {
    next.message->sender = caf::actor_cast<caf::strong_actor_ptr>(return_address_);
    next.message->mid = caf::make_message_id(number).with_category(entry.from.id.category());
  } else {
    next.finished = std::move(held_.extract(number).mapped());
  }
  outbox_.push_back(std::move(next));
}

void forwarder::fail(const router_effects::verdict& verdict, router_effects& fx) {
  auto failed = std::move(held_.extract(verdict.message).mapped());
  if (failed.from.id.is_request()) return answer(std::move(failed), error_message(verdict.code, verdict.why));
  // An error message would end a sender that expects none.
  outbox_.push_back({nullptr, nullptr, std::move(failed)});
  ++dropped_;
  if (steady_ms() < quiet_until_ms_) return;
  quiet_until_ms_ = steady_ms() + 1'000;
  fx.notes.push_back("dropped a message (" + std::to_string(dropped_) + " so far): " + verdict.why);
}

/// Does what caf::response_promise does.
void forwarder::answer(held request, caf::mailbox_element_ptr reply) {
  auto& from = request.from;
  auto to = from.sender;
  reply->sender = from.proxy;
  reply->mid = from.id.response_id();
  if (!from.stages.empty()) {
    to = from.stages.back();
    from.stages.pop_back();
    reply->sender = from.sender;
    reply->mid = from.id;
    reply->stages = std::move(from.stages);
  }
  outbox_.push_back({std::move(to), std::move(reply), std::move(request)});
}

caf::mailbox_element_ptr forwarder::error_message(std::int32_t code, const std::string& why) const {
  const auto* outcome = code == client::code::connection_loss ? "; the request may have been delivered"
                                                              : "; the request was not delivered";
  return caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                   client::make_error(client::failure(code, proxy_operation, path_, why + outcome)));
}

/// One thread at a time sends, also what other threads add meanwhile.
void forwarder::drain(std::unique_lock<std::mutex>& lock, caf::execution_unit* unit) {
  if (std::exchange(is_draining_, true)) return;
  while (!outbox_.empty()) {
    auto batch = std::exchange(outbox_, {});
    lock.unlock();
    for (auto& one : batch)
      if (one.to) one.to->enqueue(std::move(one.message), unit);
    batch.clear();
    lock.lock();
  }
  is_draining_ = false;
}

}  // namespace troupe::named
