#include "client/testing/test_certificates.hpp"

#include <sys/wait.h>
#include <unistd.h>

#include <stdexcept>

#include "base/child_process.hpp"

namespace troupe::testing {

const client::tls_files& test_certificates::of(const std::string& name) {
  if (const auto found = issued_.find(name); found != issued_.end()) return found->second;
  const auto pid =
      spawn_process({.program = executable_,
                     .arguments = {"troupe", "certs", "--dir=" + directory_.string(), "--server-auth", "--", name},
                     .input = spawn_options::null_device,
                     .output = spawn_options::null_device});
  int status = 0;
  TEMP_FAILURE_RETRY(::waitpid(pid, &status, 0));
  const auto file = directory_ / (name + ".pem");
  if (status != 0 || !exists(file))
    throw std::runtime_error("cannot issue the test certificate '" + name + "': `troupe certs` ended with " +
                             exit_status_text(status) + " and has not written " + file.string());
  return issued_[name] = {.authorities = directory_ / "ca.pem", .certificate = file};
}

}  // namespace troupe::testing
