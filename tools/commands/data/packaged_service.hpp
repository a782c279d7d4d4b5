#pragma once
/// The systemd service of the .deb and the RPM, as `troupe migrate in` sets it up.
///
/// The service gets a node.conf, and copies of the key stores. It needs nothing in ZooKeeper's folders, because a purge of
/// ZooKeeper's package deletes them.

#include <sys/types.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tools/commands/data/migration_record.hpp"
#include "tools/commands/data/node_conf_draft.hpp"
#include "tools/commands/data/node_placement.hpp"

namespace troupe::tools {

class packaged_service {
 public:
  /// Nothing if the package is not installed. Throws usage_error unless root runs this.
  static std::optional<packaged_service> find();
  uid_t user() const { return user_; }

  /// Decides which files are copied, and changes nothing. Throws usage_error if the draft has errors.
  void prepare(node_conf_draft, const zookeeper_folders&, const node_placement&);
  const node_config& config() const { return config_; }
  /// What would keep the service from starting, one line each. The checks run as its user.
  std::vector<std::string> obstacles() const;
  void print_plan() const;

  /// Creates the directory whose owner the node's other directories get.
  void create_home() const;
  /// Writes the configuration. Files that it replaces are kept as NAME.before-migration.
  /// `is_private`: ZooKeeper's configuration was not readable for all users.
  void install(migration_record, bool is_private) const;

 private:
  packaged_service(uid_t user, gid_t group) : user_(user), group_(group) {}
  void copy_if_needed(const std::filesystem::path&, const zookeeper_folders&);
  void copy(const std::filesystem::path&);
  /// The draft, with the paths that the copies have in `directory`.
  node_conf_draft with_copies_in(const std::filesystem::path& directory) const;
  void write_copies(const std::filesystem::path& directory) const;
  std::string with_copied_keytabs(std::string text, const std::filesystem::path& directory) const;
  void write_file(const std::filesystem::path&, const std::string& text, bool is_public) const;
  void remove_service_options() const;

  struct copied_file {
    std::string name;
    std::string content;
  };

  uid_t user_;
  gid_t group_;
  node_conf_draft draft_;
  node_config config_;
  std::filesystem::path log_dir_;
  std::map<std::filesystem::path, copied_file> copies_;  ///< by the path of the original
  std::vector<std::filesystem::path> keytabs_;           ///< that JAAS files name
};

}  // namespace troupe::tools
