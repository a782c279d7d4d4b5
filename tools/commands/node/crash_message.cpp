#include "tools/commands/node/crash_message.hpp"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <exception>
#include <string>
#include <string_view>

#include "base/thread_limit.hpp"
#include "persistence/directory/small_files.hpp"
#include "tools/commands/node/patient_write.hpp"

namespace troupe::tools {
namespace {

/// Never freed: a handler may run while the process is on its way out.
const std::string* words = nullptr;
const std::string* crash_note = nullptr;
const std::array<std::string, 2>* store_folders = nullptr;

/// A write to a mapped file is SIGBUS if the file system cannot give it a block. Only an attempt shows a quota.
bool is_full(const std::string& folder) {
  static constexpr std::array<char, 64 << 10> block{1};
  const int probe = ::open(folder.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  if (probe >= 0) {
    // The first write may be a short one, without an error.
    const bool is_written =
        ::write(probe, block.data(), block.size()) >= 0 && ::write(probe, block.data(), block.size()) >= 0;
    const int error = errno;
    ::close(probe);
    errno = is_written ? 0 : error;
  }
  return errno == ENOSPC || errno == EDQUOT;
}

/// A full disk is not a bug, so the node ends as after any failed write.
void exit_if_disk_is_full() {
  for (const auto& folder : *store_folders) {
    if (!is_full(folder)) continue;
    for (auto piece : {std::string_view("troupe: stopping: "), std::string_view(folder),
                       std::string_view(": the disk or a quota is full: free space, then start again\n")})
      if (!write_patiently(STDERR_FILENO, piece)) break;
    ::_exit(1);
  }
}

std::string_view name_of(int signal) {
  switch (signal) {
    case SIGBUS:
      return "troupe: SIGBUS (a mapped file is unreadable or truncated): ";
    case SIGSEGV:
      return "troupe: SIGSEGV: ";
    default:
      return "troupe: SIGABRT: ";
  }
}

/// Calls only what may be called within a signal handler.
void on_signal(int signal) {
  ::open(crash_note->c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (signal == SIGBUS) exit_if_disk_is_full();
  for (auto piece : {name_of(signal), std::string_view(*words)})
    if (!write_patiently(STDERR_FILENO, piece)) break;
  ::raise(signal);  // waits until we return; its default action is in place again
}

/// If one thread of a pool fails to start, the destructor of the others calls std::terminate, which hides the exception.
void exit_if_threads_are_limited() {
  if (can_start_threads(1)) return;
  for (auto piece : {std::string_view("troupe: stopping: "), thread_limit_message, std::string_view("\n")})
    if (!write_patiently(STDERR_FILENO, piece)) break;
  ::_exit(1);
}

/// In the place of the library's own, which waits for whoever reads, in one thread, while all others go on.
[[noreturn]] void on_terminate() {
  exit_if_threads_are_limited();
  auto say = [](std::string_view what) {
    for (auto piece : {std::string_view("troupe: uncaught exception: "), what, std::string_view("\n")})
      if (!write_patiently(STDERR_FILENO, piece)) break;
  };
  try {
    if (std::current_exception()) std::rethrow_exception(std::current_exception());
    say("std::terminate");
  } catch (const std::exception& e) {
    say(e.what());
  } catch (...) {
    say("of an unknown type");
  }
  std::abort();
}

}  // namespace

void explain_crashes(const std::filesystem::path& data_directory) {
  crash_note = new std::string(data_directory / persistence::crash_file);
  store_folders =
      new std::array<std::string, 2>{(data_directory / "log").string(), (data_directory / "state").string()};
  words =
      new std::string("the node has crashed. Start it again: it then checks the files in " + data_directory.string() +
                      " and logs any corruption. If it finds none, this is a bug in Troupe; please report it\n");
  std::set_terminate(on_terminate);
  struct sigaction action = {};
  action.sa_handler = on_signal;
  action.sa_flags = static_cast<int>(SA_RESETHAND);
  sigemptyset(&action.sa_mask);
  for (int signal : {SIGSEGV, SIGBUS, SIGABRT}) {
    struct sigaction before = {};
    ::sigaction(signal, nullptr, &before);
    if (before.sa_handler == SIG_DFL) ::sigaction(signal, &action, nullptr);  // else a sanitizer has more to say
  }
}

}  // namespace troupe::tools
