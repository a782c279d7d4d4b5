#include "tools/commands/setup/init_directory.hpp"

#include <algorithm>
#include <iterator>
#include <sstream>

#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "server/config/configuration_source.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/setup/files.hpp"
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

}  // namespace troupe::tools::setup
