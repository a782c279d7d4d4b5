#include "cluster/commit/clickhouse/features.hpp"

#include <array>
#include <string>
#include <vector>

#include "cluster/commit/transaction_builder.hpp"
#include "schema/flat_message.hpp"

namespace troupe::commit {

namespace {

struct keeper_feature {
  std::string_view name;
  bool is_served;
};

constexpr std::array<keeper_feature, keeper_feature_count> feature_table{{
    {"filtered_list", true},
    {"multi_read", true},
    {"check_not_exists", true},
    {"create_if_not_exists", true},
    {"remove_recursive", true},
    {"multi_watches", true},
    {"check_stat", true},
    {"persistent_watches", false},
    {"create_with_stats", false},
    {"try_remove", true},
    {"list_with_stat_and_data", true},
    {"get_children_recursive", true},
    {"create_ttl", false},
    {"create_container", false},
}};

/// Flag 0 is the highest bit of the first byte.
std::string encode_features(const keeper_features& features) {
  std::string bytes((features.size() + 7) / 8, '\0');
  for (std::size_t i = 0; i < features.size(); ++i)
    if (features[i]) bytes[i / 8] = static_cast<char>(bytes[i / 8] | (0x80 >> (i % 8)));
  return bytes;
}

std::unique_ptr<tree::database> make_keeper_tree(const keeper_features& features) {
  const auto flags = encode_features(features);
  const auto version = std::to_string(api_version(features));
  const auto read_only = tree::canonical({{zk::perm::read, {"world", "anyone"}}});
  transaction_builder txn;
  const auto create = [&](std::string_view path, std::string_view data, std::int32_t parent_creates) {
    txn.changes.push_back({change_draft::kind::create, zk::op::create, path, data, read_only, 0, parent_creates});
  };
  create("/keeper", "", 1);
  create("/keeper/api_version", version, 1);
  create("/keeper/feature_flags", flags, 2);
  wire::flat_message message(txn.build(0, 0, 0, 0));
  auto made = std::make_unique<tree::database>();
  std::vector<tree::applied_change> applied;
  made->apply(1, message.get<wire::Transaction>(), applied);
  return made;
}

}  // namespace

keeper_features served_features() {
  keeper_features features;
  for (std::size_t i = 0; i < feature_table.size(); ++i) features[i] = feature_table[i].is_served;
  return features;
}

std::string_view feature_name(std::size_t number) { return feature_table.at(number).name; }

int api_version(const keeper_features& features) {
  constexpr std::size_t newest = 3;
  std::size_t version = 0;
  while (version < newest && features[version]) ++version;
  return static_cast<int>(version);
}

const tree::database& keeper_znodes::get() {
  if (!tree_) tree_ = make_keeper_tree(served_features());
  return *tree_;
}

}  // namespace troupe::commit
