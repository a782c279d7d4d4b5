#pragma once
/// The limits in force: those of the node's configuration, and those in the znode `limits_path`. If both name a tenant,
/// the znode's entry applies.

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/commit/tenants/tenant_limit.hpp"
#include "cluster/tree/database.hpp"

namespace troupe::commit {

class limit_source {
 public:
  explicit limit_source(tenant_limits configured) : configured_(std::move(configured)) {}

  void set_configured(tenant_limits configured) {
    configured_ = std::move(configured);
    parsed_zxid_ = -1;
  }
  /// The limits in force, if they have changed since the last call.
  std::optional<tenant_limits> poll(const tree::database&, std::vector<std::string>& warnings);

 private:
  tenant_limits configured_;
  tenant_limits in_force_;
  zxid_t parsed_zxid_ = -1;  ///< the znode's mzxid; 0 if there is no znode
};

}  // namespace troupe::commit
