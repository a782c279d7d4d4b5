#include "persistence/backup/worker.hpp"

#include <algorithm>
#include <utility>

#include "base/clock.hpp"

namespace troupe::backup {

worker::worker(std::function<store()> open, node_files node, const keeper_settings& settings,
               keeper_callbacks callbacks, archive_state known)
    : open_(std::move(open)),
      node_(std::move(node)),
      settings_(settings),
      callbacks_(std::move(callbacks)),
      state_(std::move(known)) {}

void worker::step(zxid_t committed, bool observe_only) {
  const auto wait_ms = retry_ms_ - callbacks_.now_ms();
  if (wait_ms > 0 && wait_ms <= settings_.longest_retry_ms) return;  // a longer wait means that the clock was set back
  retry_ms_ = 0;
  try {
    if (!keeper_) start_keeper();
    if (observe_only)
      keeper_->observe(committed);
    else
      keeper_->work(committed);
  } catch (const std::exception& e) {
    callbacks_.check_cancelled();
    ++state_.consecutive_failures;
    retry_ms_ = callbacks_.now_ms() + std::min(pause_after(state_.consecutive_failures), settings_.longest_retry_ms);
    note_failure(e.what());
    auto state = keeper_ ? keeper_->state() : state_;
    state.unavailable = state.unavailable || !keeper_;
    state.busy = false;
    report(std::move(state));
    return;
  }
  warn_of_age();
  auto state = keeper_->state();
  if (state_.problem.empty() || state.unavailable || state.failed_verifications != 0 || keeper_->now().test_requested) {
    state_.consecutive_failures = 0;
    return;
  }
  callbacks_.log({severity::info, "backups work again"});
  state_.consecutive_failures = 0;
  state_.problem.clear();
  last_warning_.clear();
  report(std::move(state));
}

void worker::start_keeper() {
  store_.emplace(open_());
  auto callbacks = callbacks_;
  callbacks.report = [this](const archive_state& state) { report(state); };
  callbacks.failed = [this](const std::string& why) {
    note_failure(why);
    callbacks_.report(state_);
  };
  keeper_.emplace(*store_, node_, settings_, std::move(callbacks), state_);
}

void worker::note_failure(const std::string& why) {
  constexpr std::uint64_t repeat_every = 10;
  ++state_.failures;
  state_.problem = why;
  if (why == last_warning_ && state_.failures % repeat_every != 0) return;
  last_warning_ = why;
  callbacks_.log({severity::warning, why});
}

void worker::report(archive_state state) {
  state.failures = state_.failures;
  state.consecutive_failures = state_.consecutive_failures;
  state.problem = state_.problem;
  state_ = std::move(state);
  callbacks_.report(state_);
}

void worker::warn_of_age() {
  constexpr std::int64_t warn_again_ms = std::int64_t{6} * 3600 * 1000;
  const auto now_ms = callbacks_.now_ms();
  const bool overdue = state_.verified_ms != 0 && (now_ms - state_.verified_ms) / 2 >= settings_.when.prove_every_ms;
  if (!overdue || now_ms < age_warning_ms_) return;
  age_warning_ms_ = now_ms + warn_again_ms;
  callbacks_.log({severity::warning, "no restore test has passed since " + utc_text(state_.verified_ms)});
}

}  // namespace troupe::backup
