#pragma once
/// Blocking code that lets virtual time pass. It has a thread for its stack, which runs only while the simulator's thread waits.

#include <condition_variable>
#include <exception>
#include <functional>
#include <mutex>
#include <thread>

namespace troupe::sim {

class suspendable {
 public:
  explicit suspendable(std::function<void()> body) : body_(std::move(body)) {}
  /// Unwinds a suspended body by an exception that is not a std::exception.
  ~suspendable();
  suspendable(const suspendable&) = delete;

  /// Runs the body until it suspends itself, or ends (true). Throws what the body throws.
  bool resume();
  /// Called by the body.
  void suspend();

 private:
  struct killed {};
  void run();
  void give_turn(bool to_body);
  void await_turn(bool of_body);

  std::function<void()> body_;
  std::mutex mutex_;
  std::condition_variable turn_changed_;
  bool body_runs_ = false;
  bool ended_ = false;
  bool killed_ = false;
  std::exception_ptr failure_;
  std::thread thread_;
};

}  // namespace troupe::sim
