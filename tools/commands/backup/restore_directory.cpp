#include "tools/commands/backup/restore_directory.hpp"

#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <iostream>

#include "persistence/directory/set_aside.hpp"
#include "persistence/store/file_io.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

namespace fs = std::filesystem;

namespace {

fs::path zoo_cfg_data_of(const backup_place& place) try {
  const auto source = place.source.empty() ? local_node_source() : place.source;
  return source.zoo_cfg.empty() ? fs::path() : config_of(source).data_dir;
} catch (const usage_error&) {
  return {};  // A restore into a named directory does not depend on the service's configuration.
}

std::optional<std::pair<uid_t, gid_t>> service_user_of(const backup_place& place) {
  struct stat found {};
  if (::stat((place.configured_data() / "log").c_str(), &found) == 0 && place.node && found.st_uid != 0)
    return std::pair(found.st_uid, found.st_gid);
  if (const auto* user = ::getpwnam("troupe")) return std::pair(user->pw_uid, user->pw_gid);
  std::error_code failed;
  for (fs::directory_iterator at(place.config.to, failed), end; !failed && at != end; at.increment(failed))
    if (at->path().extension() == ".backup" && ::lstat(at->path().c_str(), &found) == 0 && found.st_uid != 0)
      return std::pair(found.st_uid, found.st_gid);
  return std::nullopt;
}

}  // namespace

fs::path node_directory_for(const fs::path& into, const backup_place& place) {
  std::error_code ignored;
  if (fs::equivalent(into, place.configured_data(), ignored)) return into;
  const auto resolved = [&](const fs::path& path) {
    return fs::weakly_canonical(fs::absolute(path, ignored), ignored);
  };
  const auto inner = into / "troupe";
  const bool is_configured = resolved(inner) == resolved(zoo_cfg_data_of(place));
  const bool has_myid = fs::exists(into / "myid", ignored) && !persistence::read_directory(into).has_files_of_a_node();
  return is_configured || has_myid ? inner : into;
}

std::vector<fs::path> with_earlier_data(const std::vector<fs::path>& directories) {
  auto all = directories;
  for (const auto& directory : directories) {
    std::error_code failed;
    for (fs::directory_iterator at(directory, failed), end; !failed && at != end; at.increment(failed))
      if (at->path().filename().string().starts_with(persistence::set_aside_prefix)) all.push_back(at->path());
  }
  return all;
}

void give_to_service_user(const fs::path& directory, const backup_place& place) {
  struct stat found {};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &found) != 0 || found.st_uid != 0) return;
  const auto user = service_user_of(place);
  if (!user) {
    std::cout << "The files belong to root. If the node runs as another user: chown -R USER: " << directory.string()
              << "\n";
    return;
  }
  const auto give = [&](const fs::path& file) {
    if (::lchown(file.c_str(), user->first, user->second) != 0) persistence::fail_file(file, "change its owner", errno);
  };
  // A disk that is mounted at `log` may have folders of other programs.
  for (const auto& folder : {directory / "log", directory / "state", directory}) {
    for (const auto& entry : fs::directory_iterator(folder))
      if (entry.is_regular_file()) give(entry.path());
    give(folder / ".");
  }
  std::cout << "The files belong to the user with the id " << user->first << ".\n";
}

}  // namespace troupe::tools
