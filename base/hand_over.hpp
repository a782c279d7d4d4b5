#pragma once
/// A row of things that one thread makes and the caller's uses, in their order: reading beside building.

#include <condition_variable>
#include <deque>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

namespace troupe::persistence {

template <class T>
class made_ahead {
 public:
  using give = std::function<void(T)>;
  using maker = std::function<void(const give&)>;

  /// `make` runs in a thread of its own. Its `give` waits while enough is waiting to be used. Throws std::system_error if there
  /// can be no thread.
  explicit made_ahead(maker make) : thread_([this, make = std::move(make)] { run(make); }) {}
  /// What is still being made is given up.
  ~made_ahead() {
    {
      const std::lock_guard hold(mutex_);
      unwanted_ = true;
    }
    changed_.notify_all();
    thread_.join();
  }
  made_ahead(const made_ahead&) = delete;
  made_ahead& operator=(const made_ahead&) = delete;

  /// Nothing at the end. Throws what `make` threw.
  std::optional<T> next() {
    std::unique_lock hold(mutex_);
    changed_.wait(hold, [this] { return ended_ || !waiting_.empty(); });
    if (waiting_.empty()) {
      if (failure_) std::rethrow_exception(failure_);
      return {};
    }
    std::optional<T> out(std::move(waiting_.front()));
    waiting_.pop_front();
    hold.unlock();
    changed_.notify_all();
    return out;
  }

 private:
  struct given_up {};
  static constexpr std::size_t most_waiting = 4;

  void run(const maker& make) {
    std::exception_ptr failure;
    try {
      make([this](T thing) { put(std::move(thing)); });
    } catch (const given_up&) {
    } catch (...) {
      failure = std::current_exception();
    }
    {
      const std::lock_guard hold(mutex_);
      failure_ = failure;
      ended_ = true;
    }
    changed_.notify_all();
  }
  void put(T thing) {
    {
      std::unique_lock hold(mutex_);
      changed_.wait(hold, [this] { return unwanted_ || waiting_.size() < most_waiting; });
      if (unwanted_) throw given_up();
      waiting_.push_back(std::move(thing));
    }
    changed_.notify_all();
  }

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<T> waiting_;
  std::exception_ptr failure_;
  bool ended_ = false, unwanted_ = false;
  std::thread thread_;  ///< last: it uses the others
};

/// `use` is called here with everything that `make` gives. `apart`: it is made in a thread of its own, which only much work is
/// worth; where there can be none, it is made here as well.
template <class T>
void hand_over(bool apart, const typename made_ahead<T>::maker& make, const std::function<void(T)>& use) {
  std::unique_ptr<made_ahead<T>> things;
  if (apart) try {
      things = std::make_unique<made_ahead<T>>(make);
    } catch (const std::system_error&) {
    }
  if (!things) return make(use);
  while (auto thing = things->next()) use(std::move(*thing));
}

}  // namespace troupe::persistence
