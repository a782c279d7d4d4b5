#pragma once
/// How the built-in request types look at a znode without copying its data.

#include "cluster/extension/request_type.hpp"

namespace troupe::extension {

struct znode_summary {
  std::int32_t version = 0;
  session_id ephemeral_owner = 0;
  std::int64_t child_count = 0;
  std::size_t data_bytes = 0;
};

inline znode_summary summary_of(const znode& node) {
  return {node.version, node.ephemeral_owner, node.child_count, node.data.size()};
}

/// A second base of the contexts that a node gives to the built-in types. It is not a part of what plug-ins can rely on.
class has_summaries {
 public:
  virtual std::optional<znode_summary> summary(std::string_view path) = 0;

 protected:
  ~has_summaries() = default;
};

/// Checks and counts like `request_context::get`.
inline std::optional<znode_summary> get_summary(request_context& tree, std::string_view path) {
  if (auto* summaries = dynamic_cast<has_summaries*>(&tree)) return summaries->summary(path);
  return tree.get(path).transform(summary_of);
}

}  // namespace troupe::extension
