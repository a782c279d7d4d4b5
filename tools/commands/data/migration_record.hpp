#pragma once
/// What `troupe migrate in` keeps for later commands, in files of KIND=VALUE lines that only root can read.

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace troupe::tools {

/// Lines of one kind keep their order.
using record_lines = std::map<std::string, std::vector<std::string>>;

/// Empty if the file is missing, or if this user cannot read it.
record_lines read_record_lines(const std::filesystem::path&);
void write_record_lines(const std::filesystem::path&, const record_lines&);

/// The server that this machine's service has replaced.
struct migration_record {
  std::filesystem::path zoo_cfg;                   ///< empty: unknown
  std::vector<std::filesystem::path> directories;  ///< dataDir, and then dataLogDir if there is one
  std::string unit;
  std::vector<std::string> definitions;  ///< NAME=VALUE of its system properties
  /// The keys of node.conf that came from ZooKeeper. A key with another value is the operator's, and outlasts a second migration.
  std::map<std::string, std::string> generated;
  /// The files in the directory of copied secrets, by name, and the path of each one's original.
  std::map<std::string, std::filesystem::path> originals;

  static std::optional<migration_record> read();
  void write() const;
  /// One line for each copy that differs from its original.
  std::vector<std::string> changed_copies() const;
};

}  // namespace troupe::tools
