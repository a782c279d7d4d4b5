#pragma once
/// Questions and commands to systemd. On a machine without systemd, all answers are empty.

#include <filesystem>
#include <string>
#include <vector>

#include "base/systemd_units.hpp"
#include "tools/migration/plan/unit_commands.hpp"

namespace troupe::migration {

/// The id of the unit's last start, from the journal, because systemd forgets a stopped unit.
std::string last_invocation_of(const std::string& unit);

/// Sets `is_maskable` and `linked_file` from /etc/systemd/system. A known `linked_file` is kept if its link has been deleted.
systemd_unit as_installed_now(systemd_unit);
/// Drops `linked_file` if systemd finds the unit by its name.
systemd_unit as_to_be_enabled(systemd_unit);

/// `loads_all_units`: also finds stopped units that systemd has not loaded. That takes about a second.
std::vector<unit_dependency> dependencies_on(const systemd_unit&, bool loads_all_units);
/// The dependencies of `units` on ZooKeeper's unit. `names`: the name and the aliases of ZooKeeper's unit.
std::vector<unit_dependency> dependencies_among(std::vector<unit_properties> units, const systemd_unit&,
                                                const std::vector<std::string>& names);

/// Throws std::runtime_error if the command fails.
void run_systemctl(command_words);

std::vector<std::string> words_of(const std::string&);

}  // namespace troupe::migration
