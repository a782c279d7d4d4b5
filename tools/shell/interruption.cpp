#include "tools/shell/interruption.hpp"

#include <csignal>

namespace troupe::tools::cli {

namespace {

volatile std::sig_atomic_t interruption = 0;
void remember_interruption(int) { interruption = 1; }

}  // namespace

void catch_interruptions() {
  struct sigaction action {};
  action.sa_handler = remember_interruption;  // without SA_RESTART: what waits wakes up
  ::sigaction(SIGINT, &action, nullptr);
}

bool was_interrupted() { return interruption != 0; }
void forget_interruption() { interruption = 0; }

}  // namespace troupe::tools::cli
