#include "actors/extension/quarantine.hpp"

#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <fstream>
#include <memory_resource>
#include <sstream>
#include <string_view>
#include <thread>
#include <utility>

#include "base/resident_memory.hpp"

namespace troupe::actors {

namespace {

/// Its value has one name in each line.
constexpr std::string_view quarantine_variable = "_TROUPE_QUARANTINE=";
constexpr std::size_t max_variable_bytes = 16 << 10;

/// It is prepared in advance and outside the heap, which the fault may have corrupted.
struct restart_command {
  char* copy(std::string_view text) {
    auto* to = static_cast<char*>(storage.allocate(text.size() + 1, 1));
    to[text.copy(to, text.size())] = '\0';
    return to;
  }

  std::array<char, 32 << 10> buffer{};
  std::pmr::monotonic_buffer_resource storage{buffer.data(), buffer.size()};
  const char* program = nullptr;
  std::pmr::vector<char*> arguments{&storage};
  std::pmr::vector<char*> environment{&storage};
  std::array<char, max_variable_bytes> variable{};
  std::string_view quarantined;
  std::uint64_t memory_bytes = 0;
};
restart_command* prepared_restart = nullptr;
std::atomic<bool> is_stopping{false};

/// A reader of stderr that hangs must not hold up the node.
void write_last_words(std::initializer_list<std::string_view> pieces) {
  for (const auto piece : pieces) {
    pollfd output{STDERR_FILENO, POLLOUT, 0};
    if (::poll(&output, 1, 1000) != 1 || ::write(STDERR_FILENO, piece.data(), piece.size()) < 0) return;
  }
}

void restart_without(std::string_view name) {
  auto& command = *prepared_restart;
  auto* end = command.variable.data();
  if (quarantine_variable.size() + command.quarantined.size() + name.size() + 2 > max_variable_bytes) return;
  for (const auto piece : {quarantine_variable, command.quarantined, name}) end += piece.copy(end, piece.size());
  *end = '\n';
  write_last_words({"troupe: restarting with ", name, " suspended\n"});
  // The new program inherits the mask, in which the signal that is being handled is blocked.
  sigset_t blocked;
  sigemptyset(&blocked);
  for (const int held : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&blocked, held);
  ::pthread_sigmask(SIG_SETMASK, &blocked, nullptr);
  // Other threads still use the descriptors, so only a kernel before 5.11 closes them early.
  if (::close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC) != 0) ::closefrom(STDERR_FILENO + 1);
  ::execve(command.program, command.arguments.data(), command.environment.data());
  write_last_words({"troupe: cannot execute ", command.program, "; start the node again\n"});
  ::syscall(SYS_exit_group, 1);  // _Exit() would count as another crash of the plug-in.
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
  for (char** entry = environ; *entry != nullptr; ++entry) {
    if (std::string_view(*entry).starts_with(quarantine_variable))
      command.quarantined = *entry + quarantine_variable.size();
    else
      command.environment.push_back(*entry);
  }
  command.environment.push_back(command.variable.data());
  command.environment.push_back(nullptr);
  command.memory_bytes = memory_bytes;
  prepared_restart = &command;
}

void disable_quarantine() { is_stopping = true; }

bool is_quarantined(std::string_view name) {
  auto lines = prepared_restart != nullptr ? prepared_restart->quarantined : std::string_view();
  for (auto end = lines.find('\n'); end != std::string_view::npos; end = lines.find('\n')) {
    if (lines.substr(0, end) == name) return true;
    lines.remove_prefix(end + 1);
  }
  return false;
}

void report_and_quarantine(const char* cause, const char* kind, std::string_view name) {
  write_last_words({"troupe: ", cause, ": the node has crashed in the ", kind, name,
                    ". Fix the plug-in, or remove it from `plugins`\n"});
  if (prepared_restart != nullptr && !is_stopping && !is_quarantined(name)) restart_without(name);
}

void watch_memory_of_handler(pid_t thread, const std::string& request_type, std::function<bool()> is_running) {
  if (prepared_restart == nullptr) return;
  std::thread([thread, request_type, is_running = std::move(is_running)] {
    if (exhausts_memory(thread, is_running)) report_and_quarantine("out of memory", "request type ", request_type);
  }).detach();
}

}  // namespace troupe::actors
