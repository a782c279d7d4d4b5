#include "actors/extension/quarantine.hpp"

#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <memory_resource>
#include <span>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>

#include "base/resident_memory.hpp"

namespace troupe::actors {

namespace {

using std::chrono::steady_clock;

/// Each line of its value has the time of a crash, a space, and a name.
constexpr std::string_view history_variable = "_TROUPE_CRASHES=";
constexpr const char* report_variable = "_TROUPE_CRASH_REPORT";
constexpr std::chrono::seconds first_suspension{10};
constexpr std::chrono::hours longest_memory{1};

struct recorded_crash {
  steady_clock::time_point time;
  std::string_view name;
};

/// It is prepared in advance and outside the heap, which the fault may have corrupted.
struct restart_command {
  char* copy(std::string_view text) {
    auto* to = static_cast<char*>(storage.allocate(text.size() + 1, 1));
    to[text.copy(to, text.size())] = '\0';
    return to;
  }

  void add_to_history(const recorded_crash& one) {
    append(history, "{} {}\n", one.time.time_since_epoch().count(), one.name);
  }

  /// Cuts off what does not fit before the last null byte.
  template <class... Values>
  static void append(std::span<char> to, fmt::format_string<const Values&...> format, const Values&... values) {
    const auto free = to.subspan(std::strlen(to.data()) + 1);
    fmt::format_to_n(free.data() - 1, free.size(), format, values...);
  }

  std::array<char, 32 << 10> buffer{};
  std::pmr::monotonic_buffer_resource storage{buffer.data(), buffer.size()};
  const char* program = nullptr;
  std::pmr::vector<char*> arguments{&storage};
  std::pmr::vector<char*> environment{&storage};
  std::pmr::vector<recorded_crash> crashes{&storage};
  std::array<char, 64 << 10> history{};
  std::array<char, 2 * max_backtrace_bytes> report{};
  std::uint64_t memory_bytes = 0;
};
restart_command* prepared_restart = nullptr;
std::atomic<bool> is_stopping{false};
std::atomic<bool> is_restarting{false};

void read_history(const char* lines, restart_command& command) {
  std::istringstream text(lines);
  steady_clock::rep ticks = 0;
  for (std::string name; std::getline(text >> ticks >> std::ws, name);) {
    const steady_clock::time_point time(steady_clock::duration{ticks});
    if (steady_clock::now() - time > longest_memory) continue;
    command.crashes.push_back({time, command.copy(name)});
    command.add_to_history(command.crashes.back());
  }
}

/// A reader of stderr that hangs must not hold up the node.
void write_last_words(std::initializer_list<std::string_view> pieces) {
  for (const auto piece : pieces) {
    pollfd output{STDERR_FILENO, POLLOUT, 0};
    if (::poll(&output, 1, 1000) != 1 || ::write(STDERR_FILENO, piece.data(), piece.size()) < 0) return;
  }
}

[[noreturn]] void restart(std::string_view report) {
  auto& command = *prepared_restart;
  restart_command::append(command.report, "{}={}", report_variable, report);
  // The new program inherits the mask, and handles these signals once it runs.
  sigset_t blocked;
  sigemptyset(&blocked);
  for (const int held : {SIGTERM, SIGINT, SIGHUP, SIGQUIT}) sigaddset(&blocked, held);
  ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
  // Other threads still use the descriptors, so only a kernel before 5.11 closes them early.
  if (::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) != 0) ::closefrom(STDERR_FILENO + 1);
  ::execve(command.program, command.arguments.data(), command.environment.data());
  write_last_words({"troupe: ", report, "troupe: cannot execute ", command.program, "; start the node again\n"});
  for (;;) ::syscall(SYS_exit_group, 1);  // _Exit() would count as another crash of the plug-in.
}

std::string page_faults_of(pid_t thread) {
  constexpr int fields_after_name = 8;
  std::string text;
  std::getline(std::ifstream("/proc/self/task/" + std::to_string(thread) + "/stat"), text);
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  for (int i = 0; i < fields_after_name; ++i) fields >> text;
  return text;
}

/// The kernel counts no memory for a thread, so the handler is charged with the growth of the process while it touches new pages.
bool exhausts_memory(pid_t thread, const std::function<bool()>& is_running) {
  constexpr std::int64_t tolerated_bytes = 8 << 20;
  const auto limit = static_cast<std::int64_t>(prepared_restart->memory_bytes);
  auto resident = static_cast<std::int64_t>(resident_memory_bytes());
  auto faults = page_faults_of(thread);
  for (std::int64_t taken = 0; taken <= std::max(limit - resident, tolerated_bytes);) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    if (!is_running()) return false;
    const auto before = std::exchange(resident, static_cast<std::int64_t>(resident_memory_bytes()));
    const auto faults_before = std::exchange(faults, page_faults_of(thread));
    if (faults != faults_before || resident < before) taken = std::max<std::int64_t>(0, taken + resident - before);
  }
  return true;
}

}  // namespace

void enable_quarantine(const std::string& program, const std::vector<std::string>& words, std::uint64_t memory_bytes) {
  static restart_command command;
  command.program = command.copy(program);
  for (const auto& word : words) command.arguments.push_back(command.copy(word));
  command.arguments.push_back(nullptr);
  restart_command::append(command.history, "{}", history_variable);
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (std::string_view(*entry).starts_with(history_variable))
      read_history(*entry + history_variable.size(), command);
    else
      command.environment.push_back(*entry);
  }
  command.environment.push_back(command.history.data());
  command.environment.push_back(command.report.data());
  command.environment.push_back(nullptr);
  command.memory_bytes = memory_bytes;
  prepared_restart = &command;
}

void disable_quarantine() { is_stopping = true; }

std::string take_crash_report() {
  const char* value = std::getenv(report_variable);
  std::string report = value != nullptr ? value : "";
  ::unsetenv(report_variable);
  return report;
}

crash_history recent_crashes(std::string_view name) {
  crash_history found;
  if (prepared_restart == nullptr) return found;
  steady_clock::duration suspension = first_suspension;
  for (const auto& one : prepared_restart->crashes) {
    if (!name.empty() && one.name != name) continue;
    found = {one.time, one.time + suspension};
    suspension = std::min<steady_clock::duration>(4 * suspension, longest_memory);
  }
  return found;
}

void report_and_quarantine(const char* cause, const char* kind, std::string_view name, std::string_view backtrace) {
  std::array<char, max_backtrace_bytes + 1024> report{};
  restart_command::append(report,
                          "{}: the node has crashed in the {} {}. Fix the plug-in, or remove it from `plugins`\n{}",
                          cause, kind, name, backtrace);
  const auto now = steady_clock::now();
  if (prepared_restart != nullptr && !is_stopping && now >= recent_crashes(name).suspended_until) {
    while (is_restarting.exchange(true)) ::pause();  // Another thread has crashed first, and its restart ends this one.
    prepared_restart->add_to_history({now, name});
    restart(report.data());
  }
  write_last_words({"troupe: ", report.data()});
}

void watch_memory_of_handler(pid_t thread, const std::string& request_type, std::function<bool()> is_running) {
  if (prepared_restart == nullptr) return;
  std::thread([thread, request_type, is_running = std::move(is_running)] {
    if (exhausts_memory(thread, is_running)) report_and_quarantine("out of memory", "request type", request_type, "");
  }).detach();
}

}  // namespace troupe::actors
