#include "tools/commands/data/migrate_back.hpp"

#include <unistd.h>

#include <iostream>

#include "cluster/status/commands.hpp"
#include "persistence/store/medium.hpp"
#include "persistence/store/new_file.hpp"
#include "persistence/zookeeper/layout.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/data/zookeeper_export.hpp"
#include "tools/migration/system_environment.hpp"

namespace troupe::tools {

namespace {

constexpr auto has_returned_text =
    "ZooKeeper serves the export, and the nodes have released their clients. They will serve none again; stop them.";

/// False for a dry run. Throws unless the operator agrees.
bool confirm_way_back(const way_back_options& o, const char* question) {
  if (o.is_dry_run) {
    std::cout << "Dry run: nothing was changed.\n";
    return false;
  }
  if (o.yes) return true;
  if (::isatty(STDIN_FILENO) != 1) throw usage_error("nothing was changed: add --yes to go on without a terminal");
  std::cout << question << " [y/N] " << std::flush;
  std::string answer;
  if (!std::getline(std::cin, answer) || (answer != "y" && answer != "yes"))
    throw std::runtime_error("nothing was changed");
  return true;
}

void cancel_way_back(migration::way_back& steps, const std::optional<tree::hold>& held, const way_back_options& o) {
  if (!held) {
    std::cout << "The ensemble has no hold.\n";
    return;
  }
  steps.check_cancel(*held);
  std::cout << "No server accepts connections at " << held->servers
            << ". Cancel only if ZooKeeper has never run on the export, and will not start by itself.\n";
  if (!confirm_way_back(o, "Let Troupe accept writes again?")) return;
  steps.cancel(*held);
  std::cout << "The hold is cancelled, and Troupe accepts writes. Delete the export and its copies: it is outdated.\n";
}

/// Finds what would fail only after the writes have stopped. An earlier export of the same hold may be written again.
void check_export_directory(const way_back_options& o, const std::optional<tree::hold>& held) {
  const bool is_own = held && zookeeper::newest_file_zxid(o.into, "snapshot.") == held->export_zxid() &&
                      zookeeper::newest_file_zxid(o.into, "log.") == 0;
  if (zookeeper::holds_zookeeper(o.into) && !is_own)
    throw usage_error(o.into.string() + ": already contains ZooKeeper data; name an empty directory");
  if (o.is_dry_run) return;
  std::filesystem::create_directories(o.into / "version-2");
  const persistence::new_file trial(o.into / "version-2" / "currentEpoch");
}

void print_way_back_plan(const commit::way_back_answer& now, const way_back_options& o) {
  std::cout
      << "The ensemble has " << counted(now.znodes, "znode") << " and " << counted(now.sessions, "session")
      << ". The plan:\n"
      << "  1. The nodes hold all writes and new sessions. They answer pings and reads, and no session expires.\n"
      << "  2. This command exports the data to " << o.into.string() << ".\n"
      << "  3. You start ZooKeeper on the export, at " << o.servers << ".\n"
      << "  4. The nodes disconnect their clients for good. Until step 3, --cancel ends the hold; no timeout does.\n"
      << "Prepare this first, because writes wait from step 1 to step 4:\n"
      << "  - The clients' connect strings must also lead to ZooKeeper's servers.\n"
      << "  - Keep nodes that are down from starting: they do not learn of the hold, and `troupe recover` would revive "
         "them.\n"
      << "  - On each server, move the old version-2 folder out of dataDir and dataLogDir.\n"
      << "  - After a cut-over by reconfig, put ZooKeeper's own servers back into each zoo.cfg.\n";
}

void print_start_commands(const std::filesystem::path& into, const std::string& servers) {
  std::cout << "Copy the export to every server, and only then start them. With the dataDir /var/lib/zookeeper:\n";
  const auto ports = migration::parse_client_ports(servers);
  for (const auto& server : ports)
    std::cout << "  rsync -a --chown=zookeeper: " << status::shell_word((into / "version-2").string()) << " "
              << status::shell_word(server.text().substr(0, server.text().rfind(':')) + ":/var/lib/zookeeper/") << "\n";
  for (const auto& server : ports)
    std::cout << "  ssh " << status::shell_word(server.host)
              << " 'systemctl unmask zookeeper && systemctl enable --now zookeeper'\n";
}

}  // namespace

void migrate_back(migration::way_back_environment& env, const way_back_options& o) try {
  constexpr std::size_t max_list_bytes = 700;  // The order must fit the first frame of a connection.
  if (!o.servers.empty() && (migration::parse_client_ports(o.servers).empty() || o.servers.size() > max_list_bytes))
    throw usage_error(
        "migrate back: --zookeeper must be a list of HOST:PORT without blanks, of at most 700 characters");
  migration::system_timer clock;
  const auto print = [](const std::string& line) { std::cout << line << std::endl; };
  const migration::cut_over_options options{clock, std::chrono::seconds(o.timeout_s), false, print};
  migration::way_back steps(env, options, persistence::system_medium().fresh_id());
  const auto now = steps.survey();
  if (o.cancels) return cancel_way_back(steps, now.hold, o);
  if (now.hold && now.hold->has_returned) return print(has_returned_text);
  if (!now.hold && (o.servers.empty() || o.into.empty()))
    throw usage_error(
        "migrate back: the ensemble has no hold. To begin one, give ZooKeeper's client ports in --zookeeper, and an "
        "empty directory for the export in --into");
  const auto servers = o.servers.empty() && now.hold ? now.hold->servers : o.servers;
  if (!now.hold) steps.check(now, servers);
  // The directory may be the dataDir of a server that has started meanwhile.
  const bool exports =
      !o.into.empty() && !(zookeeper::holds_zookeeper(o.into) && now.hold && env.find_listener(servers));
  if (exports) check_export_directory(o, now.hold);
  if (now.hold)
    print("The ensemble holds its writes already.");
  else
    print_way_back_plan(now, o);
  if ((!now.hold || o.is_dry_run) && !confirm_way_back(o, "Hold all writes now?")) return;
  const auto held = steps.hold(servers);
  if (held.has_returned) return print(has_returned_text);
  if (now.hold && now.hold->began != held.began)
    complain("the earlier hold was cancelled meanwhile, so its export is outdated");
  if (!now.hold) print("The ensemble holds its writes.");
  if (exports) {
    const auto pages = steps.read_pages(held);
    write_zookeeper_files(o.into, held.export_zxid(), held.export_epoch,
                          [&](const auto& piece) { return zookeeper::write_snapshot(pages, piece); });
    print_start_commands(o.into, servers);
  }
  if (o.no_wait)
    return print("The hold lasts until ZooKeeper serves the export, or until you run this command with --cancel.");
  print("Waiting for ZooKeeper. The hold outlasts this command; to stay with Troupe, run it with --cancel.");
  steps.await_return(held);
  print(has_returned_text);
} catch (const migration::refused& e) {
  throw usage_error(e.what());
}

}  // namespace troupe::tools
