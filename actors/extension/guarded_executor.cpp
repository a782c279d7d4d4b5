#include "actors/extension/guarded_executor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <atomic>
#include <caf/send.hpp>
#include <chrono>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <optional>

#include "actors/admin/extension_board.hpp"
#include "actors/extension/crash_trap.hpp"
#include "actors/extension/handler_clock.hpp"
#include "actors/extension/quarantine.hpp"
#include "actors/messages.hpp"
#include "base/net/io/event_based_actor.hpp"
#include "base/work.hpp"
#include "cluster/extension/forwarding_context.hpp"

namespace troupe::actors {

using extension::continuation;
using extension::outcome;
using extension::request_context;
using extension::request_failed;
using zk::err;

namespace {

constexpr std::chrono::milliseconds sampling_interval{1};
/// The node does not wait longer than this, beyond the type's limit, for a handler that computes, gets no CPU or waits for a disk.
constexpr std::chrono::seconds longest_overtime{1};
/// A shorter suspension is not a finding.
constexpr std::chrono::seconds lasting_suspension{2};
/// A shorter call cannot take much memory.
constexpr std::chrono::milliseconds unwatched_time{10};
const auto process_start = extension_board::clock::now();

/// Each thread counts its own work, but the caller and the worker spend one budget, so they pass the count to each other.
/// To lower the count, the unsigned difference wraps around.
void set_work_done(std::uint64_t units) { count_work(units - work_done()); }

outcome timeout_of(const extension::registered& type) {
  return {err::request_timeout, "the handler took longer than " + std::to_string(type.about.bounds.time_ms) + " ms"};
}

class request_type_actor : public io::event_based_actor {
 public:
  explicit request_type_actor(caf::actor_config& cfg) : io::event_based_actor(cfg) {}
  caf::behavior make_behavior() override {
    return {unbox([](boxed<std::function<void()>>& work) { run_on_handler_stack(*work); })};
  }
  const char* name() const override { return "request type"; }
};

}  // namespace

/// One version of a type. A handler that does not return keeps it alive.
struct guarded_executor::type_state {
  extension::registered type;
  std::string label;  ///< NAME@VERSION
  extension_board* board = nullptr;
  std::atomic<bool> is_stuck{false};
  extension_board::clock::time_point suspended_until;  ///< after a crash

  void publish(status::extension_state state, std::chrono::seconds delay = {}) const {
    if (board != nullptr)
      board->set({status::extension_kind::request_type, label, state}, extension_board::clock::now() + delay);
  }

  /// Empty if the type is not suspended.
  std::string suspension_text() const {
    if (is_stuck) return "request type '" + type.about.name + "' is suspended: an earlier request is still running";
    const auto left = std::chrono::ceil<std::chrono::seconds>(suspended_until - extension_board::clock::now());
    if (left.count() <= 0) return {};
    return fmt::format("request type {} has crashed this node, and is suspended here for {} more seconds", label,
                       left.count());
  }
};

struct guarded_executor::worker {
  caf::actor handle;
  std::atomic<bool> is_stuck{false};
};

/// The calls that one worker runs while the caller waits. Only the worker touches the caller's data, until the batch is done or the
/// caller leaves a handler behind that has exceeded its time. The caller never does that during an access to the tree.
class guarded_executor::batch : public std::enable_shared_from_this<batch> {
 public:
  batch(const guarded_executor& executor, std::shared_ptr<worker> runner, const continuation& proceed)
      : executor_(executor), worker_(std::move(runner)), proceed_(proceed), work_(work_done()) {}

  /// In the worker's thread.
  void serve(const extension::call* next) {
    clock_.emplace();
    set_work_done(work_);
    try {
      while (next != nullptr) {
        auto result = run_handler(*next);
        if (!result) return;
        count_work(work_between_clock_readings);  // Nothing counts what a handler computes, so the clock must be read.
        next = executor_.skip_suspended(proceed_(std::move(*result)), proceed_);
      }
    } catch (...) {
      failure_ = std::current_exception();
    }
    {
      const std::lock_guard hold(lock_);
      work_ = work_done();
      is_done_ = true;
    }
    ended_.notify_one();
  }

  /// In the caller's thread. Returns the type whose handler was left behind, or null if the batch is done.
  std::shared_ptr<const type_state> await() {
    std::unique_lock hold(lock_);
    while (!wait_for_end(hold)) {
      if (!running_ || !exceeds_time(hold)) continue;
      is_gate_open_ = false;
      worker_->is_stuck = true;
      running_->is_stuck = true;
      running_->publish(status::extension_state::stuck, lasting_suspension);
      watch_memory();
      break;
    }
    set_work_done(work_);
    if (is_done_ && failure_) std::rethrow_exception(std::exchange(failure_, nullptr));
    return running_;
  }

 private:
  /// The handler holds the lock during each access to the tree, so that the caller can go on only between two of them.
  struct gate {
    batch& owner;

    template <class F>
    decltype(auto) access(F&& f) {
      const std::lock_guard hold(owner.lock_);
      if (!owner.is_gate_open_) throw request_failed(err::request_timeout, "this request has exceeded its time limit");
      return f();
    }
  };

