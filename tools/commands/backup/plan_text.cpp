#include "tools/commands/backup/plan_text.hpp"

#include <algorithm>
#include <array>
#include <iostream>

#include "base/clock.hpp"
#include "base/hex.hpp"
#include "cluster/status/wording.hpp"
#include "tools/commands/backup/backup_place.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"

namespace troupe::tools {

namespace {

using backup::node_list_text;

std::string extent_text(zxid_t last) { return last == 0 ? " has no data" : " has the history up to " + to_hex(last); }

std::vector<node_id> members_in_role(const zab::membership& list, bool observer) {
  std::vector<node_id> ids;
  for (const auto& one : list.members)
    if (one.observer == observer) ids.push_back(one.id);
  return ids;
}

void print_left_out_nodes(const backup::replacement_plan& plan) {
  for (const auto& [id, reason] : plan.left_out)
    std::cout << "Left out: " << node_list_text({id}) << " cannot take new data: " << reason << "\n";
  if (!plan.left_out.empty())
    std::cout << "A node that is left out keeps its data, and stops serving. To let it join, repair it, run\n"
                 "`touch DATA-DIR/resync` on its machine, and restart it.\n";
}

}  // namespace

void print_restore_shortfall(const backup::restore_point& point) {
  if (point.stopped_by) complain("restored only up to " + to_hex(point.zxid) + ": " + point.stopped_by->text());
  if (point.archive_ends_early)
    std::cout << "The repository has no later transaction than " << to_hex(point.zxid) << ".\n";
}

void print_restore_point(const backup::restore_point& point) {
  // Scripts parse the first line.
  std::cout << "The last transaction is " << moment_text(point.zxid, point.time_ms) << ".\n"
            << "That transaction is included.\n";
  if (!point.continued_from.empty())
    std::cout << "The transactions that the repository lacks come from " << point.continued_from.string() << ".\n";
  print_restore_shortfall(point);
  if (point.held_since != 0)
    complain(
        "this moment is after the start of `troupe migrate back`, so the restored nodes accept no client. To serve "
        "the same data, restore with --to-zxid=" +
        to_hex(point.held_since - 1));
}

void print_surveyed_nodes(const backup::ensemble_survey& nodes) {
  for (const auto& node : nodes.states) {
    const auto& data = node.offered();
    std::cout << node_list_text({node.id}) << " (" << nodes.addresses.at(node.id).text() << ")"
              << (node.serving ? " serves, and" : "") << extent_text(data.last)
              << (data.set_aside.empty() ? "" : ", in " + data.set_aside) << "\n";
    if (node.corrupt)
      std::cout << "  Its corrupt files may have more. To use those, stop the nodes and run `troupe recover --data`.\n";
  }
  for (const auto& [id, why] : nodes.absent)
    std::cout << node_list_text({id}) << " is unreachable at " << nodes.addresses.at(id).text() << ": " << why << "\n";
}

void print_restore_plan(const backup::replacement_input& now, const backup::announced_replacement& plan) {
  const auto& point = plan.restored.point;
  for (const auto& old : plan.restored.replaced)
    std::cout << old.directory.string() << (old.last ? extent_text(*old.last) : " cannot be read: " + old.problem)
              << "\n";
  const bool has_followers = !plan.members.members.empty();
  std::cout << "\nPlan: restore " << counted(point.znodes, "znode") << " into " << now.here.data.string()
            << (has_followers ? ", and let the reachable nodes copy them.\n" : ".\n");
  print_restore_point(point);
  const bool undoes_writes = plan.lost_until > point.zxid;
  std::cout << "Lost: "
            << (undoes_writes ? "the later transactions, at least up to " + to_hex(plan.lost_until)
                              : "any later write");
  if (!plan.of_other_history.empty())
    std::cout << "; the different timeline of " << node_list_text(plan.of_other_history);
  if (!plan.restored.replaced.empty())
    std::cout << "; anything else that only the present data of " << node_list_text({now.here.id}) << " has";
  std::cout << "; all sessions and ephemeral znodes.\nThe present files move to DATA-DIR/before-TIME.\n";
  if (undoes_writes && plan.of_other_history.empty() && point.left_out_until == 0 && point.continued_from.empty())
    std::cout << "To keep what only the nodes have, name a later moment, such as --to-zxid=" << to_hex(plan.lost_until)
              << ".\n";
  if (undoes_writes) std::cout << "Restart all clients afterwards: caches such as Curator's keep the undone values.\n";
  if (undoes_writes && plan.replaces_serving)
    std::cout << "Consider `troupe undelete / --delete --at=" << to_hex(point.zxid + 1)
              << "` first, with the writing clients stopped.\n"
                 "It writes the old values as new transactions, so sessions, locks and caches stay valid.\n";
  print_left_out_nodes(plan);
  if (now.nodes.absent.size() == now.nodes.absent.count(now.here.id)) return;
  if (has_followers)
    std::cout << "The unreachable nodes join when they start without data, or after `touch DATA-DIR/resync`. Otherwise "
                 "they are fenced.\n";
  else
    std::cout << "No other node is changed, and this node serves only with a restored majority, or with all other "
                 "voters empty.\n";
  if (plan.awaits_lease) print_lease_wait(now.repository.lease);
}

void print_recovery_plan(const backup::replacement_input& now, const backup::announced_replacement& plan) {
  std::cout << (plan.archived.last != 0 ? "The repository" + extent_text(plan.archived.last)
                                        : "No backup was considered.")
            << "\n\nPlan\n  Data: from " << (plan.from_repository ? "the repository" : node_list_text({plan.source}))
            << ", up to and including " << to_hex(plan.zxid()) << ".\n  Age: ";
  if (plan.time_ms == 0)
    std::cout << "unknown, because this machine's transaction log does not have that transaction";
  else
    std::cout << "that transaction is " << (plan.time_is_exact ? "" : "at most ") << age_text(plan.time_ms);
  std::cout << ".\n  Lost: any later write";
  if (plan.newest.last > plan.zxid()) std::cout << ", including those up to " << to_hex(plan.newest.last) << " above";
  std::cout << ", all sessions, and their ephemeral znodes.\n  Voters: "
            << node_list_text(members_in_role(plan.members, false))
            << ". The present files move to DATA-DIR/before-TIME.\n";
  const auto lost = members_in_role(plan.members, true);
  if (lost.empty()) return;
  std::cout << "  Observers, once started without data: " << node_list_text(lost) << ".";
  if (plan.wanted_voters > plan.members.voters())
    std::cout << " Each then gets a vote, until there are " << int{plan.wanted_voters} << " voters.";
  std::cout << "\n";
  print_left_out_nodes(plan);
  std::cout << "Make sure that the unreachable nodes are down. Behind a network partition they may go on serving.\n";
  if (plan.awaits_lease) print_lease_wait(now.repository.lease);
}

std::string age_text(std::int64_t time_ms) {
  return status::duration_text(std::max<std::int64_t>(system_clock_ms() - time_ms, 0)) + " old";
}

void print_lease_wait(const backup::lease_term& lease) {
  std::cout << "The ensemble's lease on the repository is " << age_text(lease.written_ms) << ", and lasts "
            << (lease.expires_ms - lease.written_ms) / 1000
            << " s. The command waits until it expires, and stops if it is renewed.\n"
               "If you know that the other nodes are down, --ignore-lease saves that wait."
            << std::endl;
}

void require_yes(const char* question, bool yes) {
  std::cout << (yes ? "" : std::string(question) + " [y/N] ") << std::flush;
  if (yes) return;
  std::array<char, 16> line{};  // The input may be a stream without any line end.
  const std::string_view answer = std::cin.getline(line.data(), line.size()) ? line.data() : "";
  if (answer == "y" || answer == "yes") return;
  throw std::runtime_error("Nothing was changed; --yes carries out the plan without asking");
}

}  // namespace troupe::tools
