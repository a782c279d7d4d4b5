#pragma once
/// A node may have got keys by flags that a command lacks. The file alone then describes another node than the one that has the data.

#include "tools/commands/common/node_source.hpp"

namespace troupe::tools {

/// For commands that replace a node's data. Throws usage_error if that data, or the node of this container, contradicts `config`.
void require_configuration_of_node(const node_source&, const node_config& config);

}  // namespace troupe::tools
