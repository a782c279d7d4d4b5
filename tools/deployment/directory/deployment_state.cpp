#include "tools/deployment/directory/deployment_state.hpp"

#include <algorithm>
#include <iostream>

#include "base/plain_text.hpp"
#include "base/printable.hpp"
#include "base/text.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/directory/named_files.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/history.hpp"
#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

namespace {

const std::string next_ca_file = "next-ca/ca.pem";

/// A machine chooses these names, and they become paths in the directory.
bool is_state_file(const std::filesystem::path& name) {
  if (name.parent_path() == machines_folder && name.extension() == ".conf") return true;
  return std::ranges::count(std::vector{settings_file, members_file, days_file, served_file, issued_file, next_ca_file},
                            name.string()) != 0;
}

}  // namespace

std::map<std::string, std::string> state_files(const std::filesystem::path& directory, const init_plan& plan,
                                               std::optional<int> days, const std::string& issued) {
  std::map<std::string, std::string> files{{settings_file, plan.settings}, {members_file, plan.members}};
  std::vector names{days_file, served_file, next_ca_file};
  for (const auto& one : plan.machines) names.push_back(machines_folder + "/" + one.host + ".conf");
  for (const auto& name : names)
    if (std::filesystem::exists(directory / name)) files[name] = content_if_present(directory / name);
  if (days) files[days_file] = std::to_string(*days) + "\n";
  if (!issued.empty()) files[issued_file] = issued;
  const auto index = joined(files, "\n", [](const auto& one) { return one.first; }) + "\n";
  files[state_index_file] = index;
  files[state_sources_file] = joined(named_sources(directory, plan), "\n") + "\n";
  return files;
}

std::map<std::string, std::string> read_state(const std::filesystem::path& folder) {
  const auto state = folder / state_folder;
  std::map<std::string, std::string> files;
  for (const auto& name : split(plain_text(content_if_present(state / state_index_file)), '\n')) {
    if (!is_state_file(name)) continue;
    if (!std::filesystem::is_regular_file(std::filesystem::symlink_status(state / name)))
      throw usage_error("a machine lacks /etc/troupe/" + state_folder + printable(name) +
                        ", which is a part of its last deployment; copy that file from another machine");
    files[name] = content_if_present(state / name);
  }
  return files;
}

void merge_records(const std::filesystem::path& directory, const std::filesystem::path& folder) {
  const auto issued = parse_issued(read_state(folder)[issued_file], "/etc/troupe/" + state_folder + issued_file);
  for (const auto& one : merge_revocations(directory, issued, folder / revocation_file))
    std::cout << "Revoked: " << printable(one.subject) << ", serial number " << one.serial
              << ". One copy of the directory has issued it, and another copy has revoked its name or its key.\n";
  // The history comes last, because it lets the directory deploy.
  const auto history = merged_history(read_history(directory), read_history(folder));
  if (!history.empty()) write_file(directory / history_file, joined(history, "\n") + "\n", secret_mode);
}

}  // namespace troupe::tools::deployment
