#include "tools/deployment/directory/init_directory.hpp"

#include <algorithm>
#include <format>
#include <iterator>
#include <sstream>

#include "base/plain_text.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "server/config/configuration_source.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/directory/named_files.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

namespace {

std::optional<std::string> text_if_present(const std::filesystem::path& file) {
  if (!std::filesystem::exists(file)) return std::nullopt;
  const auto bytes = read_configuration_file(file);
  if (!bytes.error.empty()) throw usage_error(bytes.error);
  return plain_text(bytes.text);
}

/// The directory may lack each of these files, so a link to a missing file would pass for a directory without revocations, for example.
void refuse_broken_links(const std::filesystem::path& directory) {
  for (const auto& name : std::vector<std::string>{settings_file, members_file, machines_folder, days_file, served_file,
                                                   issued_file, revocation_file, history_file}) {
    const auto file = directory / name;
    if (std::filesystem::is_symlink(file) && !std::filesystem::exists(file))
      throw usage_error(file.string() + " is a link to a file that is missing: restore that file, or correct the link");
  }
}

/// Editors, `sed -i` and Git leave such files beside the ones that the user edits.
bool is_hidden_or_backup(const std::filesystem::path& file) {
  const auto name = file.filename().string();
  return name.starts_with('.') || name.starts_with('#') || name.ends_with('~') || name.ends_with(".bak") ||
         name.ends_with(".orig");
}

/// A file at the top is the default for the machines without their own. If all have their own, a change of it has no effect.
void refuse_hidden_defaults(const std::filesystem::path& directory, const init_plan& plan) {
  std::map<std::string, std::vector<std::filesystem::path>> sources;  // by name
  for (const auto& one : plan.machines)
    for (const auto& [name, source] : sources_for(directory, plan, one)) sources[name].push_back(directory / source);
  for (const auto& [name, files] : sources) {
    // ca.pem at the top is also the CA of `troupe certs`.
    if (!std::filesystem::is_regular_file(directory / name) || is_reserved_name(name) || name == "ca.pem") continue;
    if (std::ranges::contains(files, content_if_present(directory / name), content_if_present)) continue;
    throw usage_error(
        std::format("{} would have no effect, because each machine that reads it gets its own, such as {}. Delete the "
                    "one that is outdated",
                    printable((directory / name).string()), printable(files.front().string())));
  }
}

}  // namespace

init_plan plan_in_directory(const init_request& request) {
  const auto& directory = request.directory;
  refuse_broken_links(directory);
  earlier_run earlier{text_if_present(directory / settings_file), text_if_present(directory / members_file),
                      std::filesystem::exists(directory / revocation_file),
                      std::filesystem::exists(directory / served_file)};
  std::error_code missing;
  for (const auto& entry : std::filesystem::directory_iterator(directory / machines_folder, missing)) {
    if (entry.path().extension() != ".conf" || is_hidden_or_backup(entry.path()) || entry.is_directory()) continue;
    if (const auto text = text_if_present(entry.path())) earlier.own_settings[entry.path().stem().string()] = *text;
  }
  for (const auto& entry : std::filesystem::directory_iterator(directory / "nodes", missing)) {
    const auto text = text_if_present(entry.path() / node_conf_file);
    if (!text) continue;
    earlier.node_confs.push_back(*text);
    earlier.written_hosts.insert(entry.path().filename().string());
  }
  return plan_init(request, earlier);
}

void refuse_unread_machine_files(const std::filesystem::path& directory, const init_plan& plan) {
  const auto folder = directory / machines_folder;
  if (!std::filesystem::exists(folder)) return;
  if (!std::filesystem::is_directory(folder))
    throw usage_error(folder.string() + " must be a folder; the list of the machines belongs into the file `members`");
  refuse_hidden_defaults(directory, plan);
  auto read = named_sources(directory, plan);
  for (const auto& one : plan.machines) read.insert(std::format("{}/{}.conf", machines_folder, one.host));
  std::filesystem::recursive_directory_iterator entry(folder,
                                                      std::filesystem::directory_options::follow_directory_symlink);
  for (; entry != std::filesystem::recursive_directory_iterator(); ++entry) {
    const auto& file = entry->path();
    if (is_hidden_or_backup(file)) {
      entry.disable_recursion_pending();
      continue;
    }
    const bool is_read = read.contains((machines_folder / file.lexically_relative(folder)).string());
    if (is_read ? entry->is_regular_file() : entry->is_directory()) continue;
    throw usage_error(
        std::format("{} would have no effect: rename or delete it. That folder takes only the files HOST.conf, and "
                    "HOST/NAME if a setting of that machine or its JAAS file names NAME. The hosts are {}",
                    printable(file.string()), joined(plan.machines, ", ", &machine::host)));
  }
}

std::vector<std::string> read_history(const std::filesystem::path& folder) {
  std::istringstream words(plain_text(content_if_present(folder / history_file)));
  return {std::istream_iterator<std::string>(words), std::istream_iterator<std::string>()};
}

}  // namespace troupe::tools::deployment
