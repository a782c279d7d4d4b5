#include "cluster/tree/acl_index.hpp"

namespace troupe::tree {

acl_index::acl_index(const zk::acl_list& list) {
  for (auto& [perms, who] : list) {
    if (who.scheme != "ip")
      names_[{who.scheme, who.name}] |= perms;
    else if (const auto prefix = parse_ip_prefix(who.name))
      addresses_[leading_bits(*prefix, prefix->bits)] |= perms;
  }
}

std::int32_t acl_index::permissions_of(const zk::id& who) const {
  if (who.scheme == "sasl" && who.name == "super") {  // as in ZooKeeper, this user matches every entry of its scheme
    std::int32_t perms = 0;
    for (auto at = names_.lower_bound({"sasl", ""}); at != names_.end() && at->first.first == "sasl"; ++at)
      perms |= at->second;
    return perms;
  }
  if (who.scheme != "ip") {
    const auto at = names_.find({who.scheme, who.name});
    return at == names_.end() ? 0 : at->second;
  }
  if (addresses_.empty()) return 0;
  const auto peer = parse_ip_prefix(who.name);
  if (!peer) return 0;
  std::int32_t perms = 0;
  // One search for each length that prefixes of this family have here.
  for (auto at = addresses_.lower_bound({peer->size, 0, {}}); at != addresses_.end() && at->first.size == peer->size;) {
    const auto bits = at->first.bits;
    if (const auto match = addresses_.find(leading_bits(*peer, bits)); match != addresses_.end())
      perms |= match->second;
    at = addresses_.lower_bound({peer->size, bits + 1, {}});
  }
  return perms;
}

}  // namespace troupe::tree
