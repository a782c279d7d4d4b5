#include "actors/async/callback_thread.hpp"

#include "actors/client/core/failure.hpp"

namespace troupe::async::detail {

void callback_thread::run() {
  this_thread_role = thread_role::callbacks;
  std::vector<pollfd> no_sockets;
  while (!stopped_) {
    tasks_.wait(no_sockets, -1);
    tasks_.run_tasks();
  }
  tasks_.close();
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

/// Once the client is destroyed, its log function may refer to objects that are gone, so later lines are dropped.
void callback_thread::log(std::string line) {
  if (!log_) return;
  tasks_.post([this, line = std::move(line)] {
    try {
      if (notifies_) log_(line);
    } catch (...) {
      troupe::client::say_on_stderr(line +
                                    "; the log function threw an exception: " + describe(std::current_exception()));
    }
  });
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
