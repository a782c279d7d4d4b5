#pragma once
/// The flags of ZooKeeper's JVM, and the unit of a stopped server. Units are read as text, because systemd reports nothing about a unit
/// that is masked.

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace troupe {

struct jvm_flags {
  std::map<std::string, std::string> properties;  ///< of -DNAME=VALUE
  std::set<std::string> agents;                   ///< the jar files of -javaagent

  /// One argument of the JVM, as it is.
  void add_argument(const std::string&);
};

/// The arguments in a text that Java splits itself, so that no shell expands them. Only an @FILE has comments and escapes.
std::vector<std::string> split_jvm_arguments(const std::string& text, bool is_argument_file = false);

/// Whether a node would act on this system property, or refuse it.
bool affects_node(const std::string& property);

class unit_files {
 public:
  /// `folders`: where systemd looks for units, in the order of precedence.
  explicit unit_files(std::vector<std::filesystem::path> folders = system_folders());
  static std::vector<std::filesystem::path> system_folders();

  /// The name of the unit that starts the server with this zoo.cfg. Without any evidence, it is zookeeper.service.
  std::string unit_of(const std::filesystem::path& zoo_cfg) const;

 private:
  std::set<std::string> names() const;
  /// The unit's file and its drop-ins, without comments.
  std::string text_of(const std::string& unit) const;
  std::vector<std::string> server_units() const;
  std::vector<std::filesystem::path> files_of(const std::string& unit) const;

  std::vector<std::filesystem::path> folders_;
};

}  // namespace troupe
