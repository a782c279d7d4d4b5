#include "tools/commands/common/progress_bar.hpp"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cstdio>

#include "persistence/store/log_store.hpp"

namespace troupe::tools {

namespace {

constexpr auto redraw_every = std::chrono::milliseconds(200);
constexpr std::size_t width = 30;
constexpr auto erase_line = "\r\x1b[K";

std::atomic<bool> told_to_stop{false};

/// Returns what the signal did before. One that was ignored stays so.
struct sigaction stop_at(int number) {
  struct sigaction before {};
  ::sigaction(number, nullptr, &before);
  struct sigaction action {};
  action.sa_handler = [](int) { told_to_stop = true; };
  // A lost terminal causes two hangups, one from the shell and one from the kernel. The second must not end the cleanup.
  action.sa_flags = number == SIGHUP ? SA_RESTART : static_cast<int>(SA_RESETHAND | SA_RESTART);
  if (before.sa_handler != SIG_IGN) ::sigaction(number, &action, nullptr);
  return before;
}

}  // namespace

void erase_progress_line() {
  if (::isatty(STDERR_FILENO) != 0) std::fputs(erase_line, stderr);
}

bool was_told_to_stop() { return told_to_stop; }

std::string progress_text(std::uint64_t done, std::uint64_t of, std::chrono::milliseconds since_begin) {
  if (of == 0 && done == 0) return "for " + std::to_string(since_begin / std::chrono::seconds(1)) + " s";
  if (of == 0) return std::to_string(done >> 20) + " MiB";
  done = std::min(done, of);
  const auto filled = static_cast<std::size_t>(static_cast<double>(done) / static_cast<double>(of) * width);
  std::string out =
      "[" + std::string(filled, '=') + std::string(width - filled, ' ') + "] " + std::to_string(done * 100 / of) + " %";
  if (done == 0 || done == of || since_begin < std::chrono::seconds(1)) return out;
  const auto left =
      static_cast<double>(since_begin.count()) * static_cast<double>(of - done) / static_cast<double>(done) / 1000.0;
  return out + ", " + std::to_string(static_cast<std::uint64_t>(left) + 1) + " s left";
}

progress_line::progress_line(std::string what) : what_(std::move(what)), begun_(std::chrono::steady_clock::now()) {
  if (::isatty(STDERR_FILENO) != 0) drawer_ = std::thread([this] { draw_until_over(); });
}

progress_line::~progress_line() {
  if (!drawer_.joinable()) return;
  {
    const std::lock_guard hold(mutex_);
    over_ = true;
  }
  ended_.notify_one();
  drawer_.join();
}

void progress_line::turn_to(std::string what) {
  const std::lock_guard hold(mutex_);
  what_ = std::move(what);
  begun_ = std::chrono::steady_clock::now();
  tell(0, 0);
}

void progress_line::tell(std::uint64_t done, std::uint64_t of) {
  done_.store(done, std::memory_order_relaxed);
  of_.store(of, std::memory_order_relaxed);
}

std::string progress_line::what() const {
  const std::lock_guard hold(mutex_);
  return what_;
}

/// Past std::cerr, which would flush std::cout from this thread.
void progress_line::draw_until_over() {
  sigset_t all;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);  // they are for the thread that works, which may wait in a system call
  std::unique_lock hold(mutex_);
  bool drawn = false;
  while (!ended_.wait_for(hold, redraw_every, [this] { return over_; })) {
    const auto since = std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begun_);
    const auto line = erase_line + what_ + " " + progress_text(done_, of_, since);
    std::fputs(line.c_str(), stderr);
    drawn = true;
  }
  if (drawn) std::fputs(erase_line, stderr);
}

progress_bar::caught_signals::caught_signals()
    : on_interrupt_(stop_at(SIGINT)), on_terminate_(stop_at(SIGTERM)), on_hangup_(stop_at(SIGHUP)) {}

progress_bar::caught_signals::~caught_signals() {
  ::sigaction(SIGINT, &on_interrupt_, nullptr);
  ::sigaction(SIGTERM, &on_terminate_, nullptr);
  ::sigaction(SIGHUP, &on_hangup_, nullptr);
  // The signal came behind the last step: the work is whole, and what would follow it is not wanted.
  if (told_to_stop && std::uncaught_exceptions() == 0) ::raise(SIGTERM);
}

void progress_bar::operator()(std::uint64_t done, std::uint64_t of) {
  if (told_to_stop) throw persistence::storage_error(line_.what() + ": interrupted; no partial result is left");
  line_.tell(done, of);
}

}  // namespace troupe::tools
