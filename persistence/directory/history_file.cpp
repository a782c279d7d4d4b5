#include "persistence/directory/history_file.hpp"

#include "cluster/members/members_record.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t longest_history_file = 4096;

}  // namespace

zab::history_identity read_history_file(const std::filesystem::path& directory, medium& on) {
  const auto name = directory / history_file;
  const auto file = on.open(name, medium::mode::read);
  if (!file) return {};
  const auto identity = zab::parse_history_identity(file->read_at(longest_history_file, 0));
  if (!identity)
    throw storage_error(name.string() +
                        ": is corrupt; copy it from another node, or delete it if this node is standalone");
  return *identity;
}

void write_history_file(const std::filesystem::path& directory, const zab::history_identity& identity, medium& on) {
  on.replace(directory / history_file, identity.text() + "\n");
}

zab::history_identity history_of(const std::filesystem::path& directory, const std::vector<zab::kept_members>& members,
                                 zxid_t committed, medium& on) {
  for (const auto& one : members) {
    if (!one.committed && one.record.zxid > committed) break;
    const auto record = members::read_members(one.record);
    if (record && record->members.identity.id != 0) return record->members.identity.history();
  }
  return read_history_file(directory, on);
}

}  // namespace troupe::persistence
