#pragma once
/// Finds the tenants to which a connection or a path belongs. A tenant is known by its position in the list of limits.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/commit/tenants/tenant_limit.hpp"
#include "cluster/tree/acl.hpp"
#include "cluster/tree/ip_prefix.hpp"

namespace troupe::commit {

using tenant_numbers = std::vector<std::uint16_t>;

/// Superusers belong to no tenant, so that no limit can lock them out.
bool is_exempt_from_limits(const tree::credentials&);

class tenant_matcher {
 public:
  tenant_matcher() = default;
  /// The limits must be valid.
  explicit tenant_matcher(const tenant_limits&);

  bool has_subtrees() const { return longest_subtree_ != 0; }

  // These append the tenants that `to` does not contain yet.
  void add_of_credentials(const tree::credentials&, tenant_numbers& to) const;
  void add_of_path(std::string_view path, tenant_numbers& to) const;

 private:
  void add_named(std::string_view name, tenant_numbers& to) const;
  void add_of_address(std::string_view address, tenant_numbers& to) const;

  std::map<std::string, std::uint16_t, std::less<>> by_name_;  ///< identities and subtrees
  std::multimap<tree::ip_prefix, std::uint16_t> by_prefix_;    ///< one prefix has several spellings
  std::set<unsigned> prefix_lengths_;
  std::size_t longest_subtree_ = 0;
};

}  // namespace troupe::commit
