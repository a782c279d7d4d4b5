#include "actors/async/operation_state.hpp"

#include "actors/async/callback_thread.hpp"

namespace troupe::async::detail {

operation_state::~operation_state() {
  if (!error_ || consumed_) return;
  const auto line = "the program ignores this error: " + describe(error_);
  callbacks_ ? callbacks_->log(line) : troupe::client::say_on_stderr(line);
}

void operation_state::finish(std::exception_ptr error) {
  std::unique_lock lock(mutex_);
  finished_ = true;
  error_ = std::move(error);
  auto next = std::exchange(next_, nullptr);
  lock.unlock();
  changed_.notify_all();
  if (next) dispatch(std::move(next));
}

void operation_state::wait() {
  std::unique_lock lock(mutex_);
  if (this_thread_role == thread_role::io)
    throw std::logic_error("get() would block the client's I/O thread: an update function must not wait for requests");
  if (this_thread_role == thread_role::callbacks && !callbacks_ && !finished_)
    throw std::logic_error(
        "get() on a task would block the callback thread, which runs that task: use co_await or then()");
  consumed_ = true;
  changed_.wait(lock, [this] { return finished_; });
}

void operation_state::call_when_finished(std::function<void()> next) {
  if (!keep_until_finished(next, false)) dispatch(std::move(next));
}

void operation_state::call_directly_when_finished(std::function<void()> next) {
  if (!keep_until_finished(next, true)) next();
}

bool operation_state::resume_when_finished(std::function<void()> next) {
  if (keep_until_finished(next, false)) return true;
  if (!callbacks_) return false;
  dispatch(std::move(next));
  return true;
}

bool operation_state::keep_until_finished(std::function<void()>& next, bool is_direct) {
  const std::lock_guard lock(mutex_);
  consumed_ = true;
  is_direct_ = is_direct;
  if (!finished_) next_ = std::move(next);
  return !finished_;
}

void operation_state::dispatch(std::function<void()> next) {
  if (callbacks_ && !is_direct_) return callbacks_->post(std::move(next));
  try {
    next();
  } catch (...) {
    troupe::client::say_on_stderr("a callback threw an exception: " + describe(std::current_exception()));
  }
}

troupe::client::failure as_failure(const std::exception_ptr& thrown) {
  if (!thrown) throw std::logic_error("error() was called on a successful result: check ok() first");
  try {
    std::rethrow_exception(thrown);
  } catch (const troupe::client::failure& error) {
    return error;
  } catch (...) {
    return {static_cast<std::int32_t>(zk::err::system_error), describe(thrown)};
  }
}

}  // namespace troupe::async::detail
