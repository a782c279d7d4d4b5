#pragma once
/// The asynchronous client: one session, an I/O thread and a callback thread. It needs no CAF.
///
/// Every method may be called from any thread, and returns at once. The requests of one thread are carried out in their order;
/// upsert, ensure_path and update take several steps, for which all later requests wait. Requests wait for a connection until their
/// deadline. docs/api.md lists their errors.

#include <thread>

#include "client/async/promise.hpp"
#include "client/core/options.hpp"
#include "client/core/reply_types.hpp"

// <troupe/async.hpp> defines these. They need Cap'n Proto, which <troupe/portable.hpp> must not include.
namespace troupe::client {
template <class Request, class Reply>
class typed_call;
template <class Reply>
class typed_reply;
template <class Question>
class typed_ask;
template <class Reply>
class typed_answer;
}  // namespace troupe::client

namespace troupe::async {

namespace api = troupe::client;

namespace detail {
class runtime;
class recipe;
}  // namespace detail

class client {
 public:
  /// Connects in the background. Throws std::invalid_argument for options that cannot work.
  explicit client(api::options);
  template <std::convertible_to<std::string> Text>
  explicit client(const Text& connect) : client(api::options{.nodes = {std::string(connect)}}) {}
  /// Gives earlier writes five seconds, closes the session within two more, and fails the open operations. Then it waits for the callbacks,
  /// unless a callback or coroutine of this client is the caller. Those that still make calls a second later are cancelled:
  /// the frame of a task is destroyed, its get() throws code::closed, and a coroutine of another library stays suspended.
  /// If the client holds a lock or leads an election, the order is reversed: holders are notified and calls fail, but the session
  /// stays open until the running callbacks and coroutines have returned.
  ~client();
  client(const client&) = delete;
  client& operator=(const client&) = delete;

  /// Any request of values.hpp. A deadline of 0 is that of the options.
  template <class Request>
  operation<api::reply_to<Request>> request(const Request& what, std::chrono::milliseconds deadline = {}) {
    return start<api::reply_to<Request>>(what, deadline);
  }

  // ---- writes
  operation<api::created> create(std::string path, std::string data,
                                 api::create_mode mode = api::create_mode::persistent, zk::acl_list acl = {}) {
    return request(api::create{std::move(path), std::move(data), mode, std::move(acl)});
  }
  operation<api::changed> set_data(std::string path, std::string data, std::int32_t version = -1) {
    return request(api::set_data{std::move(path), std::move(data), version});
  }
  operation<api::changed> set_acl(std::string path, zk::acl_list acl, std::int32_t version = -1) {
    return request(api::set_acl{std::move(path), std::move(acl), version});
  }
  operation<api::done> remove(std::string path, std::int32_t version = -1) {
    return request(api::remove{std::move(path), version});
  }
  /// Fails with the error of the operation that has failed. `request(multi)` returns the results instead.
  operation<api::multi_result> commit(std::vector<api::multi::operation> operations);
  operation<api::changed> upsert(std::string path, std::string data) {
    return request(api::upsert{std::move(path), std::move(data)});
  }
  operation<api::done> ensure_path(std::string path) { return request(api::ensure_path{std::move(path)}); }
  /// `change` runs on the I/O thread, once for each attempt, and must not block.
  operation<api::changed> update(std::string path, std::function<std::optional<std::string>(const api::data&)> change) {
    return request(api::update{std::move(path), std::move(change)});
  }

  // ---- reads
  operation<api::data> get_data(std::string path) { return request(api::get_data{std::move(path)}); }
  operation<api::existing> exists(std::string path) { return request(api::exists{std::move(path)}); }
  operation<api::children> get_children(std::string path) { return request(api::get_children{std::move(path)}); }
  operation<api::acl_of> get_acl(std::string path) { return request(api::get_acl{std::move(path)}); }
  operation<api::done> sync(std::string path = "/") { return request(api::sync{std::move(path)}); }

  // ---- request types and custom actors
  operation<api::reply> call(const api::call& what) { return request(what); }
  template <class Request, class Reply>
  operation<api::typed_reply<Reply>> call(const api::typed_call<Request, Reply>& what,
                                          std::chrono::milliseconds deadline = {}) {
    return start<api::typed_reply<Reply>>(what.encoded(), deadline);
  }
  operation<api::reply> ask(std::string actor, std::string message) {
    return request(api::ask{std::move(actor), std::move(message)});
  }
  template <class Question>
  operation<api::typed_answer<typename Question::Reply>> ask(const api::typed_ask<Question>& what,
                                                             std::chrono::milliseconds deadline = {}) {
    return start<api::typed_answer<typename Question::Reply>>(what.encoded(), deadline);
  }

  // ---- subscriptions
  /// `since`: -1 from now on, 0 the current state first, otherwise all changes after that zxid. If options::max_bytes of events
  /// wait for the callback, the subscription ends with subscription_ended.
  operation<api::subscribed> subscribe(std::function<void(const api::event&)>, const std::string& path,
                                       api::scope = api::scope::subtree, zxid_t since = -1, bool with_data = true);
  /// Events that have already arrived are still delivered, before the callback of this operation.
  operation<api::done> unsubscribe(std::int64_t subscription) { return request(api::unsubscribe{subscription}); }

  // ---- the session
  operation<api::done> add_auth(std::string scheme, std::string auth) {
    return request(api::add_auth{std::move(scheme), std::move(auth)});
  }
  api::session_event session() const;
  /// Calls back with the current state, and then with every change. What the callback refers to must outlive the client.
  void on_session(std::function<void(const api::session_event&)>);
  operation<api::done> close() { return request(api::close{}); }

 private:
  friend class detail::recipe;

  template <class Value, class Request>
  operation<Value> start(const Request& what, std::chrono::milliseconds deadline) {
    auto then = std::make_shared<detail::promise<api::reply_to<Request>, Value>>(callbacks_);
    auto started = then->get_operation();
    submit(what, deadline, std::move(then));
    return started;
  }
  /// client.cpp instantiates it for each request, which keeps the engine out of this header.
  template <class Request>
  void submit(const Request&, std::chrono::milliseconds deadline, std::shared_ptr<api::completion>);

  const std::shared_ptr<detail::runtime> runtime_;
  const std::shared_ptr<detail::callback_thread> callbacks_;
  std::thread callback_thread_;
  std::thread io_thread_;
};

}  // namespace troupe::async
