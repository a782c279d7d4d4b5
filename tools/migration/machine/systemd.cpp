#include "tools/migration/machine/systemd.hpp"

#include <algorithm>
#include <iterator>
#include <set>
#include <sstream>

#include "base/programs.hpp"
#include "base/text.hpp"
#include "server/config/configuration_source.hpp"

namespace troupe::migration {

namespace {

std::string ask_systemd(const command_words& words) { return is_systemd_running() ? run_program(words).output : ""; }

unit_properties first_block(const std::string& text) {
  const auto blocks = parse_unit_properties(text);
  return blocks.empty() ? unit_properties() : blocks.front();
}

bool declares_dependency(const std::filesystem::path& file, const std::string& name) {
  std::istringstream lines(read_configuration_file(file).text);
  for (std::string line; std::getline(lines, line);) {
    std::ranges::replace(line, '=', ' ');
    const auto words = words_of(line);
    const std::set<std::string> keys{"Requires", "Requisite", "BindsTo", "PartOf", "Wants", "Upholds"};
    if (!words.empty() && keys.contains(words.front()) && std::ranges::count(words, name) != 0) return true;
  }
  return false;
}

/// systemd does not say where a dependency is declared, but the command that removes it needs that place.
std::vector<unit_dependency> declarations_in(unit_properties& dependent, const std::vector<std::string>& names) {
  const auto& id = dependent["Id"];
  std::vector<unit_dependency> found;
  for (const auto& name : names) {
    for (const auto& file : words_of(dependent["FragmentPath"] + " " + dependent["DropInPaths"]))
      if (declares_dependency(file, name)) found.push_back({id, file, name});
    for (const std::filesystem::path folder : {local_units_dir, "/run/systemd/system", "/usr/lib/systemd/system"})
      for (const auto* kind : {".requires", ".wants", ".upholds"})
        if (const auto link = folder / (id + kind) / name; std::filesystem::is_symlink(link))
          found.push_back({id, link});
  }
  if (found.empty()) found.push_back({id});
  return found;
}

}  // namespace

std::vector<std::string> words_of(const std::string& text) {
  std::istringstream words(text);
  return {std::istream_iterator<std::string>(words), {}};
}

std::string last_invocation_of(const std::string& unit) {
  constexpr auto has_started = "MESSAGE_ID=39f53479d3a045ac8e11786248231fbf";
  return first_block(ask_systemd({"journalctl", "--quiet", "--lines=1", "--output=export", "_PID=1", "UNIT=" + unit,
                                  has_started}))["INVOCATION_ID"];
}

systemd_unit as_installed_now(systemd_unit unit) {
  const auto local = std::filesystem::path(local_units_dir) / unit.name;
  std::error_code ignored;
  const bool is_local = std::filesystem::is_regular_file(local, ignored);
  if (is_local && std::filesystem::is_symlink(local)) {
    // A link to a file of another name is an alias, which `systemctl link` cannot restore.
    const auto target = (local.parent_path() / std::filesystem::read_symlink(local)).lexically_normal();
    if (target.filename() == unit.name) unit.linked_file = target;
  }
  unit.is_maskable = !is_local && unit.linked_file.empty();
  return unit;
}

systemd_unit as_to_be_enabled(systemd_unit unit) {
  if (std::filesystem::is_regular_file(std::filesystem::path(local_units_dir) / unit.name)) unit.linked_file.clear();
  return unit;
}

std::vector<unit_dependency> dependencies_among(std::vector<unit_properties> units, const systemd_unit& unit,
                                                const std::vector<std::string>& names) {
  std::vector<unit_dependency> found;
  std::set<std::string> visited{unit.name};
  for (auto& other : units) {
    auto needed = other["Requires"] + " " + other["Requisite"] + " " + other["BindsTo"] + " " + other["PartOf"];
    // Without a mask, a service that wants the unit would start it again. `systemctl disable` handles only targets.
    if (!unit.is_maskable && other["Id"].ends_with(".service")) needed += " " + other["Wants"] + " " + other["Upholds"];
    if (std::ranges::count(words_of(needed), unit.name) == 0 || !visited.insert(other["Id"]).second) continue;
    std::ranges::move(declarations_in(other, names), std::back_inserter(found));
  }
  return found;
}

std::vector<unit_dependency> dependencies_on(const systemd_unit& unit, bool loads_all_units) {
  constexpr auto properties = "Id,FragmentPath,DropInPaths,Requires,Requisite,BindsTo,PartOf,Wants,Upholds";
  std::vector<std::string> units{"*.service", "*.target"};
  // These patterns, like the property RequiredBy, cover only loaded units. systemd may have unloaded a stopped broker.
  const command_words list{"systemctl", "list-unit-files", "--type=service", "--no-legend", "--full"};
  for (auto& word : words_of(loads_all_units ? ask_systemd(list) : ""))
    if (word.ends_with(".service") && !word.ends_with("@.service")) units.push_back(std::move(word));
  return dependencies_among(show_units(units, properties), unit, words_of(show_unit(unit.name, "Names")["Names"]));
}

void run_systemctl(command_words words) {
  words.insert(words.begin(), {"systemctl", "--quiet"});
  output_of_program(words);
}

}  // namespace troupe::migration
