#pragma once
/// The short way for an actor to ask a client, with one time for both:
///
///     client::perform(self, zk, 5s, client::create{"/hello", "world"})
///         .then([](const client::created& c) { ... }, [](const client::failure& f) { std::cerr << f.what(); });
///
/// The client knows the time. A write that could not be sent until then is never sent: the error says so. Of one that was on its
/// way `may_have_been_done()` is true. (With a time of CAF's `request` only the asker gives up: a write that waits for a
/// node happens later.)
///
/// The compiler checks that `zk` takes the request and that the handler takes its answer. Without the second handler an error is said
/// on stderr before it ends the actor, as CAF has it. Actors that block have `.receive(...)` instead of `.then(...)`.

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/duration.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "client/core/typed_call.hpp"
#include "client/replies.hpp"

namespace troupe::client {

/// The handler gets a `Decoded`, which differs from the reply only for a typed_call and a typed_ask.
template <class Self, class Handle, class Request, class Decoded = reply_to<Request>>
class performance {
 public:
  using reply = reply_to<Request>;

  performance(Self self, const Handle& client, limited<Request> what)
      : self_(self), asked_((*self).request(client, caf::infinite, std::move(what))) {}

  template <class F>
  void then(F done) {
    auto* self = self_;
    auto [on_reply, on_error] = handlers(std::move(done), [self](caf::error& e) {
      say_on_stderr(std::string(failure_of(e).what()) + "; this error has no handler, so the requesting actor exits");
      self->call_error_handler(e);
    });
    asked_.then(std::move(on_reply), std::move(on_error));
  }
  template <class F, class G>
  void then(F done, G failed) {
    auto [on_reply, on_error] = handlers(std::move(done), telling(std::move(failed)));
    asked_.then(std::move(on_reply), std::move(on_error));
  }
  template <class F, class G>
  void receive(F done, G failed) {
    auto [on_reply, on_error] = handlers(std::move(done), telling(std::move(failed)));
    asked_.receive(std::move(on_reply), std::move(on_error));
  }

 private:
  template <class F, class G>
  static auto handlers(F done, G on_error) {
    static_assert(std::is_invocable_v<F&, Decoded&>, "this request is answered by another type: reply_to<Request>");
    if constexpr (std::is_same_v<Decoded, reply>) {
      return std::pair([done = std::move(done)](reply& r) mutable { done(r); }, std::move(on_error));
    } else {
      const auto shared = std::make_shared<G>(std::move(on_error));
      const auto on_reply = [done = std::make_shared<F>(std::move(done)), shared](reply& r) {
        std::optional<Decoded> decoded;
        auto error = decode(r, decoded);
        if (decoded)
          (*done)(*decoded);
        else
          (*shared)(error);
      };
      return std::pair(on_reply, [shared](caf::error& e) { (*shared)(e); });
    }
  }
  static caf::error decode(const reply& encoded, std::optional<Decoded>& to) {
    try {
      to.emplace(encoded);
      return {};
    } catch (const failure& error) {
      return make_error(error);
    } catch (const std::exception& error) {
      return make_error(static_cast<std::int32_t>(zk::err::marshalling_error),
                        std::string("cannot decode the reply: ") + error.what());
    }
  }
  template <class G>
  static auto telling(G failed) {
    static_assert(std::is_invocable_v<G&, const failure&>, "the second handler takes a const client::failure&");
    return [failed = std::move(failed)](caf::error& e) mutable { failed(failure_of(e)); };
  }

  Self self_;
  decltype((*std::declval<Self>())
               .request(std::declval<const Handle&>(), caf::infinite, std::declval<limited<Request>>())) asked_;
};

/// `self`: a pointer to an actor, or a caf::scoped_actor. `client`: a caf::actor, or a typed::client.
template <class Self, class Handle, class Request>
auto perform(Self&& self, const Handle& client, std::chrono::milliseconds time, Request what) {
  auto* asker = &*self;
  const auto left = std::max(time, std::chrono::milliseconds(1));  // 0 would stand for the client's own
  return performance<decltype(asker), Handle, Request>(asker, client, {std::move(what), left, 0});
}

template <class Self, class Handle, class Request, class Reply>
auto perform(Self&& self, const Handle& client, std::chrono::milliseconds time,
             const typed_call<Request, Reply>& what) {
  auto* asker = &*self;
  const auto left = std::max(time, std::chrono::milliseconds(1));
  return performance<decltype(asker), Handle, call, typed_reply<Reply>>(asker, client, {what.encoded(), left, 0});
}

template <class Self, class Handle, class Question>
auto perform(Self&& self, const Handle& client, std::chrono::milliseconds time, const typed_ask<Question>& what) {
  auto* asker = &*self;
  const auto left = std::max(time, std::chrono::milliseconds(1));
  using answer = typed_answer<typename Question::Reply>;
  return performance<decltype(asker), Handle, ask, answer>(asker, client, {what.encoded(), left, 0});
}

}  // namespace troupe::client
