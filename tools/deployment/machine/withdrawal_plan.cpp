#include "tools/deployment/machine/withdrawal_plan.hpp"

#include <algorithm>

#include "server/config/key.hpp"

namespace troupe::tools::deployment {

namespace {

bool decides_access_by_content(const file_set& installed, const std::string& name) {
  // The CAs in this file are compared one by one, because a rotation begins by adding one.
  if (name == "ca.pem") return false;
  // A JAAS file may name a keytab too.
  if (name.ends_with(".keytab")) return true;
  return std::ranges::any_of(keys_naming(installed.settings, name), [](const std::string& key) {
    const auto* row = keys::find_key(keys::node_keys(), key);
    return row != nullptr && row->access != keys::access_role::none;
  });
}

}  // namespace

std::string access_withdrawal(const file_set& installed, const file_set& wanted) {
  if (!std::ranges::includes(wanted.cas, installed.cas)) return "the trusted CAs";
  for (const auto& row : keys::node_keys())
    if (keys::narrows_access(row, value_of(installed.settings, row.name), value_of(wanted.settings, row.name)))
      return "the key " + row.name;
  for (const auto& [name, checksum] : wanted.files) {
    const auto former = installed.files.find(name);
    if (former != installed.files.end() && former->second != checksum && decides_access_by_content(installed, name))
      return "the file " + name;
  }
  return {};
}

std::string ended_withdrawal(const doors::deployed_history& own, const std::string& narrowed_after,
                             const std::string& stored) {
  if (own.entries.empty()) return own.ended;
  // A machine that only catches up with the stored withdrawal must not close the machines that this deployment has skipped.
  if (!narrowed_after.empty() && !doors::precedes(own.entries, narrowed_after, stored)) return own.entries.back();
  const bool is_stored_newer =
      std::ranges::contains(own.entries, stored) && !doors::precedes(own.entries, stored, own.ended);
  return is_stored_newer ? stored : own.ended;
}

}  // namespace troupe::tools::deployment
