#pragma once
/// The users that simulated nodes are configured with.

#include <array>
#include <filesystem>
#include <string>

#include "simulator/options.hpp"

namespace troupe::sim {

struct sasl_user {
  const char* name;
  const char* password;
};
inline constexpr std::array<sasl_user, 2> sasl_users{{{"dora", "fourth"}, {"emil", "fifth"}}};

/// A JAAS file of them, which lives in memory as long as the process.
std::filesystem::path sasl_users_file();

/// Empty: the seed has no super user.
std::string super_digest(const options&);

}  // namespace troupe::sim
