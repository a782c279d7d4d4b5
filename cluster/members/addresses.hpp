#pragma once
/// Where a node looks for the members, given that both its transaction log and its configuration file have addresses.
///
/// The file decides with members-from-file, and until the first change of members. Otherwise the log decides. A member that the file
/// lacks is looked for at its address in the log.
///
/// The exception keeps clones away from their original. If a new file names only other machines than the log, the directory has
/// *moved*, and the node uses no address of the log. That changes nothing by itself: only file_agreement.hpp records addresses.

#include <optional>

#include "cluster/members/membership.hpp"

namespace troupe::zab {

/// The host of a member that a moved ensemble has left behind. It is never dialed, and it keeps the old address out of later records.
inline constexpr auto unlisted_host = "unlisted.invalid";

inline bool is_unlisted(const member& one) { return one.address.host == unlisted_host; }

/// False for a wildcard, for a standalone node's missing address, and for `unlisted_host`.
bool names_host(const endpoint&);
/// Whether the file gives any member the address that it has in `list`.
bool shares_address(const membership& file, const membership& list);

/// `earlier_file`: the last one under which the directory had not moved. Earlier releases do not record it.
bool has_moved(const membership& file, const membership& logged, const std::optional<membership>& earlier_file,
               bool is_copy);

/// The list with the addresses that a node with this file uses.
membership with_usable_addresses(membership list, const membership& file);
/// The reverse. Until the first change of members, the addresses in the log are only those of some leader's file, and are left out.
membership with_recorded_addresses(membership);

}  // namespace troupe::zab
