#pragma once
/// What each tenant has used of its rates and connections on this node, and to which tenants each connection belongs.
/// Watches are counted by the watch notifier.

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/commit/connection.hpp"
#include "cluster/commit/tenants/tenant_matcher.hpp"
#include "cluster/commit/tenants/tenant_report.hpp"
#include "cluster/commit/tenants/token_bucket.hpp"

namespace troupe::commit {

class tenant_accounts {
 public:
  bool empty() const { return accounts_.empty(); }
  /// Forgets all connections. The caller enrolls them again.
  void set_limits(const tenant_limits&, std::int64_t now_ms);

  /// Counts the connection for the tenants of its present identities. If that takes a tenant past its limit on
  /// connections, the result is that tenant's limit; otherwise it is null.
  const tenant_limit* enroll(const connection&);
  /// Whether the tenants of this enrolled connection are within failover_factor of their limits on connections.
  bool has_failover_room(conn_id) const;
  void forget(conn_id);

  /// Charges the request to all its tenants, unless one of them is over a rate.
  bool try_charge(const connection&, zk::op, std::string_view body, std::int64_t now_ms);
  void charge(const connection&, zk::op, std::string_view body, std::uint64_t requests, std::uint64_t bytes);
  void refund(const connection&, zk::op, std::string_view body, std::uint64_t bytes);
  bool limits_bytes(const tenant_numbers&) const;
  /// The result is valid until the next call, and its numbers until set_limits.
  const tenant_numbers& tenants_of(const connection&, zk::op, std::string_view body);
  void take(const tenant_numbers&, std::uint64_t requests, std::uint64_t bytes);
  /// Charges one request to those of the tenants that are within their rates, and removes them from the list.
  void charge_available(tenant_numbers& unpaid, std::uint64_t bytes, std::int64_t now_ms);
  /// Counts the request as delayed for each of its tenants that is over a rate.
  void count_delay(const connection&, zk::op, std::string_view body, std::int64_t now_ms);

  std::vector<tenant_status> statuses() const;

 private:
  struct account {
    tenant_status status;
    token_bucket requests;
    token_bucket bytes;

    bool has_tokens(std::int64_t now_ms) { return requests.has_token(now_ms) && bytes.has_token(now_ms); }
  };
  struct member {
    credentials_pointer creds;  ///< from which the rest was derived
    tenant_numbers tenants;
    bool is_exempt = false;
  };

  tenant_matcher matcher_;
  std::vector<account> accounts_;
  std::unordered_map<conn_id, member> members_;
  // These are members only to keep their capacity.
  tenant_numbers matched_;
  std::vector<std::string_view> paths_;
};

}  // namespace troupe::commit
