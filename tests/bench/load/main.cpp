/// zkload: a load generator for servers that speak ZooKeeper's client protocol, which verifies what it measures. Replies must come
/// in the order of the requests, zxids must not go back within a session, errors must be the expected ones, a value that is read
/// must have been written to that key, two readers of one version must see one value, and no session may see a key's version go
/// back. Everything else is a violation. `zkload --help` has the modes and the options.

#include <sys/prctl.h>
#include <sys/resource.h>

#include <map>
#include <string>

#include "modes.hpp"

int main(int argc, char** argv) {
  using namespace zkload;
  options o = parse_options(argc, argv);
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
  prctl(PR_SET_TIMERSLACK, 1);  // an open loop sends on time
  const std::map<std::string, int (*)(options)> modes = {{"load", run_load},
                                                         {"fill", run_fill},
                                                         {"sessions", run_sessions},
                                                         {"watch-fanout", run_watches},
                                                         {"ephemeral-churn", run_churn},
                                                         {"failover", run_failover},
                                                         {"stale-reads", run_stale_reads},
                                                         {"wait-read", run_wait_read},
                                                         {"directory", run_directory},
                                                         {"workload", run_workload},
                                                         {"ephemerals", run_ephemerals}};
  return modes.at(o.mode)(o);
}
