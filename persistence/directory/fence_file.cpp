#include "persistence/directory/fence_file.hpp"

#include <string>

#include "base/hex.hpp"
#include "persistence/directory/known_ensemble_id.hpp"

namespace troupe::persistence {

namespace {

constexpr auto fence_file = "fenced";
constexpr std::size_t fence_node_digits = 2;

std::string fence_prefix(std::uint64_t ensemble_id) { return to_hex_digits(ensemble_id, 16) + ' '; }

}  // namespace

node_id read_fence(const std::filesystem::path& directory, medium& on) {
  if (!on.exists(directory / fence_file)) return 0;
  const auto stored = on.open(directory / fence_file, medium::mode::read);
  const auto prefix = fence_prefix(history_without_log(directory, on).id);
  const auto text = stored ? stored->read_at(prefix.size() + fence_node_digits, 0) : std::string();
  if (!text.starts_with(prefix)) return 0;
  return static_cast<node_id>(parse_hex_digits(text.substr(prefix.size())).value_or(0));
}

void write_fence(const std::filesystem::path& directory, std::uint64_t ensemble_id, node_id recovered, medium& on) {
  on.replace(directory / fence_file, fence_prefix(ensemble_id) + to_hex_digits(recovered, fence_node_digits) + '\n');
}

}  // namespace troupe::persistence
