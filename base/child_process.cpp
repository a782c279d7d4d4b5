#include "base/child_process.hpp"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <system_error>

namespace troupe {
namespace {

/// Owns the two argument objects of posix_spawn.
struct spawn_setup {
  spawn_setup() {
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawnattr_init(&attributes);
  }
  ~spawn_setup() {
    ::posix_spawn_file_actions_destroy(&actions);
    ::posix_spawnattr_destroy(&attributes);
  }
  spawn_setup(const spawn_setup&) = delete;
  spawn_setup& operator=(const spawn_setup&) = delete;

  /// These two return 0 or an error number, as the posix_spawn functions do.
  int redirect(int source, int target) {
    if (source == spawn_options::inherit) return 0;
    if (source != spawn_options::null_device) return ::posix_spawn_file_actions_adddup2(&actions, source, target);
    return ::posix_spawn_file_actions_addopen(&actions, target, "/dev/null", O_RDWR, 0);
  }

  int reset_signals_and_isolate(spawn_options::isolation isolate) {
    sigset_t signals;
    ::sigemptyset(&signals);
    ::posix_spawnattr_setsigmask(&attributes, &signals);
    ::sigfillset(&signals);
    ::posix_spawnattr_setsigdefault(&attributes, &signals);
    int flags = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF;
    if (isolate == spawn_options::isolation::process_group) flags |= POSIX_SPAWN_SETPGROUP;
    if (isolate == spawn_options::isolation::session) flags |= POSIX_SPAWN_SETSID;
    return ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags));
  }

  posix_spawn_file_actions_t actions{};
  posix_spawnattr_t attributes{};
};

}  // namespace

pid_t spawn_process(const spawn_options& options) {
  const auto check = [&](int error) {
    if (error != 0) throw std::system_error(error, std::generic_category(), "cannot start " + options.program);
  };
  spawn_setup setup;
  check(setup.redirect(options.input, STDIN_FILENO));
  check(setup.redirect(options.output, STDOUT_FILENO));
  check(setup.redirect(options.errors, STDERR_FILENO));
  // O_CLOEXEC is not enough: LMDB opens data.mdb without it.
  check(::posix_spawn_file_actions_addclosefrom_np(&setup.actions, STDERR_FILENO + 1));
  if (!options.directory.empty())
    check(::posix_spawn_file_actions_addchdir_np(&setup.actions, options.directory.c_str()));
  check(setup.reset_signals_and_isolate(options.isolate));

  auto words = options.arguments;  // posix_spawn takes mutable strings
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  auto added = options.variables;
  std::vector<char*> variables;
  variables.reserve(added.size());
  for (auto& variable : added) variables.push_back(variable.data());
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    const std::string_view text = *inherited;
    const auto replaces = [&](const std::string& one) { return text.starts_with(one.substr(0, one.find('=') + 1)); };
    if (std::ranges::none_of(added, replaces)) variables.push_back(*inherited);
  }
  variables.push_back(nullptr);
  pid_t child = 0;
  check(::posix_spawn(&child, options.program.c_str(), &setup.actions, &setup.attributes, arguments.data(),
                      variables.data()));
  return child;
}

std::string exit_status_text(int status) {
  return WIFEXITED(status) ? "exit code " + std::to_string(WEXITSTATUS(status))
                           : "signal " + std::to_string(WTERMSIG(status));
}

}  // namespace troupe
