#include "cluster/commit/tenants/request_paths.hpp"

#include "cluster/commit/operation.hpp"
#include "cluster/commit/operation_table.hpp"

namespace troupe::commit {

void find_request_paths(zk::op op, std::string_view body, std::vector<std::string_view>& paths) {
  paths.clear();
  jute::reader in(body);
  if (op != zk::op::multi && op != zk::op::multi_read) {
    if (!about(op).audit.has_path) return;
    const auto path = in.ustring();
    if (in.ok()) paths.push_back(path);
    return;
  }
  operation part;
  for (;;) {
    const auto type = static_cast<zk::op>(in.i32());
    const bool done = in.boolean();
    in.i32();  // the error
    if (!in.ok() || done) return;
    if (op == zk::op::multi_read) {
      part.path = in.ustring();
      in.boolean();  // the watch
    } else if (!decode(type, in, part)) {
      return;
    }
    if (in.ok()) paths.push_back(part.path);
  }
}

}  // namespace troupe::commit
