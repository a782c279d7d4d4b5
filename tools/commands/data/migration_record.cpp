#include "tools/commands/data/migration_record.hpp"

#include <fstream>

#include "actors/config/configuration_source.hpp"
#include "actors/config/service_paths.hpp"
#include "persistence/store/new_file.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

record_lines read_record_lines(const std::filesystem::path& file) {
  record_lines lines;
  std::ifstream text(file);
  for (std::string line; std::getline(text, line);)
    if (const auto equals = line.find('='); equals != std::string::npos && !line.starts_with('#'))
      lines[line.substr(0, equals)].push_back(line.substr(equals + 1));
  return lines;
}

void write_record_lines(const std::filesystem::path& file, const record_lines& lines) {
  std::string text = "# Written by `troupe migrate in`, for its later runs. No node reads this file.\n";
  for (const auto& [kind, values] : lines) {
    for (const auto& value : values) {
      if (value.find('\n') != std::string::npos)
        throw usage_error("a path or a system property has a line break, which " + file.string() + " cannot hold");
      text += kind + "=" + value + "\n";
    }
  }
  persistence::new_file written(file);
  written.write(text);
  written.finish();
}

std::optional<migration_record> migration_record::read() {
  auto lines = read_record_lines(service_paths::migration_record);
  if (lines["zoo-cfg"].empty() || lines["unit"].empty() || lines["directory"].empty()) return std::nullopt;
  migration_record record{lines["zoo-cfg"].front(),
                          {lines["directory"].begin(), lines["directory"].end()},
                          lines["unit"].front(),
                          lines["property"],
                          {},
                          {}};
  for (const auto& line : lines["generated"])
    record.generated[line.substr(0, line.find('='))] = line.substr(line.find('=') + 1);
  // NAME/PATH: a name has no slash, and the path is absolute.
  for (const auto& line : lines["copy"])
    if (const auto slash = line.find('/'); slash != std::string::npos)
      record.originals[line.substr(0, slash)] = line.substr(slash);
  return record;
}

void migration_record::write() const {
  record_lines lines{{"zoo-cfg", {zoo_cfg.string()}}, {"unit", {unit}}, {"property", definitions}};
  lines["directory"].assign(directories.begin(), directories.end());
  for (const auto& [key, value] : generated) lines["generated"].push_back(key + "=" + value);
  for (const auto& [name, original] : originals) lines["copy"].push_back(name + original.string());
  write_record_lines(service_paths::migration_record, lines);
}

std::vector<std::string> migration_record::changed_copies() const {
  const std::filesystem::path directory = service_paths::copied_secrets_dir;
  std::vector<std::string> changed;
  for (const auto& [name, original] : originals) {
    auto copy = read_configuration_file(directory / name);
    if (!copy.error.empty()) continue;
    // The migration itself has changed the paths of keytabs in a JAAS file.
    for (const auto& [keytab, former] : originals) {
      const auto copied = (directory / keytab).string() + '"';
      const auto restored = former.string() + '"';
      for (auto at = copy.text.find(copied); at != std::string::npos; at = copy.text.find(copied, at + restored.size()))
        copy.text.replace(at, copied.size(), restored);
    }
    if (copy.text != read_configuration_file(original).text)
      changed.push_back((directory / name).string() + " differs from " + original.string());
  }
  return changed;
}

}  // namespace troupe::tools
