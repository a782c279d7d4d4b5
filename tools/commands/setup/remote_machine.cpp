#include "tools/commands/setup/remote_machine.hpp"

#include <sys/wait.h>

#include <algorithm>

#include "base/child_process.hpp"
#include "base/printable.hpp"

namespace troupe::tools::setup {

namespace {

constexpr int exit_of_timeout = 124;
constexpr int exit_of_ssh = 255;

bool has_exit_code(const program_result& result, int code) {
  return WIFEXITED(result.status) && WEXITSTATUS(result.status) == code;
}

}  // namespace

program_result run_on(const std::string& host, const std::string& shell_line, const ssh_limits& limits,
                      const std::string& input) {
  constexpr int max_silence_s = 60;
  const auto silence_s = std::min(limits.timeout_s, max_silence_s);
  // ssh gives up after one interval more than ServerAliveCountMax. A terminal would corrupt the input, so -T refuses one.
  // With --foreground, ssh can ask for a passphrase, and gets Ctrl-C.
  return run_program({"timeout", "--foreground", std::to_string(limits.total_s), "ssh", "-T",
                      "-oConnectTimeout=" + std::to_string(silence_s),
                      "-oServerAliveInterval=" + std::to_string(std::max(silence_s / 3, 1)), "-oServerAliveCountMax=2",
                      host, shell_line},
                     input);
}

/// sudo may record its input, so the secrets reach `troupe apply` in a private folder in memory. `echo` ends the line of a greeting.
/// The login shell may be of any kind, so it only starts sh.
std::string apply_shell_line(const std::string& options) {
  return "sh -c 'echo; files=$(mktemp -d -p /dev/shm troupe.XXXXXXXXXX) || exit; trap \"rm -rf $files\" EXIT; "
         "trap exit HUP INT PIPE TERM; tar -xpmf - --no-same-owner -C $files && sudo troupe apply --from=$files" +
         options + " < /dev/null'";
}

bool is_unreachable(const program_result& result) {
  return has_exit_code(result, exit_of_ssh) || has_exit_code(result, exit_of_timeout);
}

std::string ssh_failure(const std::string& host, const program_result& result) {
  constexpr std::size_t max_shown = 300;
  if (has_exit_code(result, exit_of_ssh)) return host + ": ssh has failed, or the machine does not answer";
  if (has_exit_code(result, exit_of_timeout))
    return host + ": the command has not ended in time, so the machine or one of its file systems may hang";
  const auto begin = result.output.find_first_not_of('\n');
  const auto shown =
      begin == std::string::npos ? "" : ", and has printed '" + printable(result.output.substr(begin, max_shown)) + "'";
  return host + ": the command has ended with " + exit_status_text(result.status) + shown +
         ". The machine needs Troupe's package, and a sudo that demands neither a password nor a terminal "
         "(`requiretty`)";
}

}  // namespace troupe::tools::setup
