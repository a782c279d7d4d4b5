#include "server/check/hidden_paths.hpp"

#include "server/config/key.hpp"
#include "server/config/zookeeper_folders.hpp"

namespace troupe::actors {

namespace {

/// Empty unless the key names one absolute path.
std::filesystem::path path_of_key(const keys::key<node_config>& row, const node_config& config) {
  if (!row.make_absolute) return {};
  const auto value = caf::config_value::parse(row.print(config));
  const auto* text = value ? caf::get_if<std::string>(&*value) : nullptr;
  return text != nullptr && text->starts_with('/') ? *text : "";
}

}  // namespace

std::string why_hidden(const std::filesystem::path& path) {
  if (path.empty()) return {};
  // systemd hides a place by mounting an entry of its folder `inaccessible` there.
  const auto mount = mount_of(without_links(path), read_mounts());
  if (mount.root.parent_path().filename() != "inaccessible") return {};
  return "systemd hides " + mount.at.string() +
         " from the service (ProtectHome or InaccessiblePaths); choose a place outside it";
}

std::vector<std::string> hidden_paths(const node_config& config) {
  std::vector<std::string> errors;
  const auto test = [&](const std::string& key, const std::filesystem::path& path) {
    if (const auto why = why_hidden(path); !why.empty()) errors.push_back(path.string() + " ('" + key + "'): " + why);
  };
  for (const auto& row : keys::node_keys()) test(row.name, path_of_key(row, config));
  for (const auto& file : config.plugins) test("plugins", file);
  return errors;
}

}  // namespace troupe::actors
