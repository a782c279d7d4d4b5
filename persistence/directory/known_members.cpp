#include "persistence/directory/known_members.hpp"

#include <sstream>

#include "base/hex.hpp"
#include "cluster/members/addresses.hpp"
#include "cluster/members/member_lines.hpp"
#include "persistence/directory/known_ensemble_id.hpp"
#include "persistence/directory/older_copies.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

namespace {

constexpr auto members_file = "members";
/// A comment: earlier releases parse this file before they check the level, and must get as far as that check.
constexpr std::string_view id_key = "# ensemble=";
constexpr std::size_t longest_list = std::size_t{1} << 20;
constexpr std::string_view file_key = "# file: ";

std::string read_members_text(const std::filesystem::path& directory, medium& on) {
  const auto from = on.open(directory / members_file, medium::mode::read);
  return from ? from->read_at(longest_list, 0) : std::string();
}

std::optional<zab::membership> earlier_file_in(const std::string& text) {
  std::istringstream lines(text);
  std::string uncommented;
  for (std::string line; std::getline(lines, line);)
    if (line.starts_with(file_key)) uncommented += line.substr(file_key.size()) + "\n";
  auto list = members::parse_lines(uncommented);
  if (!list.error.empty() || list.members.empty()) return std::nullopt;
  return zab::membership{std::move(list.members)};
}

std::string file_comments(const zab::membership& file) {
  std::string text;
  for (const auto& one : file.members)
    if (one.address.port != 0)
      text += std::string(file_key) + members::to_lines({zab::member{.id = one.id, .address = one.address}}) + "\n";
  return text;
}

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

std::optional<zab::membership> read_usable_members(const std::filesystem::path& directory, zab::membership file,
                                                   medium& on) {
  const auto known = read_known_members(directory, on);
  if (!known) return std::nullopt;
  file.moved = zab::has_moved(file, *known, earlier_file_in(read_members_text(directory, on)), is_copy(directory, on));
  return zab::with_usable_addresses(*known, file);
}

void write_known_members(const std::filesystem::path& directory, const zab::membership& now,
                         const zab::membership& file, medium& on) {
  // Until the log has the new addresses, the next start must find that the directory has moved.
  const bool is_moving = file.moved && !zab::shares_address(file, now);
  const auto remembered = is_moving ? earlier_file_in(read_members_text(directory, on)).value_or(now) : file;
  const auto id_line = now.identity.id == 0 ? "" : std::string(id_key) + now.identity.text() + "\n";
  on.replace(directory / members_file, id_line + members::to_text(now) + "\n" + file_comments(remembered));
}

}  // namespace troupe::persistence
