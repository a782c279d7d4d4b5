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

void choose_address(member& one, const membership& file, bool file_decides, bool moved) {
  if (moved) {
    one.address = {unlisted_host, one.id};  // The port only keeps the addresses distinct.
    one.clients = {};
  }
  const auto* listed = file.find(one.id);
  if (listed == nullptr || listed->address.port == 0) return;
  const bool lacks_host = has_wildcard_host(one) && one.address.port == listed->address.port;
  if (file_decides || lacks_host || is_unlisted(one)) one.address = listed->address;
}

}  // namespace

bool names_machine(const membership& list) { return !entries_that_name_machines(list).empty(); }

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
  // The founding record has the addresses as the first leader saw them. A node behind NAT or a proxy has addresses of its own.
  const bool never_changed = list.version == 0 && list.former.empty();
  for (auto& one : list.members) choose_address(one, file, never_changed, list.moved);
  return list;
}

}  // namespace troupe::zab
