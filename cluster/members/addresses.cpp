#include "cluster/members/addresses.hpp"

#include <algorithm>

namespace troupe::zab {

namespace {

bool has_wildcard_host(const member& one) { return one.address.host == "0.0.0.0" || one.address.host == "::"; }

/// Containers list themselves as 0.0.0.0, on any machine. A list with several such entries is that of a single machine.
std::vector<member> entries_that_name_machines(const membership& file) {
  const bool is_one_machine = std::ranges::count_if(file.members, has_wildcard_host) > 1;
  auto entries = file.members;
  std::erase_if(entries, [&](const member& one) {
    return one.address.port == 0 || is_unlisted(one) || (has_wildcard_host(one) && !is_one_machine);
  });
  return entries;
}

}  // namespace

bool names_host(const endpoint& address) {
  return address.port != 0 && address.host != "0.0.0.0" && address.host != "::" && address.host != unlisted_host;
}

bool shares_address(const membership& file, const membership& list) {
  return std::ranges::any_of(entries_that_name_machines(file), [&](const member& one) {
    const auto* other = list.find(one.id);
    return other != nullptr && other->address == one.address;
  });
}

bool has_moved(const membership& file, const membership& logged, const std::optional<membership>& earlier_file,
               bool is_copy) {
  const auto named = entries_that_name_machines(file);
  if (shares_address(file, logged) || (named.empty() && logged.members.size() == 1)) return false;
  if (entries_that_name_machines(logged).empty()) return false;
  if (earlier_file && shares_address(*earlier_file, logged)) return true;
  // The ensemble may have changed every address since the file was written.
  if (earlier_file)
    return !shares_address(file, *earlier_file) &&
           !std::ranges::equal(file.members, earlier_file->members, {}, &member::address, &member::address);
  const auto keeps_host = [&](const member& one) {
    const auto* other = logged.find(one.id);
    return other != nullptr && other->address.host == one.address.host;
  };
  return is_copy || (!named.empty() && std::ranges::none_of(named, keeps_host));
}

membership with_usable_addresses(membership list, const membership& file) {
  list.moved = file.moved && !shares_address(file, list);
  list.from_file = file.from_file;
  list.recorded = list.members;
  const bool file_decides = list.from_file || (list.version == 0 && list.former.empty());
  for (auto& one : list.members) {
    if (list.moved) {
      one.address = {unlisted_host, one.id};  // The port only keeps the addresses distinct.
      one.clients = {};
    }
    const auto* listed = file.find(one.id);
    if (listed == nullptr || listed->address.port == 0) continue;
    const bool lacks_host = has_wildcard_host(one) && one.address.port == listed->address.port;
    if (file_decides || lacks_host || is_unlisted(one)) one.address = listed->address;
  }
  return list;
}

membership with_recorded_addresses(membership list) {
  if (list.version != 0 && !list.recorded.empty()) list.members = list.recorded;
  return list;
}

}  // namespace troupe::zab
