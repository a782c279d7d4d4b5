#pragma once
/// The transactions that say who belongs to the ensemble (schema/records.capnp), written and read. What follows from them is in
/// cluster/zab/member_history.hpp.

#include <optional>
#include <string>
#include <string_view>

#include "cluster/log_record.hpp"
#include "cluster/members/membership.hpp"

namespace troupe::members {

/// Where clients read who belongs.
inline constexpr std::string_view config_path = "/zookeeper/config";

struct members_record {
  zab::membership members;
  shared_bytes end{};  ///< begins a change: the transaction that ends it. Empty: it ends one, or keeps the list
};

/// Nothing for all other transactions, which is found out by a look at some words. Throws std::runtime_error for one whose list
/// can't be read.
std::optional<members_record> read_members(const log_record&);

/// Why read_members would refuse a record with this list, which would stop every node. Empty: it would not.
std::string why_unreadable(const zab::membership&);

/// What a transaction that begins a change says, for its result.
std::string begin_members(const zab::membership& former, const shared_bytes& end);

/// The result of the founding record or of a binding record, which state the identity and the members of an ensemble.
std::string founding_result(const zab::membership&, const zab::ensemble_identity&);

/// The result of a transaction that ends a change. Empty for an ensemble without an identity.
std::string identity_result(const zab::ensemble_identity&);

}  // namespace troupe::members
