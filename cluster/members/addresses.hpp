#pragma once
/// Where a node looks for the members, given that both its transaction log and its configuration file have addresses.
///
/// A file that shares an address with the log is at worst stale, and the log decides. A file that names only other machines means
/// that the data directory has *moved*: it was cloned, or the ensemble was renumbered. The addresses in its log may then be those of
/// another live ensemble, so the node uses only the file, until its leader has recorded the new addresses.

#include <optional>

#include "cluster/members/membership.hpp"

namespace troupe::zab {

/// The host of a member that a moved ensemble has left behind. It is never dialed, and it keeps the old address out of later records.
inline constexpr auto unlisted_host = "unlisted.invalid";

inline bool is_unlisted(const member& one) { return one.address.host == unlisted_host; }

/// False if the list has only wildcard and missing addresses.
bool names_machine(const membership&);
/// Whether the file gives any member the address that it has in `list`.
bool shares_address(const membership& file, const membership& list);

/// `earlier_file`: the last one under which the directory had not moved. Earlier releases do not record it.
bool has_moved(const membership& file, const membership& logged, const std::optional<membership>& earlier_file,
               bool is_copy);

/// The list with the addresses that a node with this file uses. `file.moved` says whether its directory has moved.
membership with_usable_addresses(membership list, const membership& file);

}  // namespace troupe::zab
