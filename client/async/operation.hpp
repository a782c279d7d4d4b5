#pragma once
/// An operation is a request or a coroutine that has already started. Take its result once, in one of four ways:
///
///     zk.get_data("/a").then([](async::result<client::data> read) { ... });
///     client::data read = co_await zk.get_data("/a");
///     client::data read = zk.get_data("/a").get();
///     std::future<client::data> read = zk.get_data("/a").future();
///
/// Dropping an operation does not cancel it. If it then fails, the error is logged.

#include <coroutine>
#include <future>
#include <optional>
#include <type_traits>
#include <utility>

#include "client/async/operation_state.hpp"

// g++ 12 destroys the temporaries of a co_await expression twice. An older clang keeps the variables of await_suspend in the frame.
#if defined(__clang__) ? __clang_major__ < 19 : __GNUC__ < 13
#error "This compiler miscompiles coroutines, which corrupts memory. Build the program with GCC 16."
#endif

namespace troupe::async {

using troupe::client::failure;

namespace detail {

template <class T>
struct shared_state : operation_state {
  using operation_state::operation_state;
  T take() {
    if (error()) std::rethrow_exception(error());
    if constexpr (!std::is_void_v<T>) return std::move(*value);
  }
  std::optional<std::conditional_t<std::is_void_v<T>, bool, T>> value;
};

struct task_promise {};

template <class T>
struct coroutine_result {
  void return_value(T value) { state->value.emplace(std::move(value)); }
  std::shared_ptr<shared_state<T>> state = std::make_shared<shared_state<T>>();
};

template <>
struct coroutine_result<void> {
  void return_void() {}
  std::shared_ptr<shared_state<void>> state = std::make_shared<shared_state<void>>();
};

}  // namespace detail

/// What a callback receives: a value or an error.
template <class T>
class result {
 public:
  explicit result(std::shared_ptr<detail::shared_state<T>> state) : state_(std::move(state)) {}

  bool ok() const { return !state_->error(); }
  explicit operator bool() const { return ok(); }
  failure error() const { return detail::as_failure(state_->error()); }
  /// Throws the error, if there is one.
  std::add_lvalue_reference_t<T> value() const {
    if (!ok()) std::rethrow_exception(state_->error());
    if constexpr (!std::is_void_v<T>) return *state_->value;
  }
  T* operator->() const { return &value(); }

 private:
  std::shared_ptr<detail::shared_state<T>> state_;
};

template <class T>
class operation {
 public:
  explicit operation(std::shared_ptr<detail::shared_state<T>> state) : state_(std::move(state)) {}
  operation(operation&&) noexcept = default;
  operation& operator=(operation&&) noexcept = default;

  /// Calls `callback(result<T>)` on the client's callback thread. The callback may be move-only.
  /// A task belongs to no client: if it has finished already, the calling thread runs the callback.
  template <std::invocable<result<T>> Callback>
  void then(Callback callback) {
    const auto state = consume();
    state->call_when_finished(
        [state, kept = std::make_shared<Callback>(std::move(callback))] { (*kept)(result<T>(state)); });
  }

  /// Waits for the value, or throws the error.
  T get() {
    const auto state = consume();
    state->wait();
    return state->take();
  }

  std::future<T> future() {
    const auto state = consume();
    const auto promise = std::make_shared<std::promise<T>>();
    auto out = promise->get_future();
    state->call_directly_when_finished([state, promise] {
      if (state->error()) return promise->set_exception(state->error());
      if constexpr (std::is_void_v<T>)
        promise->set_value();
      else
        promise->set_value(state->take());
    });
    return out;
  }

  /// Works in any coroutine type. The coroutine resumes on the client's callback thread.
  auto operator co_await() { return awaiter(consume()); }

  struct promise_type : detail::task_promise, detail::coroutine_result<T> {
    /// Destroys the frame first, so that no argument of the coroutine outlives a caller's get().
    struct final_awaiter : std::suspend_always {
      void await_suspend(std::coroutine_handle<promise_type> frame) const noexcept {
        const auto finished = frame.promise().state;
        const auto error = frame.promise().thrown;
        frame.destroy();
        finished->finish(error);
      }
    };

    promise_type() = default;
    operation get_return_object() { return operation(this->state); }
    std::suspend_never initial_suspend() noexcept { return {}; }
    final_awaiter final_suspend() noexcept { return {}; }
    void unhandled_exception() { thrown = std::current_exception(); }

    std::exception_ptr thrown;
  };

 private:
  class awaiter {
   public:
    explicit awaiter(std::shared_ptr<detail::shared_state<T>> state) : state_(std::move(state)) {}
    bool await_ready() const { return false; }
    /// Another thread may resume the coroutine and destroy its frame before this returns, so nothing here may live in that frame.
    template <class Promise>
    bool await_suspend(std::coroutine_handle<Promise> caller) const {
      std::shared_ptr<detail::operation_state> task;
      if constexpr (std::is_base_of_v<detail::task_promise, Promise>) task = caller.promise().state;
      return std::shared_ptr(state_)->resume_when_finished(caller, std::move(task));
    }
    T await_resume() const { return state_->take(); }

   private:
    std::shared_ptr<detail::shared_state<T>> state_;
  };

  std::shared_ptr<detail::shared_state<T>> consume() {
    if (!state_)
      throw std::logic_error(
          "the result of this operation was already taken: use then(), get(), future() or co_await only once");
    return std::move(state_);
  }

  std::shared_ptr<detail::shared_state<T>> state_;
};

/// The return type of a coroutine. The coroutine starts when it is called.
template <class T = void>
using task = operation<T>;

}  // namespace troupe::async
