#include "actors/async/callback_thread.hpp"

#include <chrono>

#include "actors/client/core/failure.hpp"

namespace troupe::async::detail {

void callback_thread::run() {
  this_thread_role = thread_role::callbacks;
  std::vector<pollfd> no_sockets;
  while (!stopped_) {
    tasks_.wait(no_sockets, -1);
    tasks_.run_tasks();
  }
  drain();
}

/// Every operation of the session has had its callback. What is left are calls on the closed client, which a retry loop makes forever.
void callback_thread::drain() {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  do {
    tasks_.run_tasks();
    if (tasks_.try_close()) return;
  } while (std::chrono::steady_clock::now() < deadline);
  write_log(
      "cancelling callbacks and coroutines that keep calling a destroyed client; end retry loops at code::closed");
  while (!tasks_.try_close()) tasks_.take_tasks();
}

void callback_thread::stop() {
  tasks_.post([this] { stopped_ = true; });
}

void callback_thread::post(std::function<void()> callback) {
  std::function<void()> guarded = [this, callback = std::move(callback)] {
    try {
      callback();
    } catch (...) {
      log("a callback threw an exception: " + describe(std::current_exception()));
    }
  };
  if (!tasks_.try_post(guarded)) guarded();
}

void callback_thread::notify(std::function<void()> callback) {
  post([this, callback = std::move(callback)] {
    if (notifies_) callback();
  });
}

void callback_thread::log(std::string line) {
  if (log_) tasks_.post([this, line = std::move(line)] { write_log(line); });
}

/// Once the client is destroyed, its log function may refer to objects that are gone, so later lines are dropped.
void callback_thread::write_log(const std::string& line) const {
  try {
    if (log_ && notifies_) log_(line);
  } catch (...) {
    troupe::client::say_on_stderr(line +
                                  "; the log function threw an exception: " + describe(std::current_exception()));
  }
}

std::string describe(const std::exception_ptr& thrown) {
  try {
    std::rethrow_exception(thrown);
  } catch (const std::exception& e) {
    return e.what();
  } catch (...) {
    return "an exception of an unknown type";
  }
}

}  // namespace troupe::async::detail
