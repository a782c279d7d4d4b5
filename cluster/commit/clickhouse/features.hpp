#pragma once
/// ClickHouse Keeper's feature flags, and the znodes below /keeper from which ClickHouse learns them.

#include <bitset>
#include <cstddef>
#include <memory>
#include <string_view>

#include "cluster/tree/database.hpp"

namespace troupe::commit {

inline constexpr std::size_t keeper_feature_count = 14;
/// By Keeper's numbers.
using keeper_features = std::bitset<keeper_feature_count>;

keeper_features served_features();
/// As the four-letter word `ftfl` prints it.
std::string_view feature_name(std::size_t number);
/// What older clients read in place of the flags: how many of the first three are set.
int api_version(const keeper_features&);

inline bool is_keeper_path(std::string_view path) { return path == "/keeper" || path.starts_with("/keeper/"); }

/// ClickHouse reads one of these after it has connected. Other applications may have their own znodes below /keeper.
inline bool announces_keeper(std::string_view path) {
  return path == "/keeper/feature_flags" || path == "/keeper/api_version";
}

/// The znodes are not replicated. They have a small tree of their own, so that every read works on them as on any znode.
class keeper_znodes {
 public:
  const tree::database& get();

 private:
  std::unique_ptr<tree::database> tree_;
};

}  // namespace troupe::commit
