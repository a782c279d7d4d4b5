#pragma once
/// The subcommands of `troupe`. Each returns the exit code: 0 done, 1 it did not work out, 2 the request, the
/// configuration or the machine does not allow it. Errors go to stderr, one line each, before the return.

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace troupe::tools {

struct node_options {
  std::filesystem::path config_file;  ///< empty: none
  std::filesystem::path zoo_cfg;      ///< ZooKeeper's configuration in its place; empty: none
  std::vector<std::string> settings;  ///< KEY=VALUE for group troupe, in the place of the file's
  bool print_config = false;
  bool is_new = false;  ///< it has never belonged to an ensemble, nor have the others
};
int node_command(const node_options&);

struct up_options {
  std::filesystem::path directory;
  std::optional<int> nodes;            ///< default 3; on an existing directory it must agree
  std::optional<int> base_port;        ///< default 2181; on an existing directory it must agree
  std::optional<int> actor_base_port;  ///< default: base_port + 1000; 0: none
  std::optional<int> peer_base_port;   ///< default: base_port + 500
  bool next_free = false;              ///< a new ensemble takes the next base port whose ports are all free
  std::vector<std::string> settings;   ///< KEY=VALUE for group troupe of a new ensemble's nodes
};
int up_command(const up_options&);

int down_command(const std::filesystem::path& directory);
int status_command(const std::filesystem::path& directory);

struct why_options {
  std::string session;              ///< as clients and logs print it; empty: whatever happened
  bool slow = false;                ///< in its place: requests that were slow
  std::filesystem::path directory;  ///< of `troupe up`; empty: only `nodes`
  std::vector<std::string> nodes;   ///< HOST:PORT, their HTTP ports; with https:// in front, those with TLS
  std::string authorities;          ///< PEM file: who signs their certificates; empty: those whom this machine trusts
};
/// Exit code 1: nothing is known, or not everybody answered.
int why_command(const why_options&);

struct simulate_options {
  std::string seeds = "1..1000";  ///< "a..b" or "a"
  int jobs = 1;                   ///< processes
  double minutes = 0;             ///< 0: until all seeds are done
  std::vector<std::string> without, disable;
  bool twice = false, trace = false, list = false;
};
/// Exit code 1: a seed failed.
int simulate_command(const simulate_options&);

/// "troupe: <what>" on stderr, for each line of `what`.
void complain(const std::string& what);
std::string complaint(const std::string& what);  ///< only the text of it

}  // namespace troupe::tools
