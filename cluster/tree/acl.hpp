#pragma once
/// Access control as ZooKeeper 3.9 does it: permission bits per (scheme, id), no
/// inheritance, an empty list allows everything, credential scheme `super` bypasses.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/tree/acl_index.hpp"
#include "schema/zookeeper.hpp"

namespace troupe::tree {

/// An ACL as znodes have it.
struct indexed_acl final : zk::acl_list {
  explicit indexed_acl(zk::acl_list list) : zk::acl_list(std::move(list)), index(*this) {}
  indexed_acl(const indexed_acl&) = delete;  // the index points into the entries
  indexed_acl& operator=(const indexed_acl&) = delete;
  const acl_index index;
};

/// Null = world:anyone with all permissions, which nearly every znode has.
using acl_ref = std::shared_ptr<const indexed_acl>;

/// The identities of one connection: always ("ip", address), and what it added by `auth`.
using credentials = std::vector<zk::id>;

/// True if `who` has any of the permission bits `wanted` under `list`.
bool allowed(const acl_ref& list, std::int32_t wanted, std::span<const zk::id> who);

/// What ZooKeeper's fixupACL does at create and setACL: removes duplicates, checks each entry (world:anyone; digest
/// "user:hash" with exactly two parts; x509 a distinguished name; ip address or address/bits, IPv4 and IPv6), expands scheme `auth` to one entry
/// per authenticated identity of the caller ("ip" does not count). Empty result = INVALIDACL (-114). Stops when the
/// result has a canonical form of more than `max_bytes`, of which the caller can make nothing but a refusal: a frame of
/// `auth` entries stands for gigabytes.
std::optional<zk::acl_list> fix_acl(const zk::acl_list& list, std::span<const zk::id> who,
                                    std::size_t max_bytes = SIZE_MAX);

/// Credential for auth data "user:password" of scheme digest: ("digest", "user:" + base64(sha1("user:password"))).
zk::id digest_id(std::string_view user_password);
/// The same with another hash, by OpenSSL's name.
zk::id digest_id(std::string_view user_password, const std::string& algorithm);

/// The jute form that transactions carry and by which ACLs are interned; empty for world:anyone with all permissions.
std::string canonical(const zk::acl_list& list);
/// Its size, without making it. For null, which is open to all, 0.
std::size_t canonical_size(const acl_ref& list);

}  // namespace troupe::tree
