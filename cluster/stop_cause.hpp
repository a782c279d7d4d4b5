#pragma once
/// Why a node stops itself, if its installation does not suit its ensemble.

#include <cstdint>
#include <stdexcept>

namespace troupe {

enum class stop_cause : std::uint8_t { other, release_too_old, tree_exceeds_memory };

/// The ensemble has reached a feature level that this release does not know.
class unknown_level : public std::runtime_error {
 public:
  using runtime_error::runtime_error;
};

}  // namespace troupe
