#include "cluster/commit/tenants/tenant_matcher.hpp"

#include <algorithm>

namespace troupe::commit {

namespace {

void add_once(std::uint16_t tenant, tenant_numbers& to) {
  if (std::find(to.begin(), to.end(), tenant) == to.end()) to.push_back(tenant);
}

}  // namespace

bool is_exempt_from_limits(const tree::credentials& creds) {
  return std::any_of(creds.begin(), creds.end(),
                     [](const zk::id& id) { return id.scheme == "super" && id.name.empty(); });
}

tenant_matcher::tenant_matcher(const tenant_limits& limits) {
  constexpr std::string_view ip_scheme = "ip:";
  for (std::size_t i = 0; i < limits.size(); ++i) {
    const std::string_view name = limits[i].tenant;
    const auto number = static_cast<std::uint16_t>(i);
    if (!name.starts_with(ip_scheme)) {
      by_name_.emplace(name, number);
      if (limits[i].is_subtree()) longest_subtree_ = std::max(longest_subtree_, name.size());
    } else if (const auto prefix = tree::parse_ip_prefix(name.substr(ip_scheme.size()))) {
      by_prefix_.emplace(tree::leading_bits(*prefix, prefix->bits), number);
      prefix_lengths_.insert(prefix->bits);
    }
  }
}

void tenant_matcher::add_of_credentials(const tree::credentials& creds, tenant_numbers& to) const {
  for (const auto& id : creds) {
    if (id.scheme == "ip") {
      add_of_address(id.name, to);
      continue;
    }
    add_named(id.scheme + ":" + id.name, to);
    if (id.scheme == "digest") add_named("digest:" + id.name.substr(0, id.name.find(':')), to);
  }
}

void tenant_matcher::add_of_path(std::string_view path, tenant_numbers& to) const {
  if (!has_subtrees() || !path.starts_with('/')) return;
  add_named("/", to);
  // A client's path may have a million components, so only those that can match are looked up.
  for (std::size_t end = 2; end <= std::min(path.size(), longest_subtree_); ++end) {
    if (end == path.size() || path[end] == '/') add_named(path.substr(0, end), to);
  }
}

void tenant_matcher::add_named(std::string_view name, tenant_numbers& to) const {
  if (const auto found = by_name_.find(name); found != by_name_.end()) add_once(found->second, to);
}

void tenant_matcher::add_of_address(std::string_view text, tenant_numbers& to) const {
  const auto address = by_prefix_.empty() ? std::nullopt : tree::parse_ip_prefix(text);
  if (!address) return;
  for (const auto bits : prefix_lengths_) {
    if (bits > address->bits) return;
    const auto [first, end] = by_prefix_.equal_range(tree::leading_bits(*address, bits));
    for (auto match = first; match != end; ++match) add_once(match->second, to);
  }
}

}  // namespace troupe::commit
