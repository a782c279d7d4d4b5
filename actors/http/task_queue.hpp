#pragma once
/// The threads that answer. Who comes while all are busy waits in the kernel's queue, whose length is bounded, as the descriptors of this
/// process are: httplib's own queue takes whoever comes.

#include <httplib.h>

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace troupe::http {

class task_queue final : public httplib::TaskQueue {
 public:
  task_queue(std::size_t threads, std::function<void()> when_idle) : when_idle_(std::move(when_idle)) {
    for (std::size_t i = 0; i < threads; ++i) threads_.emplace_back([this] { work(); });
  }

  /// What httplib wants to hear: nothing, or, from 0.14 on, whether the task was taken.
  using enqueued = decltype(std::declval<httplib::TaskQueue&>().enqueue(nullptr));

  /// Waits for room.
  enqueued enqueue(std::function<void()> task) override {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return tasks_.size() < threads_.size(); });
    tasks_.push_back(std::move(task));
    changed_.notify_all();
    return enqueued(true);
  }

  void shutdown() override {
    {
      const std::lock_guard lock(mutex_);
      ending_ = true;
      changed_.notify_all();
    }
    for (auto& thread : threads_) thread.join();
  }

  void on_idle() override { when_idle_(); }

 private:
  void work() {
    for (;;) {
      std::function<void()> task;
      {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [&] { return ending_ || !tasks_.empty(); });
        if (tasks_.empty()) return;
        task = std::move(tasks_.front());
        tasks_.pop_front();
        changed_.notify_all();
      }
      task();
    }
  }

  const std::function<void()> when_idle_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> tasks_;
  bool ending_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace troupe::http
