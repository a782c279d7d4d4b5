#include "tools/deployment/machine/file_modes.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "persistence/store/file_io.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

file_modes::file_modes(gid_t group, const setting_map& settings)
    : group_(group), is_node_conf_public_(!settings.empty() && std::ranges::none_of(settings, [](const auto& one) {
        return one.second.is_secret && !one.second.value.empty();
      })) {}

mode_t file_modes::mode_for(const std::string& name, mode_t present) const {
  // The node does not read these records of the deployment.
  if (name.starts_with(state_folder)) return secret_mode;
  if (name == "ca.pem" || name == revocation_file || (name == node_conf_file && is_node_conf_public_))
    return public_mode;
  return (present & S_IXUSR) != 0 ? 0750 : 0640;
}

void file_modes::set(const std::filesystem::path& folder, const std::string& name) const {
  const auto file = folder / name;
  struct stat found{};
  if (::lstat(file.c_str(), &found) != 0 || !S_ISREG(found.st_mode)) return;
  if (::chown(file.c_str(), 0, group_) != 0 || ::chmod(file.c_str(), mode_for(name, found.st_mode)) != 0)
    persistence::fail_file(file, "set the owner and the mode", errno);
}

std::vector<std::string> file_modes::differences(const std::filesystem::path& folder,
                                                 const std::vector<std::string>& names) const {
  std::vector<std::string> lines;
  for (const auto& name : names) {
    struct stat found{};
    if (::lstat((folder / name).c_str(), &found) != 0 || !S_ISREG(found.st_mode)) continue;
    const mode_t present = found.st_mode & 07777;
    const auto wanted = mode_for(name, present);
    const bool was_exposed = (present & ~wanted & S_IROTH) != 0 && wanted != secret_mode;
    if (present != wanted)
      lines.push_back(fmt::format("{}: mode {:04o} -> {:04o}{}", name, present, wanted,
                                  was_exposed ? "; if other users may have read a secret in it, replace that" : ""));
    else if (found.st_uid != 0 || ((wanted & S_IROTH) == 0 && wanted != secret_mode && found.st_gid != group_))
      lines.push_back(name + ": owner -> root:troupe");
  }
  return lines;
}

}  // namespace troupe::tools::deployment
