#include "tools/commands/setup/init_directory.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "server/config/configuration_source.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/setup/files.hpp"
#include "tools/commands/setup/named_files.hpp"
#include "tools/commands/setup/revocation.hpp"
#include "tools/deployment/apply_plan.hpp"

namespace troupe::tools::setup {

namespace {

std::optional<std::string> text_if_present(const std::filesystem::path& file) {
  if (!std::filesystem::exists(file)) return std::nullopt;
  const auto bytes = read_configuration_file(file);
  if (!bytes.error.empty()) throw usage_error(bytes.error);
  return plain_text(bytes.text);
}

/// The files of which each machine gets an exact copy.
std::vector<std::string> copied_files(const init_plan& plan) {
  std::vector<std::string> names;
  if (plan.uses_ca) names = {"ca.pem", revocation_file};
  for (const auto& secret : plan.secrets) names.push_back(secret.file_name);
  return names;
}

std::string state_checksum(const std::filesystem::path& directory, const init_plan& plan) {
  auto parts = checksum_of(plan.settings) + checksum_of(plan.members);
  for (const auto& name : copied_files(plan)) parts += checksum_of(content_if_present(directory / name));
  for (const auto& name : further_state_files(directory, plan))
    parts += checksum_of(name) + checksum_of(content_if_present(directory / name));
  return checksum_of(parts);
}

}  // namespace

init_plan plan_in_directory(const init_request& request) {
  const auto& directory = request.directory;
  earlier_run earlier{text_if_present(directory / settings_file), text_if_present(directory / members_file),
                      std::filesystem::exists(directory / revocation_file),
                      std::filesystem::exists(directory / served_file)};
  std::error_code missing;
  for (const auto& entry : std::filesystem::directory_iterator(directory / machines_folder, missing)) {
    if (entry.path().extension() != ".conf" || entry.is_directory()) continue;
    if (const auto text = text_if_present(entry.path())) earlier.own_settings[entry.path().stem().string()] = *text;
  }
  for (const auto& entry : std::filesystem::directory_iterator(directory / "nodes", missing))
    if (const auto text = text_if_present(entry.path() / deployment::node_conf_file))
      earlier.node_confs.push_back(*text);
  return plan_init(request, earlier);
}

std::vector<std::string> read_history(const std::filesystem::path& folder) {
  std::istringstream words(plain_text(content_if_present(folder / deployment::history_file)));
  return {std::istream_iterator<std::string>(words), std::istream_iterator<std::string>()};
}

void write_history(const std::filesystem::path& directory, const init_plan& plan) {
  auto history = read_history(directory);
  const auto state = state_checksum(directory, plan);
  if (history.empty() || history.back() != state) history.push_back(state);
  const auto text = joined(history, "\n") + "\n";
  write_file(directory / deployment::history_file, text, secret_mode);
  for (const auto& one : plan.machines) write_file(one.directory / deployment::history_file, text, secret_mode);
}

void record_service(const std::filesystem::path& directory) {
  write_file(directory / served_file, "", public_mode);
  const auto plan = plan_in_directory({.directory = directory});
  for (const auto& one : plan.machines)
    write_file(one.directory / deployment::node_conf_file, one.node_conf, public_mode);
}

bool are_node_files_current(const std::filesystem::path& directory, const init_plan& plan) {
  const auto history = read_history(directory);
  if (!history.empty() && history.back() != state_checksum(directory, plan)) return false;
  return std::ranges::all_of(plan.machines, [&](const machine& one) {
    const auto is_copied = [&](const std::string& name) {
      return content_if_present(directory / name) == content_if_present(one.directory / name);
    };
    return content_if_present(one.directory / deployment::node_conf_file) == one.node_conf &&
           read_history(one.directory) == history && std::ranges::all_of(copied_files(plan), is_copied);
  });
}

}  // namespace troupe::tools::setup
