#include "tools/commands/manual/examples.hpp"

#include <array>

namespace troupe::tools {
namespace {

struct help_example {
  const char* purpose;
  const char* command_line;  ///< Its first words select the subcommand that shows the example.
};

constexpr auto help_examples = std::to_array<help_example>({
    {"Open a shell on the ensemble of this machine's node", "troupe cli --config-file=/etc/troupe/node.conf"},
    {"Run one command on a server", "troupe cli --server=zoo1:2181 ls /"},
    {"Show the state of the ensemble of this machine's node", "troupe status"},
    {"Wait until the ensemble can do without node 2", "troupe status --safe-to-stop=2 --wait"},
    {"Find out why a session ended", "troupe why 0x1000a2b3c4d0001"},
    {"Find out why requests were slow", "troupe why --slow"},
    {"Show the busiest clients and paths of this machine's node", "troupe top --config-file=/etc/troupe/node.conf"},
    {"Write the files of a new ensemble", "troupe init --dir=prod zoo1 zoo2 zoo3"},
    {"Take over a migrated ensemble", "troupe init --dir=prod --adopt zoo1 zoo2 zoo3"},
    {"Add a machine", "troupe init --dir=prod zoo4"},
    {"Turn on backups", "troupe init --dir=prod --repository=/backups"},
    {"Give a machine further names", "troupe init --dir=prod zoo1=zoo1.example.org,zk.example.org"},
    {"Bring a change to the machines", "troupe deploy --dir=prod"},
    {"Renew the certificates now", "troupe deploy --dir=prod --renew"},
    {"Upgrade the ensemble, or roll it back", "troupe deploy --dir=prod --package=troupe.deb"},
    {"Show what would change, without a dead machine", "troupe deploy --dir=prod --dry-run --skip=zoo3"},
    {"Install the files of this machine's node", "troupe apply --from=prod/nodes/zoo1 --restart=if-needed --wait"},
    {"Start three nodes on this machine", "troupe up --dir=ensemble"},
    {"Start one node with TLS and logins", "troupe up --dir=secured --nodes=1 --secure"},
    {"Stop all nodes, and keep their data", "troupe down --dir=ensemble"},
    {"Stop only node 2", "troupe down --dir=ensemble --node=2"},
    {"Run a node", "troupe node --config-file=/etc/troupe/node.conf"},
    {"Check that this machine's node would start and rejoin", "troupe node --check"},
    {"Print every configuration key with its default", "troupe node --print-config"},
    {"Issue certificates for three nodes", "troupe certs --dir=certs --server-auth zoo1 zoo2 zoo3"},
    {"Issue a certificate for the client app", "troupe certs --dir=certs app"},
    {"List the members", "troupe member list --config-file=/etc/troupe/node.conf"},
    {"Add node 4 as a voter", "troupe member add 4 zoo4:2681 --config-file=/etc/troupe/node.conf"},
    {"Remove node 4", "troupe member remove 4 --config-file=/etc/troupe/node.conf"},
    {"Make the observer with the id 4 a voter", "troupe member promote 4 --config-file=/etc/troupe/node.conf"},
    {"Announce that node 3, which you have stopped, will run on zoo5",
     "troupe member address 3 zoo5:2681 --config-file=/etc/troupe/node.conf"},
    {"Show how the membership differs from the configuration",
     "troupe member sync --config-file=/etc/troupe/node.conf --dry-run"},
    {"Check that this machine's node does not have the data of another ensemble",
     "troupe member check --config-file=/etc/troupe/node.conf --server=zoo1:2181"},
    {"Make node 2 the leader", "troupe transfer-leader --node=2 --config-file=/etc/troupe/node.conf"},
    {"End an upgrade, and give up the rollback", "troupe raise-feature-level --config-file=/etc/troupe/node.conf"},
    {"List the limits", "troupe limit list --config-file=/etc/troupe/node.conf"},
    {"Limit the user batch to 500 requests and 5 MiB per second",
     "troupe limit set digest:batch --requests=500 --bytes=5MiB --config-file=/etc/troupe/node.conf"},
    {"Remove the limits of the user batch", "troupe limit remove digest:batch --config-file=/etc/troupe/node.conf"},
    {"Take a base backup of this machine's node", "troupe backup now --config-file=/etc/troupe/node.conf"},
    {"List the backups in a directory", "troupe backup list --repository=/backups"},
    {"Run a restore test of the newest base backup", "troupe backup verify --config-file=/etc/troupe/node.conf"},
    {"Remove old base backups, but retain at least the newest seven",
     "troupe backup prune --keep=7 --config-file=/etc/troupe/node.conf"},
    {"Give up the timeline that a clone has written", "troupe backup retire t8001a3f09c2e --repository=/backups"},
    {"Keep the newest base backup, whatever the retention", "troupe backup pin --config-file=/etc/troupe/node.conf"},
    {"Leave a pinned backup to retention again", "troupe backup unpin 00000001-0000000100000005 --repository=/backups"},
    {"Create the repository that the key `backup` names", "troupe backup init --config-file=/etc/troupe/node.conf"},
    {"Take a running ensemble back by ten minutes",
     R"(troupe restore --config-file=/etc/troupe/node.conf --replace --to-time="10 minutes ago")"},
    {"Restore into a new data directory for a drill", "troupe restore --repository=/backups --into=drill-data --drill"},
    {"Restore the deleted znode /app and its subtree", "troupe undelete /app --config-file=/etc/troupe/node.conf"},
    {"Show the plan for a recovery, and change nothing",
     "troupe recover --config-file=/etc/troupe/node.conf --dry-run"},
    {"Show the plan for replacing this machine's ZooKeeper server",
     "troupe migrate in --zoo-cfg=/etc/zookeeper/conf/zoo.cfg --dry-run"},
    {"Check whether a ZooKeeper ensemble can be migrated",
     "troupe migrate check --zookeeper=zk1:2181,zk2:2181,zk3:2181 --auth=super:PASSWORD"},
    {"Show whether the nodes are ready to take over",
     "troupe migrate status --config-file=/etc/troupe/node.conf --zookeeper=zk1:2181,zk2:2181,zk3:2181"},
    {"Compare the nodes' trees with ZooKeeper's",
     "troupe migrate verify --config-file=/etc/troupe/node.conf --zookeeper=zk1:2181,zk2:2181,zk3:2181 "
     "--auth=super:PASSWORD"},
    {"Show the plan for the cut-over",
     "troupe migrate cutover --config-file=/etc/troupe/node.conf --zookeeper=zk1:2181,zk2:2181,zk3:2181 "
     "--auth=super:PASSWORD --dry-run"},
    {"Show the plan for a return to ZooKeeper on the same machines",
     "troupe migrate back --in-place --config-file=/etc/troupe/node.conf --dry-run"},
    {"Make this machine's node copy ZooKeeper's data again",
     "troupe migrate recopy --config-file=/etc/troupe/node.conf"},
    {"Convert the files of three stopped ZooKeeper servers",
     "troupe import --zookeeper=zk1-data --zookeeper=zk2-data --zookeeper=zk3-data --into=new-data"},
    {"Write an exported subtree to a running ensemble", "troupe import --server=zoo1:2181 app.jsonl"},
    {"Save the subtree /app in a file", "troupe export --server=zoo1:2181 --path=/app > app.jsonl"},
    {"Print the changes to /app in the transaction log of a stopped node",
     "troupe log --data=/var/lib/troupe --path=/app"},
    {"Print the subtree /app from the backups", "troupe tree --repository=/backups --path=/app"},
    {"Compare the backups with a stopped node", "troupe diff /backups /var/lib/troupe"},
    {"Check the files of a stopped node", "troupe check --data=/var/lib/troupe"},
    {"Run 100 simulations in two processes", "troupe simulate --seeds=1..100 --jobs=2"},
});

}  // namespace

std::string examples_of(const CLI::App& command) {
  if (command.get_parent() == nullptr) return {};
  std::string first_words;
  for (const auto* part = &command; part != nullptr; part = part->get_parent())
    first_words.insert(0, part->get_name() + " ");
  std::string text;
  for (const auto& [purpose, command_line] : help_examples)
    if ((std::string(command_line) + " ").starts_with(first_words))
      text += std::string("  ") + purpose + ":\n    " + command_line + "\n";
  return text;
}

}  // namespace troupe::tools
