#include "actors/client/recipes/logic/lock_state.hpp"

#include <stdexcept>

namespace troupe::recipes {

namespace {

lock_options options_of_entry(lock_options options) {
  if (options.kind == lock_kind::semaphore) options.path = child(options.path, "leases");
  return options;
}

}  // namespace

void check_lock_options(const lock_options& options) {
  checked_path(options.path);
  if (options.patience.count() < 0) throw std::invalid_argument("`patience` must not be negative");
  if (options.leases == 0) throw std::invalid_argument("`leases` must be at least 1");
  if (options.leases > 1 && options.kind != lock_kind::semaphore)
    throw std::invalid_argument("only a semaphore has several `leases`: set `kind` to lock_kind::semaphore");
}

lock_state::lock_state(surroundings& out, const lock_options& options, std::function<void()> on_lost)
    : out_(out), on_lost_(std::move(on_lost)), entry_(out, *this, options_of_entry(options)) {
  if (options.kind == lock_kind::semaphore)
    gate_.emplace(*this, lock_options{child(options.path, "locks"), options.data, options.patience});
}

void lock_state::acquire(std::chrono::milliseconds wait, acquire_handler then) {
  if (in_use())
    return then(static_cast<std::int32_t>(zk::err::bad_arguments),
                "this contender already holds or awaits the lock; release it first", {});
  acquiring_ = std::move(then);
  if (wait.count() > 0)
    timeout_ = out_.after(wait, [this] {
      timeout_ = 0;
      finish_acquire(client::code::deadline_passed,
                     "timed out: other clients held the lock, or no node accepted the connection");
      withdraw();
    });
  proceed_if_out();
}

void lock_state::release(release_handler then) {
  releasing_.push_back(std::move(then));
  holding_ = false;
  finish_acquire(client::code::cancelled);
  withdraw();
}

void lock_state::on_session(const client::session_event& change) {
  entry_.on_session(change);
  if (gate_) gate_->mutex.on_session(change);
}

void lock_state::held(zxid_t fencing, const std::string& entry) {
  holding_ = true;
  finish_acquire(0, {}, {fencing, gate_ ? "leases/" + entry : entry});
  if (gate_) gate_->mutex.leave();
}

void lock_state::lost() {
  if (std::exchange(holding_, false)) on_lost_();
}

void lock_state::left() { proceed_if_out(); }

void lock_state::refused(std::int32_t code) {
  lost();
  finish_acquire(code, entry_.too_patient() ? "`patience` is longer than the session's timeout" : "");
  for (const auto& then : std::exchange(releasing_, {})) then(code);
  withdraw();
}

void lock_state::finish_acquire(std::int32_t code, const std::string& why, const lock_held& result) {
  if (timeout_ != 0) out_.forget(std::exchange(timeout_, 0));
  if (const auto then = std::exchange(acquiring_, nullptr)) then(code, why, result);
}

void lock_state::withdraw() {
  entry_.leave();
  if (gate_) gate_->mutex.leave();
}

/// A new attempt begins only when the znodes of the last one are gone.
void lock_state::proceed_if_out() {
  if (!entry_.out() || (gate_ && !gate_->mutex.out())) return;
  for (const auto& then : std::exchange(releasing_, {})) then(0);
  if (acquiring_) (gate_ ? gate_->mutex : entry_).enter();
}

}  // namespace troupe::recipes
