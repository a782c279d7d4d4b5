#pragma once
/// What the commit processor counts about its clients' traffic.

#include <cstddef>
#include <string_view>

#include "cluster/commit/tenants/tenant_accounts.hpp"
#include "cluster/commit/tenants/usage_counter.hpp"

namespace troupe::commit {

struct tenant_meters {
  tenant_accounts accounts;
  usage_counter top;

  void on_read_reply(const connection& client, zk::op op, std::string_view body, std::size_t bytes) {
    top.on_read_reply(*client.creds, op, body, bytes);
    if (!accounts.empty()) accounts.charge(client, op, body, 0, bytes);
  }
};

}  // namespace troupe::commit
