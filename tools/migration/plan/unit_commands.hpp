#pragma once
/// The systemctl commands that a migration runs or prints for ZooKeeper's unit and its neighbours. Pure.

#include <filesystem>
#include <string>
#include <vector>

namespace troupe::migration {

inline constexpr auto local_units_dir = "/etc/systemd/system";

using command_words = std::vector<std::string>;

struct systemd_unit {
  std::string name = "zookeeper.service";
  /// A mask is a link in /etc/systemd/system, so it is impossible if the unit's file, or a link to that file, is there.
  bool is_maskable = true;
  /// The target of that link, which `systemctl enable FILE` has made. `systemctl disable` deletes the link.
  std::filesystem::path linked_file{};
};

/// A dependency that makes systemd stop another unit together with ZooKeeper's, or start ZooKeeper for that unit.
struct unit_dependency {
  std::string dependent;
  std::filesystem::path file{};  ///< that declares the dependency; empty if it was not found
  /// The name or alias of ZooKeeper's unit in that file. Empty if the file is a link in a folder such as NAME.requires.
  std::string named_as{};
};

/// The arguments of the systemctl commands that stop the unit and keep it from starting at a boot.
std::vector<command_words> stop_zookeeper_commands(const systemd_unit&);
std::string start_zookeeper_line(const systemd_unit&);
/// One line that names the dependent units, followed by a command that removes each dependency.
std::string dependencies_text(const std::string& unit, const std::vector<unit_dependency>&);

}  // namespace troupe::migration
