#include "tools/commands/backup/process_id.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <system_error>

namespace troupe::tools {

namespace {

/// LMDB registers a reader by locking the byte at its process id. LMDB itself reports a lock file that cannot be opened.
bool has_reader_with_our_id(const std::filesystem::path& tables) {
  const int file = ::open((tables / "lock.mdb").c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  struct flock lock {};
  lock.l_type = F_WRLCK;
  lock.l_whence = SEEK_SET;
  lock.l_start = ::getpid();
  lock.l_len = 1;
  const bool is_locked = ::fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
  ::close(file);
  return is_locked;
}

[[noreturn]] void exit_with_child(pid_t child, const sigset_t& blocked) {
  constexpr int signal_exit_base = 128;
  int status = 0;
  while (::waitpid(child, &status, WNOHANG) != child) {
    siginfo_t info{};
    const int number = ::sigwaitinfo(&blocked, &info);
    // The terminal signals the child too.
    if (number > 0 && number != SIGCHLD && info.si_code != SI_KERNEL) ::kill(child, number);
  }
  std::_Exit(WIFEXITED(status) ? WEXITSTATUS(status) : signal_exit_base + WTERMSIG(status));
}

void continue_in_child() {
  sigset_t blocked;
  sigset_t before;
  ::sigemptyset(&blocked);
  for (const int number : {SIGCHLD, SIGHUP, SIGINT, SIGTERM}) ::sigaddset(&blocked, number);
  static_cast<void>(std::signal(SIGCHLD, SIG_DFL));
  ::sigprocmask(SIG_BLOCK, &blocked, &before);
  const pid_t child = ::fork();
  if (child < 0)
    throw std::system_error(errno, std::generic_category(), "cannot start a process to read the node's data");
  if (child > 0) exit_with_child(child, blocked);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::sigprocmask(SIG_SETMASK, &before, nullptr);
}

}  // namespace

void take_free_process_id(const std::filesystem::path& data) {
  constexpr int max_attempts = 8;
  for (int attempt = 0; attempt < max_attempts; ++attempt) {
    // A node that is stopped now would need the id 1 when its container starts.
    if (::getpid() != 1 && !has_reader_with_our_id(data / "log") && !has_reader_with_our_id(data / "state")) return;
    continue_in_child();
  }
}

}  // namespace troupe::tools
