#include "tools/commands/backup/recover_online.hpp"

#include <iostream>

#include "base/hex.hpp"
#include "persistence/backup/operations/online_recovery.hpp"
#include "tools/commands/backup/command_environment.hpp"
#include "tools/commands/backup/running_nodes.hpp"

namespace troupe::tools {

namespace {

void print_survivors(const backup::reachable_nodes& nodes) {
  const auto name_of = [&](node_id id) {
    return backup::node_list_text({id}) + " (" + nodes.address_of(id).text() + ")";
  };
  for (const auto& node : nodes.states()) {
    const auto& data = node.offered();
    std::cout << name_of(node.id) << (data.last == 0 ? " has no data" : " has the history up to " + to_hex(data.last))
              << (data.set_aside.empty() ? "" : ", in " + data.set_aside) << "\n";
    if (node.corrupt)
      std::cout << "  Its corrupt files may have more. To use those, stop the nodes and run `troupe recover --data`.\n";
  }
  for (const auto& [id, why] : nodes.absent()) std::cout << name_of(id) << " is unreachable: " << why << "\n";
}

std::vector<node_id> members_in_role(const backup::online_plan& plan, bool observer) {
  std::vector<node_id> ids;
  for (const auto& one : plan.members.members)
    if (one.observer == observer) ids.push_back(one.id);
  return ids;
}

void print_online_plan(const backup::online_plan& plan) {
  if (plan.archived.last != 0)
    std::cout << "The repository has the history up to " << to_hex(plan.archived.last) << "\n";
  else
    std::cout << "No backup was considered.\n";
  const auto lost = members_in_role(plan, true);
  std::cout << "\nPlan\n  Data: from "
            << (plan.from_repository ? "the repository" : backup::node_list_text({plan.source}))
            << ", up to and including " << to_hex(plan.zxid()) << ".\n  Lost: any later write";
  if (plan.newest.last > plan.zxid()) std::cout << ", including those up to " << to_hex(plan.newest.last) << " above";
  std::cout << ", all sessions, and their ephemeral znodes.\n  Voters: "
            << backup::node_list_text(members_in_role(plan, false))
            << ". The present files move to DATA-DIR/before-TIME.\n";
  if (lost.empty()) return;
  std::cout << "  Observers, once started without data: " << backup::node_list_text(lost) << ".";
  if (plan.wanted_voters > plan.members.voters())
    std::cout << " Each then gets a vote, until there are " << int{plan.wanted_voters} << " voters.";
  std::cout << "\nMake sure that the unreachable nodes are down. Behind a network partition they may go on serving.\n";
}

bool confirms_recovery() {
  std::cout << "Recover? [y/N] " << std::flush;
  std::string answer;
  if (std::getline(std::cin, answer) && (answer == "y" || answer == "yes")) return true;
  std::cout << "\nNothing was changed. --yes carries out the plan without asking.\n";
  return false;
}

}  // namespace

int recover_online(const node_config& node, const backup_place& place, backup::recovery_choice choice,
                   recovery_consent consent) {
  command_environment env(place);
  running_nodes channel(node);
  backup::online_recovery operation(env, channel, {node.id, node.data_dir, channel.members(), choice});
  operation.survey();
  // A copy of the file on another machine names the real nodes, and gives no rights to their data.
  if (operation.nodes().find(node.id) != nullptr && !persistence::is_used_by_node(node.data_dir))
    throw std::runtime_error(
        backup::node_list_text({node.id}) + " runs, but not on " + node.data_dir.string() +
        " of this machine. Nothing was changed; run this command beside a node, with its own file");
  print_survivors(operation.nodes());
  const auto plan = operation.plan();
  print_online_plan(plan);
  if (consent == recovery_consent::dry_run) {
    std::cout << "Nothing was changed.\n";
    return std::cout.flush() ? 0 : 1;
  }
  if (consent == recovery_consent::ask && !confirms_recovery()) return 1;
  std::cout.flush();
  operation.execute(plan);
  std::cout << "Recovered: the ensemble serves, and has committed a write.\n";
  return std::cout.flush() ? 0 : 1;
}

void require_no_serving_peer(const node_config& node, backup::environment& env) {
  running_nodes channel(node);
  backup::reachable_nodes nodes(env, channel);
  nodes.survey(channel.members());
  for (const auto& peer : nodes.states())
    if (peer.serving)
      throw std::runtime_error("a quorum serves, with " + backup::node_list_text({peer.id}) +
                               ". Nothing was changed; start this node, without data if it is corrupt");
}

}  // namespace troupe::tools
