#include "tools/deployment/remote/remote_machine.hpp"

#include <sys/wait.h>

#include <algorithm>
#include <format>

#include "base/child_process.hpp"
#include "base/printable.hpp"

namespace troupe::tools::deployment {

namespace {

constexpr int exit_of_timeout = 124;
constexpr int exit_of_ssh = 255;

/// sudo may record its input and its output, so secrets pass through $files, a private folder in memory. The login shell may be of any
/// kind, so it only starts sh.
std::string with_private_folder(const std::string& script) {
  return "sh -c 'files=$(mktemp -d -p /dev/shm troupe.XXXXXXXXXX) || exit; trap \"rm -rf $files\" EXIT; "
         "trap exit HUP INT PIPE TERM; " +
         script + "'";
}

bool has_exit_code(const program_result& result, int code) {
  return WIFEXITED(result.status) && WEXITSTATUS(result.status) == code;
}

}  // namespace

program_result run_on(const std::string& host, const std::string& shell_line, const ssh_limits& limits,
                      const std::string& input) {
  constexpr int max_silence_s = 60;
  const std::string marker = "output of troupe:";
  const auto silence_s = std::min(limits.timeout_s, max_silence_s);
  // ssh gives up after one interval more than ServerAliveCountMax. A terminal would corrupt the input, so -T refuses one.
  // With --foreground, ssh can ask for a passphrase, and gets Ctrl-C.
  auto result = run_program({"timeout", "--foreground", std::to_string(limits.total_s), "ssh", "-T",
                             "-oConnectTimeout=" + std::to_string(silence_s),
                             "-oServerAliveInterval=" + std::to_string(std::max(silence_s / 3, 1)),
                             "-oServerAliveCountMax=2", host, "echo " + marker + "; " + shell_line},
                            input);
  if (const auto at = result.output.find(marker + "\n"); at != std::string::npos)
    result.output.erase(0, at + marker.size() + 1);
  else if (result.status == 0)
    result.status = W_EXITCODE(1, 0);  // The login shell has not run the command.
  return result;
}

std::string apply_shell_line(const std::string& options, const std::string& program) {
  return with_private_folder(std::format(
      "tar -xpmf - --no-same-owner -C $files && sudo {} apply --from=$files{} < /dev/null", program, options));
}

std::string fetch_shell_line(std::size_t max_bytes) {
  return with_private_folder(
      std::format("touch $files/all && sudo tar -cf $files/all -C /etc/troupe . && head -c {} $files/all", max_bytes));
}

bool is_unreachable(const program_result& result) {
  return has_exit_code(result, exit_of_ssh) || has_exit_code(result, exit_of_timeout);
}

std::string ssh_failure(const std::string& host, const program_result& result) {
  constexpr std::size_t max_shown = 300;
  if (has_exit_code(result, exit_of_ssh)) return host + ": ssh has failed, or the machine does not answer";
  if (has_exit_code(result, exit_of_timeout))
    return host + ": the command has not ended in time, so the machine or one of its file systems may hang";
  const auto shown =
      result.output.empty() ? "" : ", and has printed '" + printable(result.output.substr(0, max_shown)) + "'";
  return host + ": the command has ended with " + exit_status_text(result.status) + shown +
         ". The machine needs Troupe's package, and a sudo that demands neither a password nor a terminal "
         "(`requiretty`)";
}

}  // namespace troupe::tools::deployment
