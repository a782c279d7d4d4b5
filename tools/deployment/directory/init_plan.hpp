#pragma once
/// What `troupe init` writes, decided without I/O. The layout of its directory:
///
///   DIR/common.conf     the settings of all nodes; the user may edit it
///   DIR/members         a line "ID HOST [observer] [FURTHER NAMES] [KEY=VALUE...]" for each machine (members_text.hpp); the user may edit it
///   DIR/machines/HOST.conf    the settings in which one machine differs; the user writes it
///   DIR/machines/HOST/        see named_files.hpp
///   DIR/ca.pem, ca.key, admin.pem, app.pem, peer-secret, backup.key
///   DIR/issued.jsonl    see issued_file.hpp
///   DIR/ca.crl          see revocation.hpp
///   DIR/days            the last --days
///   DIR/next-ca/, former-ca/    see ca_rotation.hpp
///   DIR/.history        see deployment_state.hpp
///   DIR/served          empty; `troupe deploy` creates it once the ensemble has served
///   DIR/prometheus.yml
///   DIR/nodes/HOST/     what belongs into /etc/troupe on that machine; made from the files above by every run

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/config/configuration.hpp"

namespace troupe::tools::deployment {

inline const std::string settings_file = "common.conf";
inline const std::string members_file = "members";
inline const std::string machines_folder = "machines";
inline const std::string days_file = "days";
inline const std::string served_file = "served";
inline const std::string node_conf_heading = "; Written by `troupe init`.";

inline constexpr int max_machine_id = 255;

struct init_request {
  std::filesystem::path directory;
  std::vector<std::string> hosts{};     ///< HOST or HOST=NAME,NAME
  std::vector<std::string> settings{};  ///< KEY=VALUE
  std::optional<std::string> repository{};
};

/// The texts of the two files that an earlier run has written. A first run has neither.
struct earlier_run {
  std::optional<std::string> settings;
  std::optional<std::string> members;
  bool has_revocation_list = false;  ///< of `troupe certs --revoke`
  bool has_served = false;
  std::map<std::string, std::string> own_settings{};  ///< the texts of machines/HOST.conf, by HOST
  std::vector<std::string> node_confs{};              ///< the texts of all nodes/HOST/node.conf
  std::set<std::string> written_hosts{};              ///< the HOST of each of those
};

struct machine {
  int id = 0;
  std::string host;
  std::vector<std::string> further_names;  ///< for its certificate
  bool is_new = false;                     ///< the file `members` did not list it
  member_config member;                    ///< its entry in the key `members`
  std::optional<endpoint> own_address;  ///< replaces the address of that entry in its own file, as 0.0.0.0 often does
  std::filesystem::path directory;
  std::string node_conf;
  node_config config;
};

/// A file of random bytes, of which each machine gets a copy.
struct shared_secret {
  std::string file_name;
  bool is_new = false;  ///< No node can have it yet. Otherwise a missing file is an error.
};

struct init_plan {
  bool is_first_run = false;
  std::vector<machine> machines;
  std::vector<shared_secret> secrets;
  std::string settings;
  std::string members;
  std::string prometheus_job;  ///< empty if no node has a port for metrics
  bool uses_ca = false;        ///< a setting names node.pem, which the directory's CA issues
  bool is_ca_new = false;      ///< No node can trust that CA yet. Otherwise a missing ca.pem is an error.
  node_config config;          ///< of the first machine
};

/// A host becomes a part of paths, certificates and shell commands, so only the characters of host names are allowed.
/// Returns it in lower case. `place` begins the message of the usage_error.
std::string checked_host(const std::string& given, const std::string& place);

/// The hosts in the file `members` of this directory, which may be missing. Throws usage_error.
std::vector<std::string> listed_hosts(const std::filesystem::path& directory);

/// Whether the file `members` of this directory lists the host. Throws usage_error.
bool lists_member(const std::filesystem::path& directory, const std::string& host);

/// Throws usage_error.
init_plan plan_init(const init_request&, const earlier_run&);

}  // namespace troupe::tools::deployment
