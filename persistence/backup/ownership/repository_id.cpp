#include "persistence/backup/ownership/repository_id.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "persistence/backup/repository/base_names.hpp"
#include "persistence/store/log_store.hpp"

namespace troupe::backup {

namespace {

constexpr std::size_t id_digits = 16;

std::optional<std::uint64_t> parse_repository_id(const std::string& text) {
  if (text.size() != id_digits + 1) return std::nullopt;
  const auto id = parse_hex_digits(std::string_view(text).substr(0, id_digits));
  return id.value_or(0) != 0 ? id : std::nullopt;
}

}  // namespace

std::optional<std::uint64_t> read_repository_id(const store& from) {
  if (!from.has(repository_id_name)) return std::nullopt;
  return parse_repository_id(from.get_text_unless_frozen(repository_id_name));
}

void write_repository_id(store& to, std::uint64_t id) {
  to.put_text(repository_id_name, repository_id_text(id) + "\n");
}

void require_repository_id(const store& from, std::uint64_t id) try {
  const auto found = parse_repository_id(from.get_text(repository_id_name));
  if (found == id) return;
  if (found)
    throw repository_changed("the repository now has the id " + repository_id_text(*found) + "; checking whose it is");
  throw backup_error(problem_kind::repository_missing, "the repository no longer has the id " + repository_id_text(id) +
                                                           "; check that the right file system is mounted");
} catch (const frozen_file& e) {
  throw frozen_repository_id(e.what());
}

bool is_repository(const std::vector<std::string>& names) {
  return std::ranges::any_of(names, [](const std::string& name) {
    return name == repository_id_name || is_backup_name(name, ".json") || is_backup_name(name, ".backup") ||
           parse_log_name(name);
  });
}

void refuse_non_repository() {
  throw backup_error(problem_kind::repository_missing,
                     "the given location is not a backup repository: it has no backup and no repository.id. Check its "
                     "name and its mount. To create a new repository there, run `troupe backup init`");
}

void require_presence(const contents& all, std::optional<std::uint64_t> found, std::uint64_t known,
                      const std::string& known_base) {
  if (found) return;
  if (std::ranges::contains(all.every_base(), known_base, &manifest::name)) return;  // only the id was lost
  throw backup_error(problem_kind::repository_missing,
                     "the backup repository " + repository_id_text(known) + " is missing: " + repository_id_name +
                         " is not at the configured location. Mount the repository; if it is lost for "
                         "good, start a new one with `troupe backup init`");
}

std::string repository_id_text(std::uint64_t id) { return to_hex_digits(id, id_digits); }

}  // namespace troupe::backup
