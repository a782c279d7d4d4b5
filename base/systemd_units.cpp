#include "base/systemd_units.hpp"

#include <filesystem>
#include <sstream>
#include <stdexcept>

#include "base/programs.hpp"
#include "base/text.hpp"

namespace troupe {

bool is_systemd_running() {
  std::error_code ignored;
  return std::filesystem::exists("/run/systemd/system", ignored);
}

std::vector<unit_properties> show_units(const std::vector<std::string>& units, const std::string& names) {
  if (!is_systemd_running()) return {};
  std::vector<std::string> words{"systemctl", "show", "--property=" + names, "--"};
  words.insert(words.end(), units.begin(), units.end());
  return parse_unit_properties(run_program(words).output);
}

unit_properties show_unit(const std::string& unit, const std::string& names) {
  const auto blocks = show_units({unit}, names);
  return blocks.empty() ? unit_properties() : blocks.front();
}

std::string unit_property(const std::string& unit, const std::string& name) {
  auto shown = show_unit(unit, name);
  if (is_systemd_running() && !shown.contains(name))
    throw std::runtime_error("systemd has not reported " + name + " of " + unit + "; `systemctl status " + unit +
                             "` shows the cause");
  return shown[name];
}

std::vector<unit_properties> parse_unit_properties(const std::string& text) {
  std::vector<unit_properties> blocks(1);
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    if (line.empty()) blocks.emplace_back();
    if (const auto equals = line.find('='); equals != std::string::npos)
      append_item(blocks.back()[line.substr(0, equals)], " ", line.substr(equals + 1));
  }
  std::erase(blocks, unit_properties());
  return blocks;
}

}  // namespace troupe
