#include "persistence/directory/origin.hpp"

#include <charconv>
#include <string>

#include "persistence/directory/known_members.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t longest_origin = 32;
constexpr std::string_view shared_line = "\nshared\n";

std::optional<std::string> read_origin_file(const std::filesystem::path& directory, medium& on) {
  const auto file = on.open(directory / origin_file, medium::mode::read);
  return file ? std::optional(file->read_at(longest_origin, 0)) : std::nullopt;
}

}  // namespace

void refuse_lone_voter(const std::filesystem::path& directory, bool decides_alone, medium& on) {
  const auto name = directory / origin_file;
  if (!decides_alone || !on.exists(name) || read_known_members(directory, on)) return;
  throw storage_error(name.string() +
                      ": this data belongs to an ensemble of several voters, but `members` makes this node a quorum by "
                      "itself: correct `members`; if the other nodes are permanently lost, use `troupe recover`");
}

void share_origin(const std::filesystem::path& directory, zxid_t origin, medium& on) {
  on.replace(directory / origin_file, std::to_string(origin).append(shared_line));
}

void release_shared_origin(const std::filesystem::path& directory, medium& on) {
  if (read_origin_file(directory, on).value_or("").ends_with(shared_line)) on.move(directory / origin_file, {});
}

zxid_t establish_origin(const std::filesystem::path& directory, bool decides_alone, zxid_t last, medium& on) {
  const auto name = directory / origin_file;
  if (const auto text = read_origin_file(directory, on)) {
    zxid_t origin = 0;  // It stays 0, which permits the least, if the text is not a number.
    std::from_chars(text->data(), text->data() + text->size(), origin);
    if (text->ends_with(shared_line)) on.replace(name, std::to_string(origin) + "\n");
    return origin;
  }
  if (decides_alone) return 0;
  // A log that names the members was written together with them.
  const zxid_t origin = read_known_members(directory, on) ? 0 : last;
  on.replace(name, std::to_string(origin) + "\n");
  return origin;
}

}  // namespace troupe::persistence
