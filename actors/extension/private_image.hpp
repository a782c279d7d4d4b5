#pragma once
/// Makes a loaded shared object independent of its file. Overwriting a mapped file replaces the running code, and even discards the
/// process's changes to the object's variables. Loading a copy instead would break libraries that are found by $ORIGIN.

namespace troupe {

/// `base` is the address at which the object is loaded. None of its code may run meanwhile. Throws std::runtime_error.
void detach_from_file(const void* base);

}  // namespace troupe
