#pragma once
/// Ctrl-C ends what runs, not the shell: whoever waits asks here, once a signal has woken him.

namespace troupe::tools::cli {

/// From now on SIGINT only wakes and is remembered.
void catch_interruptions();
bool was_interrupted();  ///< since the last `forget_interruption`
void forget_interruption();

}  // namespace troupe::tools::cli
