#pragma once
/// What `troupe migrate in` knows about a machine. The command fills it once, before the plan, which only reads it.

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "migration/operations/login_probe.hpp"
#include "migration/operations/way_in.hpp"
#include "server/check/service_user.hpp"
#include "server/config/configuration_source.hpp"
#include "server/config/zoo_cfg.hpp"
#include "server/config/zookeeper_folders.hpp"
#include "server/config/zookeeper_unit.hpp"
#include "tools/migration/plan/service_mounts.hpp"
#include "tools/migration/plan/unit_commands.hpp"

namespace troupe::migration {

/// The command line.
struct way_in_request {
  std::filesystem::path zoo_cfg{};
  std::vector<std::string> settings{};     ///< the KEY=VALUE of --set
  std::vector<std::string> definitions{};  ///< the NAME=VALUE of -D
  std::filesystem::path data_dir{};        ///< the absolute value of --set=data-dir; empty without that option
  std::filesystem::path log_dir{};
  bool has_all_properties = false;  ///< the operator says that a stopped server had no properties but `definitions`
  bool swaps_services = false;
  bool accepts_gaps = false;
  bool is_dry_run = false;
  bool allows_downtime = false;
};

/// The facts that only ZooKeeper's running process shows for certain. Each run that finds the process stores them as the server's record.
struct observed_server {
  jvm_flags flags{};
  std::set<std::uint16_t> ports{};  ///< at which the server listens
  anonymous_access anonymous = anonymous_access::unknown;
  std::string invocation{};  ///< systemd's id of this run of the unit; empty without a unit
  bool is_of_swap = false;   ///< --swap-services has written the record, and then stopped the server
};

struct zookeeper_server {
  std::filesystem::path zoo_cfg{};                   ///< empty: unknown
  std::vector<std::filesystem::path> directories{};  ///< dataDir, and then dataLogDir if there is one
  pid_t process = 0;                                 ///< 0: the server is stopped
  std::optional<observed_server> seen{};             ///< from the process, or else from a current record
  std::string record_problem{};                      ///< why a stopped server has no current record
  systemd_unit unit{};
  /// Why stopping the unit is not the way to stop the running server. Empty if the unit runs this server and nothing else.
  std::string unit_problem{};
  std::vector<unit_dependency> dependencies{};  ///< of other units on this unit
};

/// The server that this machine's service has replaced. Later runs and `troupe migrate back` read it.
struct migration_record {
  std::filesystem::path zoo_cfg{};                   ///< empty: unknown
  std::vector<std::filesystem::path> directories{};  ///< dataDir, and then dataLogDir if there is one
  systemd_unit unit{};
  std::vector<std::string> definitions{};  ///< NAME=VALUE of its system properties
  /// The keys of node.conf that came from ZooKeeper. A key with another value is the operator's, and outlasts a second migration.
  std::map<std::string, std::string> generated{};
  /// The files in the directory of copied secrets, by name, and the path of each one's original.
  std::map<std::string, std::filesystem::path> originals{};
};

/// The flags with which systemd starts the node. Both paths are empty if the file that they name cannot be read.
struct service_flags {
  std::filesystem::path config_file{};
  std::filesystem::path zoo_cfg{};
  std::vector<std::string> settings{};
  std::vector<std::string> definitions{};
};

/// The service of the .deb and the RPM.
struct packaged_service {
  actors::service_user user{};
  service_mounts sandbox{};  ///< empty unless `is_startable`
  service_flags flags{};
  std::filesystem::path data_dir{};  ///< as the service's present configuration names it
  bool bootstraps = false;           ///< with that configuration, a node without data serves an empty tree
  bool is_startable = true;          ///< systemd runs, and the unit is not masked
  bool is_started = false;           ///< it runs, or systemd keeps trying to start it
  pid_t process = 0;
  std::optional<migration_record> record{};
};

/// What listens on the machine of another voter.
enum class voter_state { down, zookeeper, node };

struct machine_facts {
  zookeeper_server zookeeper{};
  std::optional<packaged_service> service{};  ///< nothing: the operator starts the node
  /// The system properties in the environment of the command and of the service. They override the server's.
  std::vector<std::string> inherited_definitions{};
  bool is_zoo_cfg_gone = false;         ///< ZooKeeper was removed from this migrated machine
  std::filesystem::path present_dir{};  ///< the data directory that the node has, or gets without --set=data-dir
  bool node_runs = false;
  machine_state data{};                           ///< the node's zxid and epochs are read only before an import
  std::map<node_id, voter_state> other_voters{};  ///< empty unless ZooKeeper runs on this machine
};

struct path_facts {
  std::filesystem::path resolved{};          ///< the path without links
  std::filesystem::path zookeeper_folder{};  ///< that contains the path; empty if none does
  mounted_folder mount{};
  bool is_link = false;
  bool is_directory = false;
  bool is_unused = true;     ///< missing, or an empty directory
  bool is_own_disk = false;  ///< a mount point, or a link to another disk
  bool is_private = false;   ///< some users cannot read it
};

/// Read-only questions about paths that become known only while the plan is computed, such as a key store that zoo.cfg names.
class file_lookups {
 public:
  virtual ~file_lookups() = default;

  virtual path_facts look_at(const std::filesystem::path&) const = 0;
  virtual bool has_node_files(const std::filesystem::path& directory) const = 0;
  /// The size of all files below the directory. Links in the directory are not followed.
  virtual std::uint64_t used_bytes(const std::filesystem::path& directory) const = 0;
  /// The free space on the disk that has the directory, or would have it.
  virtual std::uint64_t free_bytes(const std::filesystem::path& directory) const = 0;
  virtual configuration_bytes read(const std::filesystem::path&) const = 0;
  virtual bool can_service_read(const std::filesystem::path&) const = 0;
  virtual zoo_cfg_result translate(const std::filesystem::path& zoo_cfg, const std::vector<std::string>& settings,
                                   const std::vector<std::string>& definitions) const = 0;
  /// The files of this configuration that hold a secret, and that all users can read.
  virtual std::set<std::filesystem::path> exposed_secrets(const node_config&) const = 0;
  /// The keytabs that the JAAS files of this configuration name.
  virtual std::vector<std::filesystem::path> keytabs_of(const node_config&) const = 0;
};

/// All that a plan depends on.
struct plan_input {
  const way_in_request& request;
  const machine_facts& machine;
  const file_lookups& files;
};

}  // namespace troupe::migration
