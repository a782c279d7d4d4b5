#include "server/check/own_memory.hpp"

#include <format>

#include "base/base64.hpp"
#include "cluster/health/member_memory.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/wording.hpp"
#include "server/config/memory_limit.hpp"
#include "server/node/local_status.hpp"

namespace troupe::actors {

std::vector<std::string> insufficient_memory(const node_config& config, pid_t node) {
  const auto bytes = from_base64(read_local_status(node).value_or(""));
  if (!bytes || bytes->empty()) return {};
  const auto view = status::decode_status(shared_bytes::copy_of(*bytes)).view;
  const auto* own = view.report_of(view.self);
  const auto memory_bytes = config.memory_bytes != 0 ? config.memory_bytes : find_memory_limit().bytes;
  // A node that is too full already must stay able to restart, for example with somewhat more memory.
  if (own == nullptr || memory_bytes >= own->health.memory_limit_bytes) return {};
  if (!health::cannot_hold(memory_bytes, own->health.tree)) return {};
  return {std::format("the tree takes {}, which does not fit into {} of memory; raise `memory`, or delete znodes first",
                      status::size_text(own->health.tree.bytes), status::size_text(memory_bytes))};
}

}  // namespace troupe::actors
