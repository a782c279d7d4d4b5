#include "persistence/directory/known_members.hpp"

#include <fcntl.h>

#include "cluster/members/member_lines.hpp"
#include "persistence/store/log_store.hpp"
#include "persistence/store/new_file.hpp"

namespace troupe::persistence {

namespace {

constexpr auto members_file = "members";
/// A comment: earlier releases parse this file before they check the level, and must get as far as that check.
constexpr std::string_view id_key = "# ensemble=";
constexpr std::size_t longest_list = std::size_t{1} << 20;

}  // namespace

std::optional<zab::membership> read_known_members(const std::filesystem::path& directory) {
  const auto name = directory / members_file;
  const auto fd = open_file(name, O_RDONLY, true);
  if (!fd) return std::nullopt;
  auto list = members::parse_lines(read_at(fd, name, longest_list, 0));
  if (!list.error.empty())
    throw storage_error(name.string() + ": " + list.error + "; correct it, or copy it from another node");
  return zab::membership{std::move(list.members), {}, list.version};
}

void write_known_members(const std::filesystem::path& directory, const zab::membership& now) {
  new_file file(directory / members_file);
  if (now.identity.id != 0) file.write(std::string(id_key) + now.identity.text() + "\n");
  file.write(members::to_text(now) + "\n");
  file.finish();
}

}  // namespace troupe::persistence
