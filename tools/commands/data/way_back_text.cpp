#include "tools/commands/data/way_back_text.hpp"

#include <unistd.h>

#include <cstdlib>
#include <iostream>

#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "migration/zookeeper/snapshot.hpp"
#include "tools/commands/common/common_options.hpp"

namespace troupe::tools {

namespace {

enum class platform_kind : std::uint8_t { machine, container, pod };

platform_kind current_platform() {
  if (std::getenv("KUBERNETES_SERVICE_HOST") != nullptr) return platform_kind::pod;
  // A system container has a service manager, like a machine.
  const auto exists = [](const char* path) { return ::access(path, F_OK) == 0; };
  const bool is_container =
      exists("/.dockerenv") || exists("/run/.containerenv") || std::getenv("container") != nullptr;
  return is_container && !exists("/run/systemd/system") ? platform_kind::container : platform_kind::machine;
}

const char* on_every_other() {
  if (current_platform() == platform_kind::machine) return "on every other node's machine";
  return current_platform() == platform_kind::pod ? "in every other pod" : "in every other container";
}

/// What the command cannot check.
void print_requirements(const way_back_options& o, bool is_in_place) {
  if (!o.demanded_logins.empty() && !(is_in_place && o.dropped_demands))
    std::cout << "  - The nodes demand " << joined(o.demanded_logins, " and ")
              << ". Make ZooKeeper demand the same, or every client can reach the data.\n";
  constexpr auto limit = zookeeper::default_max_buffer_bytes;
  if (o.max_request_bytes == 0)
    std::cout << "  - If a znode has more than " << limit << " bytes, ZooKeeper needs a higher -Djute.maxbuffer.\n";
  else if (o.max_request_bytes > limit + 1)
    std::cout << "  - The nodes accept larger znodes than ZooKeeper's default: start it with -Djute.maxbuffer="
              << o.max_request_bytes << ".\n";
  std::cout << "  - Since 3.9.7, ZooKeeper refuses a multiRead of more than 1,000 operations, unless you raise "
               "multiRead.maxOps.\n"
            << "  - Since 3.10, ZooKeeper deletes a container that never had a child, unless you start it with "
               "-Dznode.container.maxNeverUsedIntervalMs=0.\n";
}

void print_chart_rollback() {
  const char* host = std::getenv("HOSTNAME");
  const char* space = std::getenv("POD_NAMESPACE");
  const std::string pod = host != nullptr ? host : "NAME";
  const auto option = space != nullptr ? "-n " + status::shell_word(space) + " " : "";
  std::cout << "return to the last revision that had ZooKeeper's chart:\n"
            << "  kubectl delete statefulset " << option << status::shell_word(pod.substr(0, pod.rfind('-')))
            << " --cascade=foreground\n"
            << "  helm rollback " << option << "RELEASE REVISION\n";
}

}  // namespace

void print_in_place_plan(const commit::way_back_answer& now, const way_back_options& o) {
  std::cout
      << "The ensemble has " << counted(now.znodes, "znode") << " and " << counted(now.sessions, "session")
      << ". The plan:\n"
      << "  1. The nodes hold all writes and new sessions. They answer pings and reads, and no session expires.\n"
      << "  2. This command exports the data to "
      << (o.into.empty() ? o.zookeeper_dirs.front().string() + ", and sets ZooKeeper's old files aside"
                         : o.into.string())
      << ".\n"
      << "  3. You run it " << on_every_other() << ".\n"
      << "  4. You stop the nodes, and start ZooKeeper on their ports. Until then, --cancel ends the hold; no timeout "
         "does.\n"
      << "Prepare this first, because writes wait from step 1 to step 4:\n"
      << "  - ZooKeeper must be ready to start, because clients give up after a session timeout without a server.\n"
      << "  - Its configuration must list the same voters as the nodes have now.\n";
  print_requirements(o, true);
}

void print_in_place_steps(bool is_standalone, const migration::systemd_unit& unit) {
  if (!is_standalone)
    std::cout << "Next: run this command " << on_every_other() << ", and check that each reports this export.\n"
              << "A majority of servers without it would serve ZooKeeper's old data.\nThen ";
  else
    std::cout << "Next: ";
  switch (current_platform()) {
    case platform_kind::machine:
      std::cout << "replace every node with ZooKeeper:\n"
                << "  systemctl disable --now troupe && " << migration::start_zookeeper_line(unit) << "\n";
      break;
    case platform_kind::container:
      std::cout << "put ZooKeeper's image back, with the same volumes. With Compose, edit its file and run:\n"
                << "  docker compose up -d\n";
      break;
    case platform_kind::pod:
      print_chart_rollback();
      break;
  }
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
      << "  - After a cut-over by reconfig, put ZooKeeper's own servers back into each zoo.cfg.\n"
      << "  - If ZooKeeper's client ports need TLS, give --zookeeper-tls-ca, and keep this command running.\n";
  print_requirements(o, false);
}

void print_start_commands(const std::filesystem::path& into, const std::string& servers) {
  if (current_platform() != platform_kind::machine) {
    std::cout << "Copy " << (into / "version-2").string()
              << " into the dataDir of every server, and only then start them.\n";
    return;
  }
  std::cout << "Copy the export to every server, and only then start them. With the dataDir /var/lib/zookeeper:\n";
  const auto ports = migration::parse_client_ports(servers);
  for (const auto& server : ports)
    std::cout << "  rsync -a --chown=zookeeper: " << status::shell_word((into / "version-2").string()) << " "
              << status::shell_word(server.text().substr(0, server.text().rfind(':')) + ":/var/lib/zookeeper/") << "\n";
  for (const auto& server : ports)
    std::cout << "  ssh " << status::shell_word(server.host) << " '" << migration::start_zookeeper_line({}) << "'\n";
}

}  // namespace troupe::tools