  /// Returns nothing if the caller has left this handler behind.
  std::optional<outcome> run_handler(const extension::call& call) {
    const auto state = executor_.types_.at(call.type.position);
    request_ = call.request;
    extension::forwarding_context<gate> context(call.context, gate{*this});
    {
      const std::lock_guard hold(lock_);
      running_ = state;
      ++calls_;
      is_gate_open_ = true;
      work_ = work_done();
    }
    auto result = [&] {
      const blame_scope blamed(state->label);
      return extension::perform(*state->type.type, state->type.about.bounds, request_, context);
    }();
    const std::lock_guard hold(lock_);
    running_ = nullptr;
    if (!state->is_stuck) return is_gate_open_ ? std::move(result) : timeout_of(state->type);
    state->publish(status::extension_state::working);
    worker_->is_stuck = false;  // before the type may be called again
    state->is_stuck = false;
    return std::nullopt;
  }

  bool wait_for_end(std::unique_lock<std::mutex>& hold) {
    return ended_.wait_for(hold, sampling_interval, [this] { return is_done_; });
  }

  bool runs(std::uint64_t call) const { return running_ && calls_ == call; }

  /// Watches the running handler. False if it returns, and true if the caller must go on without it.
  /// Closes the gate when the handler's time is over. A handler that still computes then may be overwriting memory on its way to a
  /// crash, so the node serves nobody until that handler returns or sleeps.
  bool exceeds_time(std::unique_lock<std::mutex>& hold) {
    const auto call = calls_;
    const std::chrono::milliseconds limit(running_->type.about.bounds.time_ms);
    clock_->restart();
    for (std::chrono::milliseconds waited{0}; waited < limit + longest_overtime; waited += sampling_interval) {
      if (wait_for_end(hold) || !runs(call)) return false;
      hold.unlock();  // Otherwise the handler would be found asleep at the gate.
      const auto used = clock_->sample(sampling_interval);
      const bool may_be_left = used >= limit && clock_->is_asleep();
      hold.lock();
      if (!runs(call)) return false;
      if (may_be_left) return true;
      if (used >= limit) is_gate_open_ = false;
      if (used >= unwatched_time) watch_memory();
    }
    return true;
  }

  /// The caller holds the lock.
  void watch_memory() {
    if (std::exchange(memory_watched_for_, calls_) == calls_) return;
    watch_memory_of_handler(clock_->thread(), running_->label, [self = shared_from_this(), call = calls_] {
      const std::lock_guard hold(self->lock_);
      return self->runs(call);
    });
  }

  const guarded_executor& executor_;
  const std::shared_ptr<worker> worker_;
  const continuation& proceed_;
  std::string request_;                 ///< A copy, because a handler that is left behind still reads it.
  std::optional<handler_clock> clock_;  ///< The worker sets it before its first call. Then only the caller uses it.
  std::exception_ptr failure_;          ///< of the continuation
  std::uint64_t memory_watched_for_ = 0;

  std::mutex lock_;  ///< guards what follows
  std::condition_variable ended_;
  std::shared_ptr<type_state> running_;  ///< Null between two handlers.
  std::uint64_t calls_ = 0;              ///< begun so far
  bool is_gate_open_ = false;
  bool is_done_ = false;
  std::uint64_t work_;  ///< the caller's count (base/work.hpp)
};

guarded_executor::guarded_executor(caf::actor_system& system, const extension::registry& known,
                                   extension_board* board) {
  for (const auto& type : known.list()) {
    auto& state = types_.emplace_back();
    if (type.ours) continue;
    state = std::make_shared<type_state>();
    state->type = type;
    state->label = type.about.name + "@" + std::to_string(type.about.version);
    state->board = board;
    // A node that takes long to load its tree must still spend most of its time serving.
    if (const auto crashes = recent_crashes(state->label); crashes.last)
      state->suspended_until = crashes.suspended_until + 4 * (extension_board::clock::now() - process_start);
    const status::extension_report suspended{status::extension_kind::request_type, state->label,
                                             status::extension_state::crashed};
    if (board != nullptr) board->set(suspended, {}, state->suspended_until);
    if (const auto text = state->suspension_text(); !text.empty()) spdlog::error(text);
    workers_.push_back(std::make_shared<worker>());
    workers_.back()->handle = system.spawn<request_type_actor, caf::detached>();
  }
}

guarded_executor::~guarded_executor() {
  for (const auto& one : workers_) caf::anon_send_exit(one->handle, caf::exit_reason::user_shutdown);
}

std::size_t guarded_executor::stuck() const {
  return static_cast<std::size_t>(std::ranges::count_if(types_, [](const auto& one) { return one && one->is_stuck; }));
}

const extension::call* guarded_executor::skip_suspended(const extension::call* next,
                                                        const continuation& proceed) const {
  while (next != nullptr) {
    auto text = types_.at(next->type.position)->suspension_text();
    if (text.empty()) break;
    next = proceed({err::system_error, std::move(text)});
  }
  return next;
}

void guarded_executor::run_batch(const extension::call& first, const continuation& proceed) {
  for (const auto* next = skip_suspended(&first, proceed); next != nullptr;) {
    const auto& idle = *std::ranges::find_if(workers_, [](const auto& one) { return !one->is_stuck; });
    const auto handed = std::make_shared<batch>(*this, idle, proceed);
    caf::anon_send(idle->handle, box(std::function<void()>([handed, next] { handed->serve(next); })));
    const auto left_behind = handed->await();
    if (!left_behind) return;
    const auto& about = left_behind->type.about;
    spdlog::warn(fmt::format("request type '{}' did not return within {} ms: suspended until it does", about.name,
                             about.bounds.time_ms));
    next = skip_suspended(proceed(timeout_of(left_behind->type)), proceed);
  }
}

}  // namespace troupe::actors
