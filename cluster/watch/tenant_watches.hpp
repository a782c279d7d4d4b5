#pragma once
/// Counts the watches of the tenants that have a limit on them.
///
/// A limit stops growth only. Clients restore their watches after a reconnect and renew those that have fired, and
/// cannot do without either. Both may therefore take a tenant past its limit, up to commit::failover_factor.

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "cluster/commit/tenants/tenant_matcher.hpp"

namespace troupe::watch {

class tenant_watches {
 public:
  /// The tenants of one connection.
  struct membership {
    commit::tenant_numbers tenants;
    bool is_exempt = false;                            ///< its watches count for no subtree either
    std::map<std::uint16_t, std::uint64_t> renewable;  ///< by tenant: watches that have ended and were not replaced
  };

  bool empty() const { return limits_.empty(); }
  bool has_subtrees() const { return matcher_.has_subtrees(); }
  /// True if the limits on watches have changed. All counts are then 0, and all memberships are invalid.
  bool set_limits(const commit::tenant_limits&);
  /// `creds` may be null.
  membership membership_of(const tree::credentials* creds) const;

  /// The limit that one more watch would exceed, or null.
  const commit::tenant_limit* exceeded_by(const membership&, std::string_view path, bool is_restored);
  void on_added(membership&, std::string_view path);
  /// A watch has fired or was removed, so the connection may set another one.
  void allow_renewal(membership&, std::string_view path);
  /// With an empty path, only the connection's tenants are counted.
  void count(const membership& who, std::string_view path, std::int64_t difference) {
    if (empty()) return;
    for (const auto tenant : tenants_of(who, path)) counts_[tenant] += difference;
  }

 private:
  /// Valid until the next call.
  const commit::tenant_numbers& tenants_of(const membership&, std::string_view path);

  commit::tenant_limits limits_;
  commit::tenant_matcher matcher_;
  std::vector<std::int64_t> counts_;
  commit::tenant_numbers matched_;
};

}  // namespace troupe::watch
