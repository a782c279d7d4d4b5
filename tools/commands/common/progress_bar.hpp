#pragma once
/// How far something has come, on a terminal: one line on stderr, which goes when it is done. Elsewhere nothing is printed. As long as
/// the work has told nothing, the line says how long it has taken.

#include <signal.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

namespace troupe::tools {

/// The line alone, for work that only reads.
class progress_line {
 public:
  /// `what` it is, such as "restoring".
  explicit progress_line(std::string what);
  ~progress_line();
  progress_line(const progress_line&) = delete;
  progress_line& operator=(const progress_line&) = delete;

  /// The next part of the work begins.
  void turn_to(std::string what);
  /// `of` 0: nobody knows. Cheap enough for each znode.
  void tell(std::uint64_t done, std::uint64_t of);
  std::string what() const;

 private:
  void draw_until_over();

  mutable std::mutex mutex_;  ///< of the next three
  std::string what_;
  std::chrono::steady_clock::time_point begun_;
  bool over_ = false;
  std::condition_variable ended_;
  std::atomic<std::uint64_t> done_{0}, of_{0};
  std::thread drawer_;  ///< only on a terminal
};

/// While a progress bar exists, SIGINT, SIGTERM and SIGHUP make the next step of the work throw, so that the work removes its partial
/// results. A second SIGINT or SIGTERM ends the process at once.
class progress_bar {
 public:
  explicit progress_bar(std::string what) : line_(std::move(what)) {}

  void turn_to(std::string what) { line_.turn_to(std::move(what)); }
  /// `of` 0: nobody knows. Throws persistence::storage_error after a signal.
  void operator()(std::uint64_t done, std::uint64_t of);

 private:
  class caught_signals {
   public:
    caught_signals();
    ~caught_signals();
    caught_signals(const caught_signals&) = delete;
    caught_signals& operator=(const caught_signals&) = delete;

   private:
    struct sigaction on_interrupt_;  ///< as it was before
    struct sigaction on_terminate_;
    struct sigaction on_hangup_;
  };

  caught_signals signals_;  ///< may end the process when it goes: after the line
  progress_line line_;
};

/// What `work` returns, which is given a bar to tell. The bar is gone before the caller prints anything.
template <class Work>
auto with_progress(std::string what, const Work& work) {
  progress_bar bar(std::move(what));
  return work(std::ref(bar));
}

/// What `work` returns, which only reads, and is given a function to tell how far it is.
template <class Work>
auto while_reading(std::string what, const Work& work) {
  progress_line line(std::move(what));
  return work([&line](std::uint64_t done, std::uint64_t of) { line.tell(done, of); });
}

/// What `work` returns, which only reads and cannot tell how far it is.
template <class Work>
auto while_showing(std::string what, const Work& work) {
  const progress_line line(std::move(what));
  return work();
}

/// Call it before printing while a progress line may be on the terminal.
void erase_progress_line();

/// For those who wait between two steps.
bool was_told_to_stop();

/// "[=====>    ]  55 %, 3 s left": pure, for tests.
std::string progress_text(std::uint64_t done, std::uint64_t of, std::chrono::milliseconds since_begin);

}  // namespace troupe::tools
