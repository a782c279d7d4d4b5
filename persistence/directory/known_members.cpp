#include "persistence/directory/known_members.hpp"

#include "base/hex.hpp"
#include "cluster/members/member_lines.hpp"
#include "persistence/directory/known_ensemble_id.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

namespace {

constexpr auto members_file = "members";
/// A comment: earlier releases parse this file before they check the level, and must get as far as that check.
constexpr std::string_view id_key = "# ensemble=";
constexpr std::size_t longest_list = std::size_t{1} << 20;

}  // namespace

std::optional<zab::membership> read_known_members(const std::filesystem::path& directory, medium& on) {
  const auto name = directory / members_file;
  const auto from = on.open(name, medium::mode::read);
  if (!from) return std::nullopt;
  auto list = members::parse_lines(from->read_at(longest_list, 0));
  if (!list.error.empty())
    throw storage_error(name.string() + ": " + list.error + "; correct it, or copy it from another node");
  return zab::membership{std::move(list.members), {}, list.version};
}

zab::history_identity history_without_log(const std::filesystem::path& directory, medium& on) {
  constexpr std::size_t id_digits = 16;
  const auto from = on.open(directory / members_file, medium::mode::read);
  const auto line = from ? from->read_at(id_key.size() + id_digits, 0) : std::string();
  const auto id = line.starts_with(id_key) ? parse_hex_digits(line.substr(id_key.size())).value_or(0) : 0;
  try {
    // The history file has the ancestors, which link a restored ensemble to the backups from before the restore.
    const auto earlier = read_history_file(directory, on);
    return id != 0 && id != earlier.id ? earlier.child(id, 0) : earlier;
  } catch (const storage_error&) {
    if (id == 0) throw;
    return {id};
  }
}

void write_known_members(const std::filesystem::path& directory, const zab::membership& now, medium& on) {
  const auto id_line = now.identity.id == 0 ? "" : std::string(id_key) + now.identity.text() + "\n";
  on.replace(directory / members_file, id_line + members::to_text(now) + "\n");
}

}  // namespace troupe::persistence
