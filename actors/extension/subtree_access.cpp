#include "actors/extension/subtree_access.hpp"

#include <algorithm>
#include <ranges>
#include <stdexcept>

#include "actors/extension/actor_callers.hpp"

namespace troupe::actors {

namespace {

tree::acl_ref acl_from_canonical(std::string_view acl) {
  if (acl.empty()) return nullptr;
  jute::reader in(acl);
  return std::make_shared<const tree::indexed_acl>(zk::read_acl(in));
}

}  // namespace

void subtree_access::add(const std::string& path, std::string_view acl, session_id owner) {
  if (acls_.empty()) usual_acl_ = acl;
  auto counted = acls_.find(acl);
  if (counted == acls_.end()) counted = acls_.emplace(acl, counted_acl{acl_from_canonical(acl)}).first;
  ++counted->second.znodes;
  if (owner != 0 || acl != usual_acl_) unusual_znodes_[path] = {counted, owner};
}

void subtree_access::remove(const std::string& path) {
  const auto unusual = unusual_znodes_.extract(path);
  const auto counted = unusual ? unusual.mapped().acl : acls_.find(usual_acl_);
  if (counted == acls_.end()) throw std::logic_error("the view has missed the creation of " + path);
  if (--counted->second.znodes == 0) acls_.erase(counted);
}

session_id subtree_access::owner_of(const std::string& path) const {
  const auto found = unusual_znodes_.find(path);
  return found == unusual_znodes_.end() ? 0 : found->second.owner;
}

void subtree_access::set_ancestor(const std::string& path, std::string_view acl) {
  ancestors_[path] = acl_from_canonical(acl);
}

bool subtree_access::may_read_all(const tree::credentials& who) const {
  if (is_exempt_from_acls(who)) return true;
  const auto may_read = [&](const tree::acl_ref& acl) { return tree::allowed(acl, zk::perm::read, who); };
  if (acls_.empty()) return !ancestors_.empty() && may_read(ancestors_.rbegin()->second);
  return std::ranges::all_of(acls_ | std::views::values, may_read, &counted_acl::list);
}

}  // namespace troupe::actors
