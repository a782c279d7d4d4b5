#include "cluster/watch/tenant_watches.hpp"

#include <utility>

namespace troupe::watch {

bool tenant_watches::set_limits(const commit::tenant_limits& all) {
  commit::tenant_limits on_watches;
  for (const auto& limit : all) {
    if (limit.watches != 0) on_watches.push_back({.tenant = limit.tenant, .watches = limit.watches});
  }
  if (on_watches == limits_) return false;
  limits_ = std::move(on_watches);
  matcher_ = commit::tenant_matcher(limits_);
  counts_.assign(limits_.size(), 0);
  return true;
}

tenant_watches::membership tenant_watches::membership_of(const tree::credentials* creds) const {
  membership result;
  if (empty() || !creds) return result;
  result.is_exempt = commit::is_exempt_from_limits(*creds);
  if (!result.is_exempt) matcher_.add_of_credentials(*creds, result.tenants);
  return result;
}

const commit::tenant_limit* tenant_watches::exceeded_by(const membership& who, std::string_view path,
                                                        bool is_restored) {
  for (const auto tenant : tenants_of(who, path)) {
    if (std::cmp_less(counts_[tenant], limits_[tenant].watches)) continue;
    if (std::cmp_greater_equal(counts_[tenant], commit::failover_factor * limits_[tenant].watches))
      return &limits_[tenant];
    if (is_restored) continue;
    const auto renewable = who.renewable.find(tenant);
    if (renewable == who.renewable.end() || renewable->second == 0) return &limits_[tenant];
  }
  return nullptr;
}

void tenant_watches::on_added(membership& who, std::string_view path) {
  for (const auto tenant : tenants_of(who, path)) {
    ++counts_[tenant];
    const auto renewable = who.renewable.find(tenant);
    if (renewable != who.renewable.end() && renewable->second != 0) --renewable->second;
  }
}

void tenant_watches::allow_renewal(membership& who, std::string_view path) {
  for (const auto tenant : tenants_of(who, path)) ++who.renewable[tenant];
}

const commit::tenant_numbers& tenant_watches::tenants_of(const membership& who, std::string_view path) {
  if (who.is_exempt || !has_subtrees()) return who.tenants;
  matched_ = who.tenants;
  matcher_.add_of_path(path, matched_);
  return matched_;
}

}  // namespace troupe::watch
