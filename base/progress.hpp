#pragma once
/// How work that takes long tells how far it has come.

#include <algorithm>
#include <cstdint>
#include <functional>

namespace troupe::persistence {

/// How far something has come, of how much (0: nobody knows). May throw, which ends it.
using progress = std::function<void(std::uint64_t done, std::uint64_t of)>;
inline void no_progress(std::uint64_t, std::uint64_t) {}

/// For the part `index`, from 0, of work that has `parts` of about the same length. `whole` outlives it.
inline progress part_of(const progress& whole, std::uint64_t index, std::uint64_t parts) {
  return [&whole, index, parts](std::uint64_t done, std::uint64_t of) {
    constexpr std::uint64_t steps = 1000;
    whole(index * steps + (of == 0 ? 0 : std::min(done, of) * steps / of), parts * steps);
  };
}

}  // namespace troupe::persistence
