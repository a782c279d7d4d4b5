#pragma once
/// Lets systemd run a program with the settings of troupe.service and its drop-ins: the user, the groups, the environment and the
/// sandbox. Only root can do that.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace troupe::actors {

/// A folder that the job sees at another place.
struct bound_folder {
  std::filesystem::path source;
  std::filesystem::path target;  ///< has no character that a unit file would have to quote
  bool is_writable = false;
};

struct service_job {
  std::filesystem::path program{};  ///< empty: the caller's own program, even if the service cannot reach its place
  std::vector<std::string> arguments{};
  std::string input{};
  std::vector<bound_folder> folders{};
  int timeout_s = 0;
};

struct job_result {
  int exit_code = 0;
  std::string output{};
  std::string errors{};
};

/// Whether systemd runs, and has the unit.
bool has_packaged_service();

/// Nothing if the job has not ended in time. Throws std::runtime_error if systemd cannot start it, or if a signal ends it.
std::optional<job_result> run_as_service(const service_job&);

/// Whether this process is such a job.
bool is_service_job();

}  // namespace troupe::actors
