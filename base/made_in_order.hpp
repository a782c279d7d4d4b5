#pragma once
/// Many pieces of work that several threads do, the caller's among them, and whose results the caller uses in their order.

#include <condition_variable>
#include <cstdint>
#include <exception>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace troupe::persistence {

/// `Piece` says what is to be done, `Result` is what came of it and what is left: pieces that take the place of this one,
/// behind it. So a piece that turns out to be large can be shared.
template <class Piece, class Result>
class made_in_order {
 public:
  struct made {
    Result result;
    std::vector<Piece> rest;
  };
  using maker = std::function<made(std::size_t thread, const Piece&)>;

  /// `make` runs in the caller's thread, which is number 0, and in up to `helpers` more: fewer where there can be none.
  /// Only the first `max_ahead` unused pieces are begun, which limits the memory of the results.
  made_in_order(const std::vector<Piece>& pieces, std::size_t helpers, maker make, std::size_t max_ahead = SIZE_MAX)
      : make_(std::move(make)), max_ahead_(max_ahead) {
    for (const auto& p : pieces) work_.push_back({p, state::waiting, {}, {}});
    try {
      for (std::size_t i = 1; i <= helpers; ++i) threads_.emplace_back([this, i] { help(i); });
    } catch (const std::system_error&) {
    }
  }
  /// What nobody has begun is given up.
  ~made_in_order() {
    {
      const std::lock_guard hold(mutex_);
      unwanted_ = true;
    }
    changed_.notify_all();
    for (auto& t : threads_) t.join();
  }
  made_in_order(const made_in_order&) = delete;
  made_in_order& operator=(const made_in_order&) = delete;

  /// Throws what `make` or `use` threw, the first in order. Makes what is missing itself instead of waiting, if there is any.
  void use(const std::function<void(Result)>& use) {
    std::unique_lock hold(mutex_);
    while (!work_.empty()) {
      if (auto& first = work_.front(); first.now == state::done) {
        if (first.failure) std::rethrow_exception(first.failure);
        auto result = std::move(*first.result);
        work_.pop_front();
        hold.unlock();
        changed_.notify_one();
        use(std::move(result));
        hold.lock();
      } else if (!make_next(0, hold)) {
        changed_.wait(hold);
      }
    }
  }

 private:
  enum class state { waiting, being_made, done };
  struct item {
    Piece piece;
    state now;
    std::optional<Result> result;
    std::exception_ptr failure;
  };

  /// False: nobody has to begin anything now.
  bool make_next(std::size_t thread, std::unique_lock<std::mutex>& hold) {
    auto at = work_.begin();
    std::size_t ahead = 0;
    for (; at != work_.end() && at->now != state::waiting; ++at) ++ahead;
    if (at == work_.end() || ahead >= max_ahead_) return false;
    at->now = state::being_made;
    hold.unlock();
    std::optional<made> out;
    std::exception_ptr failure;
    try {
      out = make_(thread, at->piece);
    } catch (...) {
      failure = std::current_exception();
    }
    hold.lock();
    if (out) {
      at->result = std::move(out->result);
      auto behind = std::next(at);
      for (auto& p : out->rest) work_.insert(behind, {std::move(p), state::waiting, {}, {}});
    }
    at->failure = failure;
    at->now = state::done;
    changed_.notify_all();
    return true;
  }

  void help(std::size_t thread) {
    std::unique_lock hold(mutex_);
    while (!unwanted_ && !work_.empty())
      if (!make_next(thread, hold)) changed_.wait(hold);
  }

  maker make_;
  std::size_t max_ahead_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::list<item> work_;  ///< a list: what is being made stays where it is
  bool unwanted_ = false;
  std::vector<std::thread> threads_;  ///< last: they use the others
};

}  // namespace troupe::persistence
