#pragma once
/// The properties of systemd's units, as `systemctl show` prints them. On a machine without systemd, all answers are empty.

#include <map>
#include <string>
#include <vector>

namespace troupe {

using unit_properties = std::map<std::string, std::string>;

bool is_systemd_running();

/// One element for each unit. `units` may have patterns, and `names` has commas between the properties. Units that systemctl
/// fails to show are missing.
std::vector<unit_properties> show_units(const std::vector<std::string>& units, const std::string& names);
/// Empty if systemctl fails.
unit_properties show_unit(const std::string& unit, const std::string& names);
/// Throws std::runtime_error if systemd runs and does not answer.
std::string unit_property(const std::string& unit, const std::string& name);

/// Reads blocks of NAME=VALUE with empty lines between them. The values of a repeated property are joined.
std::vector<unit_properties> parse_unit_properties(const std::string&);

}  // namespace troupe
