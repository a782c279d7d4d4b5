#include "server/check/restart_check.hpp"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "persistence/directory/pause.hpp"
#include "server/check/hidden_paths.hpp"
#include "server/check/own_certificate.hpp"
#include "server/check/own_files.hpp"
#include "server/check/own_memory.hpp"
#include "server/check/own_ports.hpp"
#include "server/check/peer_probe.hpp"
#include "server/check/planned_start.hpp"
#include "server/check/repository_check.hpp"
#include "server/config/credentials.hpp"
#include "server/config/listen_addresses.hpp"
#include "server/config/open_doors.hpp"
#include "server/node/node_types.hpp"
#include "server/node/stale_import.hpp"

namespace troupe::actors {

namespace {

void append(std::vector<std::string>& to, const std::vector<std::string>& more) {
  to.insert(to.end(), more.begin(), more.end());
}

/// Zero if the lock file does not name the process.
pid_t process_of_running_node(const std::filesystem::path& data_dir) {
  pid_t process = 0;
  std::ifstream(data_dir / "lock") >> process;
  return process;
}

/// The start opens these for writing. Other files may belong to root, such as a marker that an operator has created.
std::vector<std::string> unwritable_data_files(const std::filesystem::path& data_dir) {
  for (const auto* name : {"lock", "identity", "log", "log/data.mdb", "log/lock.mdb", "log/journal", "log/high-water",
                           "state", "state/data.mdb", "state/lock.mdb"}) {
    const auto path = data_dir / name;
    const int code = ::access(path.c_str(), R_OK | W_OK) == 0 ? 0 : errno;
    if (code == 0 || code == ENOENT) continue;
    return {path.string() + ": cannot be written: " + std::generic_category().message(code) +
            "; make the node's user the owner of all files in the data directory (`chown -R`)"};
  }
  return {};
}

/// Such a node starts, but opens no peer port, and so waits for ever.
bool has_lost_member_list(const planned_start& planned) {
  return !planned.replaces_data && !planned.config.peer_address && planned.config.members.size() > 1;
}

void check_own_machine(const node_config& file, const check_options& options, const held_ports& held, bool is_running,
                       check_result& result) {
  auto& errors = result.errors;
  // Only a node that does not run can find out which of its addresses is free.
  const auto starting = is_running ? with_known_addresses(file) : with_start_addresses(file);
  append(errors, unusable_ports(starting, held, 0));
  append(errors, unusable_files(file));
  if (errors.empty()) append(errors, premature_certificates(file));
  append(errors, open_doors(starting));
  append(errors, unusable_process_files(file));
  if (is_running) append(errors, insufficient_memory(file, process_of_running_node(file.data_dir)));
  if (!errors.empty()) return;
  if (options.loads_plugins || file.plugins.empty()) open_node_types(file);
  // The comparison with ZooKeeper's files opens the transaction log, which a running node has locked.
  if (!is_running && !options.creates_data_dir) refuse_stale_import(file);
}

/// `changes_peer_port`: the node runs, and would listen for its peers at another port after the restart.
void ask_peers(planned_start planned, const check_options& options, bool changes_peer_port, check_result& result) {
  const auto& config = planned.config;
  if (!config.peer_address) return;
  std::string skipped = options.asks_peers ? "" : "it was not asked";
  if (planned.replaces_data) skipped = "this node replaces its data at the next start";
  if (const auto secrets = link_secrets_of(config); !secrets.empty()) {
    planned.links.secret = secrets.front();
    planned.links.more_secrets.assign(secrets.begin() + 1, secrets.end());
  }
  std::vector<peer::member> peers = planned.links.members;
  std::erase_if(peers, [&](const peer::member& one) { return one.id == config.id; });
  const auto answers = skipped.empty() ? probe_peers(planned.links, config.link_tls, peers, options.stop)
                                       : std::vector(peers.size(), probe_answer{.reason = skipped});
  std::vector<node_id> willing{config.id};
  bool reaches_peer = false;
  for (std::size_t index = 0; index < peers.size(); ++index) {
    const auto& [verdict, reason, is_reachable, is_revoked] = answers[index];
    reaches_peer = reaches_peer || is_reachable;
    const auto id = peers[index].id;
    // The operator has locked that peer out, so this node has no fault. Only staged files that would do so are reported.
    if (is_revoked && !options.reports_revoked_peers) {
      result.unchecked.push_back({id, reason});
      continue;
    }
    if (verdict == probe_verdict::accepted) result.accepting_peers.push_back(id);
    if (verdict == probe_verdict::unchecked) result.unchecked.push_back({id, reason});
    if (verdict == probe_verdict::refused)
      result.refusals.push_back({id, reason});
    else
      willing.push_back(id);
  }
  result.is_locked_out = !result.refusals.empty() && !config.membership().quorum(willing);
  // One wrong address does no harm, because both ends dial. Here the peers would not find this node either.
  if (changes_peer_port && skipped.empty() && !reaches_peer && !config.membership().quorum({config.id}))
    result.errors.push_back("its peer address changes to " + config.peer_address->text() +
                            ", and no peer is reachable at its configured address; correct `members`, or the server "
                            "lines of zoo.cfg");
}

}  // namespace

check_result check_restart(const std::function<configuration_result()>& load, const check_options& options) {
  check_result result;
  try {
    auto [file, errors] = load();
    if (!errors.empty()) return {.errors = std::move(errors)};
    result.errors = hidden_paths(file);
    if (!result.errors.empty()) return result;
    const bool is_running = persistence::is_used_by_node(file.data_dir);
    auto held = options.held.value_or(held_ports());
    if (is_running && !options.held) held = held_ports::of_process(process_of_running_node(file.data_dir));
    if (options.checks_repository) result.repository_errors = unusable_repository(file.backup);
    result.errors = unusable_data_directory(file.data_dir, options.creates_data_dir);
    if (result.errors.empty() && !options.creates_data_dir) result.errors = unwritable_data_files(file.data_dir);
    // A wrong id also gives the node a wrong address, so the owner of the directory is tested before the ports.
    auto planned = result.errors.empty() ? plan_restart(with_known_addresses(file), is_running) : planned_start{};
    if (has_lost_member_list(planned))
      result.errors.push_back("the data directory " + file.data_dir.string() +
                              " belongs to a member of an ensemble, but the configuration lists no members; restore "
                              "`members`, or the server lines of zoo.cfg");
    check_own_machine(file, options, held, is_running, result);
    if (!result.errors.empty()) return result;
    result.certificate_warnings = predicted_refusals(planned.config);
    if (auto why = predicted_refusal_by_clients(file); !why.empty())
      result.certificate_warnings.push_back(std::move(why));
    const auto& peer_address = planned.config.peer_address;
    const bool changes_peer_port = is_running && peer_address && !held.contains(peer_address->port);
    ask_peers(std::move(planned), options, changes_peer_port, result);
  } catch (const std::exception& e) {
    result.errors.emplace_back(e.what());
  }
  return result;
}

std::string check_timeout_text(int timeout_s) {
  return "the restart check has not ended within " + std::to_string(timeout_s) +
         " seconds; look for a file system of the node that does not answer, such as the mount of a dead NFS server";
}

}  // namespace troupe::actors
