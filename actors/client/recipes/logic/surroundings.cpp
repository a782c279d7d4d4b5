#include "actors/client/recipes/logic/surroundings.hpp"

#include <random>
#include <stdexcept>

#include "base/hex.hpp"

namespace troupe::recipes {

std::string random_token() {
  std::random_device random;
  std::string out;
  for (int i = 0; i < 4; ++i) out += to_hex_digits(random(), 8);
  return out;
}

std::string checked_path(std::string path) {
  const bool whole =
      path.starts_with('/') && (path.size() == 1 || !path.ends_with('/')) && path.find("//") == path.npos;
  if (!whole) throw std::invalid_argument("'" + path + "' is not a znode path such as /app/lock");
  return path;
}

}  // namespace troupe::recipes
