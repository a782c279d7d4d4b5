#include "simulator/suspendable.hpp"

namespace troupe::sim {

suspendable::~suspendable() {
  if (!thread_.joinable()) return;
  killed_ = true;
  give_turn(true);
  thread_.join();
}

bool suspendable::resume() {
  give_turn(true);
  if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  await_turn(false);
  if (failure_) std::rethrow_exception(failure_);
  return ended_;
}

void suspendable::suspend() {
  give_turn(false);
  await_turn(true);
  if (killed_) throw killed{};
}

void suspendable::run() {
  try {
    body_();
  } catch (...) {
    failure_ = std::current_exception();
  }
  ended_ = true;
  give_turn(false);
}

void suspendable::give_turn(bool to_body) {
  {
    const std::lock_guard hold(mutex_);
    body_runs_ = to_body;
  }
  turn_changed_.notify_one();
}

void suspendable::await_turn(bool of_body) {
  std::unique_lock hold(mutex_);
  turn_changed_.wait(hold, [&] { return body_runs_ == of_body; });
}

}  // namespace troupe::sim
