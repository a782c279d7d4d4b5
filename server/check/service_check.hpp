#pragma once
/// The restart check of files that are not installed yet, in a job with the settings of troupe.service.

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "server/check/restart_check.hpp"
#include "server/check/service_job.hpp"

namespace troupe::actors {

/// The only argument of the job, which reads a check_request from stdin.
inline constexpr auto check_request_option = "--check-request";

/// The fields without a comment are those of check_options.
struct check_request {
  std::string node_conf{};  ///< a text that stands for /etc/troupe/node.conf; empty: the job reads that file
  std::vector<std::string> settings{};  ///< as of --set
  bool creates_data_dir = false;
  bool replaces_server = false;          ///< a process that does not use the data directory holds ports now
  std::set<std::uint16_t> held_ports{};  ///< of that process; empty: any port may be one of them
  bool asks_peers = true;
  bool reports_revoked_peers = false;
  bool checks_repository = true;
  bool is_only_repository = false;  ///< check_as_service sets it for its second job

  check_options options() const;
};

/// A file system that does not answer causes an error after `timeout_s`. Throws as run_as_service does.
check_result check_as_service(check_request, const std::vector<bound_folder>&, int timeout_s);

/// The main function of the job.
int answer_check_request();

}  // namespace troupe::actors
