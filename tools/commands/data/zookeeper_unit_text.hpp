#pragma once
/// The systemctl lines that a migration prints for ZooKeeper's unit and its neighbours.

#include <string>

namespace troupe::tools {

/// Stops the unit, and keeps it from starting.
std::string stop_zookeeper_line(const std::string& unit);
std::string start_zookeeper_line(const std::string& unit);
/// Names the units that would stop with this one, or start it again, with a line that cures each. Empty if there are none.
std::string dependent_units_text(const std::string& unit);

}  // namespace troupe::tools
