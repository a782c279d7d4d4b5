/// `troupe member`, `troupe transfer-leader`: who belongs to a running ensemble, and who leads it.

#include <algorithm>
#include <chrono>
#include <csignal>
#include <format>
#include <fstream>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <thread>

#include "base/printable.hpp"
#include "base/text.hpp"
#include "client/zkclient/requests.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/members/member_change.hpp"
#include "cluster/members/member_lines.hpp"
#include "cluster/members/member_sync.hpp"
#include "cluster/members/members_file.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/status/access_rules.hpp"
#include "cluster/status/wording.hpp"
#include "persistence/directory/pause.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/store/volume.hpp"
#include "server/config/listen_addresses.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/common_options.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/json_output.hpp"
#include "tools/commands/ensemble/superuser_refusal.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/commands/node/process.hpp"

namespace troupe::tools {

namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

constexpr auto ask_again_after = 250ms;

struct member_options {
  ensemble_options where;
  int id = 0;
  std::string address, clients;
  bool observer = false, remove_only = false, dry_run = false, yes = false;
  bool json = false;
  std::optional<std::uint32_t> weight, group;
  int patience_s = 60;
  int settling_s = 5;  ///< short, because a node that is down causes the same refusal
};

zab::membership members_of(client& of) {
  const std::string path(members::config_path);
  call(of, zkclient::requests::sync(path));
  const auto found = call(of, zkclient::requests::get_data(path));
  auto list = members::parse_lines(found.value.data.value_or(""));
  if (found.error != zk::err::ok || !list.error.empty())
    throw std::runtime_error("cannot read the membership of the ensemble: " +
                             (list.error.empty() ? text_of(found.error) : list.error));
  if (list.members.empty())
    throw std::runtime_error(
        "the node is standalone and has no peer address: add its address to `members`, and restart it");
  return {std::move(list.members), {}, list.version};
}

std::string why_refused(zk::err e) {
  if (e == commit::reconfig_disabled)
    return "reconfiguration is disabled: set reconfigEnabled=true in zoo.cfg, or reconfig = true in node.conf";
  switch (e) {
    case zk::err::no_auth:
      return only_for_superusers;
    case zk::err::reconfig_in_progress:
      return "another membership change is in progress: retry when it has finished";
    case zk::err::bad_version:
      return "the membership was changed concurrently: check `troupe member list`, then retry";
    case zk::err::unimplemented:
      return "the ensemble does not support this request yet. A mirror of ZooKeeper supports it only after the "
             "cut-over (`troupe migrate status`). Otherwise no node has a peer address, or the leader runs an earlier "
             "release: see the leader's server log";
    case zk::err::new_config_no_quorum:
      return "the voters that are in sync would not form a quorum: the leader's server log names the missing nodes";
    case zk::err::bad_arguments:
      return "the leader rejected the request; its server log has the reason";
    default:
      return text_of(e);
  }
}

void print_members(const zab::membership& now) {
  for (const auto& m : now.members) {
    std::cout << int{m.id} << "  " << (m.observer ? "observer" : "voter   ") << "  " << m.address.text();
    if (m.clients.port != 0) std::cout << "  clients: " << m.clients.text();
    if (m.weight != 1) std::cout << "  weight: " << m.weight;
    if (m.group != 0) std::cout << "  group: " << m.group;
    std::cout << "\n";
  }
}

/// After a change of leader, the other voters need a moment to be in sync again.
template <class Request>
auto call_when_settled(client& to, const member_options& o, const Request& request) {
  const auto deadline = steady::now() + std::chrono::seconds(o.settling_s);
  for (;; to.idle(ask_again_after)) {
    auto done = call(to, request);
    const bool may_pass = done.error == zk::err::new_config_no_quorum || done.error == zk::err::reconfig_in_progress;
    if (!may_pass || steady::now() > deadline) return done;
  }
}

using member_list = std::vector<zab::member>;

/// A refusal by the leader is only an error code, so its reason is made again from the status. Empty if no newcomer is the reason.
std::string refusal_of_newcomers(const ensemble_options& where, const member_list& next) try {
  const auto view = survey_ensemble(where).now.view;
  for (const auto& [id, reason] : status::refused_newcomers(view, view.leader()))
    if (std::ranges::contains(next, id, &zab::member::id)) return printable(reason);
  return {};
} catch (const std::runtime_error&) {
  return {};
}

/// Sends the whole list as `edit` leaves it: nothing else changes an ensemble that has groups. `awaited`: asks until the node is in step.
int change_members(const member_options& o, bool awaited, const std::function<void(member_list&)>& edit) {
  auto to = open_session(o.where.connection());
  const auto now = members_of(to);
  auto next = now.members;
  edit(next);
  const auto lines = members::to_lines(next);
  const auto planned = members::changed(now, {{}, {}, lines});
  if (planned.error != zk::err::ok) throw usage_error(planned.why);
  const auto deadline = steady::now() + std::chrono::seconds(o.patience_s);
  for (bool told = false;; told = true) {
    const auto request = zkclient::requests::reconfig("", "", lines, now.version);
    const auto done = awaited ? call(to, request) : call_when_settled(to, o, request);
    if (done.error == zk::err::ok) {
      auto list = members::parse_lines(done.value.data.value_or(""));
      print_members({std::move(list.members)});
      return std::cout.flush() ? 0 : 1;
    }
    const bool may_come = done.error == zk::err::new_config_no_quorum && awaited;
    const auto too_open = done.error == zk::err::bad_arguments ? refusal_of_newcomers(o.where, next) : "";
    if (!too_open.empty()) throw std::runtime_error("nothing was changed: " + too_open);
    if (!may_come) throw std::runtime_error("nothing was changed: " + why_refused(done.error));
    if (steady::now() > deadline)
      throw std::runtime_error(
          "nothing was changed: node " + std::to_string(o.id) +
          ", or a quorum of the new voters, is not in sync: the leader's server log names the missing nodes");
    if (!told)
      std::cerr << "waiting until node " << o.id
                << " is in sync: start it with `members` listing the current members and itself" << std::endl;
    to.idle(ask_again_after);
  }
}

member_list::iterator known_member(member_list& all, int id) {
  const auto m = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.id == id; });
  if (m == all.end()) throw usage_error("node " + std::to_string(id) + " is not a member: see `troupe member list`");
  return m;
}

void set_addresses(zab::member& m, const member_options& o) {
  const auto read = [](const std::string& text, const char* what) {
    const auto where = parse_endpoint(text);
    if (!where) throw usage_error("'" + text + "' is not a valid " + what + ": use HOST:PORT, or [IPV6]:PORT");
    return *where;
  };
  m.address = read(o.address, "address");
  if (!o.clients.empty()) m.clients = read(o.clients, "address for clients");
}

void set_vote(zab::member& m, const member_list& all, const member_options& o) {
  m.observer = o.observer;
  m.weight = o.weight.value_or(m.weight);
  m.group = o.group.value_or(m.group);
  const bool in_groups =
      std::any_of(all.begin(), all.end(), [&](const auto& one) { return one.id != m.id && one.group != 0; });
  if (in_groups && m.group == 0 && !m.observer)
    throw usage_error("the voters are in groups: use --group=N to specify the group that node " + std::to_string(m.id) +
                      " belongs to");
  if (!in_groups && m.group != 0)
    throw usage_error("the ensemble has no groups: to create groups, use a reconfig that lists all members");
}

int add_node(const member_options& o) {
  if (o.id < 1 || o.id > 255) throw usage_error("a node id must be from 1 to 255");
  return change_members(o, true, [&](member_list& all) {
    if (std::any_of(all.begin(), all.end(), [&](const auto& m) { return m.id == o.id; }))
      throw usage_error("node " + std::to_string(o.id) +
                        " is already a member: `promote` makes it a voter, and `address` changes its address");
    zab::member one;
    one.id = static_cast<node_id>(o.id);
    set_addresses(one, o);
    set_vote(one, all, o);
    all.push_back(one);
  });
}

int remove_node(const member_options& o) {
  return change_members(o, false, [&](member_list& all) { all.erase(known_member(all, o.id)); });
}

int promote(const member_options& o) {
  return change_members(o, true, [&](member_list& all) {
    auto& one = *known_member(all, o.id);
    if (!one.observer) throw usage_error("node " + std::to_string(o.id) + " is already a voter");
    set_vote(one, all, o);
  });
}

int move_to(const member_options& o) {
  if (!o.where.node.empty() && config_of(o.where.node).members_from_file)
    std::cerr << "with members-from-file, each node uses the addresses in its own file: write the new address there\n";
  return change_members(o, true, [&](member_list& all) { set_addresses(*known_member(all, o.id), o); });
}

void print_sync_plan(const members::sync_plan& plan, bool dry_run) {
  const auto print = [&](const char* action, const std::vector<node_id>& ids) {
    if (!ids.empty()) std::cout << (dry_run ? "would be " : "") << action << ": " << status::nodes_text(ids) << "\n";
  };
  print("added", plan.added);
  print("updated", plan.updated);
  print("removed", plan.removed);
  if (plan.is_done()) std::cout << "unchanged\n";
  print_members({plan.members});
}

std::optional<status::ensemble_view> view_at(const ensemble_options& server) {
  try {
    return survey_ensemble(server).now.view;
  } catch (const std::runtime_error&) {
    return std::nullopt;
  }
}

/// An outdated file is the usual reason why a working voter is missing from it. Without a status, every voter counts as working.
void require_consent_to_removals(const member_options& o, const zab::membership& now, std::vector<node_id> removed) {
  std::erase_if(removed, [&](node_id id) { return !now.votes(id); });
  if (o.yes || removed.empty()) return;
  if (const auto view = view_at(o.where); view && view->self != 0)
    std::erase_if(removed, [&](node_id id) { return view->is_down(id); });
  if (removed.empty()) return;
  throw usage_error(std::format(
      "nothing was changed: `members` of {} lacks voters that are not known to be down: {}. If the file is outdated, "
      "correct it. To remove these voters, add --yes",
      o.where.node.file().string(), status::nodes_text(removed)));
}

/// A session shows only the ensemble of the server that happens to answer, so this check asks each server for its ensemble id.
class same_ensemble_check {
 public:
  explicit same_ensemble_check(const client_options& to) {
    for (const auto& address : split_list(to.servers.substr(0, to.servers.find('/')))) {
      auto& server = servers_.emplace_back();
      server.servers = address;
      server.tls = to.tls;
    }
  }

  /// Throws usage_error. Servers that are down, are empty or do not answer `diag` do not count.
  void run() {
    auto found = served_;
    for (const auto& server : servers_) {
      const auto view = view_at(server);
      const auto* report = view ? view->report_of(view->self) : nullptr;
      if (report == nullptr || view->members.identity.id == 0) continue;
      const auto ensemble = view->members.identity.text();
      found[ensemble].insert(view->self);
      if (report->has_leader()) served_[ensemble].insert(view->self);
    }
    if (found.size() < 2) return;
    std::vector<std::string> parts;
    parts.reserve(found.size());
    for (const auto& [ensemble, nodes] : found)
      parts.push_back(status::nodes_text(std::vector<node_id>(nodes.begin(), nodes.end())) + " reported the id " +
                      ensemble);
    throw usage_error("the servers belong to different ensembles: " + joined(parts, "; ") +
                      ". Stop the nodes of the unwanted ensemble, empty their data directories, and retry. A node that "
                      "is named twice has changed its ensemble: first save the folder `damaged` of its data directory, "
                      "which has its earlier data");
  }

 private:
  std::vector<ensemble_options> servers_;
  /// The nodes that have served, by ensemble id. A single node may join an older ensemble between two runs.
  std::map<std::string, std::set<node_id>> served_;
};

/// For a command that may not reconfigure the ensemble. False if no node that follows this file runs on this machine.
bool ask_node_to_apply_file(const node_config& config) {
  if (!config.members_from_file || !persistence::is_used_by_node(config.data_dir)) return false;
  const auto pid = read_pid(config.data_dir / "lock");
  std::string program;
  std::ifstream("/proc/" + std::to_string(pid) + "/comm") >> program;
  if (program != "troupe") return false;  // The node runs in another container.
  const auto mark = config.data_dir / persistence::listed_file;
  persistence::system_volume().replace(mark, "");
  persistence::system_volume().give_to_owner(mark);
  if (::kill(pid, SIGHUP) != 0) throw usage_error("member sync: cannot reload the node; run the command as its user");
  return true;
}

/// Returns the obstacle that may pass, or nothing after success. Throws usage_error if another attempt would not help.
std::optional<std::string> try_sync(const member_options& o, const client_options& server, const node_config& config,
                                    same_ensemble_check& check, bool& is_left_to_nodes) try {
  check.run();
  auto to = open_session(server);
  const auto now = members_of(to);
  check.run();  // The server that has answered may have started after the first run.
  if (is_left_to_nodes) {
    if (!members::has_same_members(config.membership(), now))
      return "the ensemble has not followed the file yet: `troupe status` shows what it waits for";
    print_members(now);
    return std::nullopt;
  }
  auto wanted = members::with_listed_ports(config.membership(), config.listed_ports());
  for (auto& one : wanted.members) {
    const auto* present = now.find(one.id);
    if (present != nullptr && (wanted.from_file || status::is_wildcard(one.address))) one.address = present->address;
  }
  const auto plan = members::member_sync(wanted.members, o.remove_only).plan(now);
  const auto leave_to_nodes = [&](const std::string& refusal) {
    if (o.remove_only || o.dry_run || !ask_node_to_apply_file(config))
      throw usage_error("nothing was changed: " + refusal);
    is_left_to_nodes = true;
    return "the node has reloaded its file, which the ensemble now follows";
  };
  // Without reconfig, only the files can change an address.
  if (!plan.refusal.empty() && !config.reconfig) return leave_to_nodes(plan.refusal);
  if (!plan.refusal.empty()) throw usage_error("nothing was changed: " + plan.refusal);
  if (!plan.is_done() && !o.dry_run) {
    require_consent_to_removals(o, now, plan.removed);
    const auto error =
        call(to, zkclient::requests::reconfig("", "", members::to_lines(plan.members), now.version)).error;
    if (error == zk::err::no_auth || error == commit::reconfig_disabled) return leave_to_nodes(why_refused(error));
    if (error == zk::err::bad_arguments) {
      const auto too_open = refusal_of_newcomers(o.where, plan.members);
      throw usage_error("nothing was changed: " + (too_open.empty() ? why_refused(error) : too_open));
    }
    if (error == zk::err::new_config_no_quorum && !plan.added.empty())
      return status::nodes_text(plan.added) +
             " must be in sync, and so must a quorum of the new voters: start the nodes that the leader's server log "
             "names";
    if (error != zk::err::ok) return why_refused(error);
  }
  print_sync_plan(plan, o.dry_run);
  return std::nullopt;
} catch (const usage_error&) {
  throw;
} catch (const std::runtime_error& e) {
  return e.what();
}

int sync_members(const member_options& o) {
  if (o.where.node.empty())
    throw usage_error("member sync: give --config-file=FILE, whose `members` is the wanted membership");
  const auto config = config_of(o.where.node);
  if (config.members.empty())
    throw usage_error(o.where.node.file().string() + ": has no `members`; list the wanted members there");
  bool is_left_to_nodes = false;
  parse_servers(o.where.servers);  // Waiting does not cure a malformed address.
  const auto server = o.where.connection();
  const auto deadline = steady::now() + std::chrono::seconds(o.patience_s);
  std::string reported;
  same_ensemble_check check(server);
  while (const auto obstacle = try_sync(o, server, config, check, is_left_to_nodes)) {
    if (steady::now() >= deadline)
      throw std::runtime_error(*obstacle + "\nthe membership was not confirmed within " + std::to_string(o.patience_s) +
                               " seconds; run the command again");
    if (*obstacle != reported) complain("waiting: " + *obstacle);
    reported = *obstacle;
    std::this_thread::sleep_for(1s);
  }
  return std::cout.flush() ? 0 : 1;
}

/// Nodes that start on the data of an earlier ensemble can form its quorum, and serve beside the ensemble that they were meant to join.
int check_joining_node(const member_options& o) {
  if (o.where.node.empty() || o.where.servers.empty())
    throw usage_error("member check: give the node's --config-file=FILE, and the ensemble's --server=HOST:PORT");
  const auto config = config_of(o.where.node);
  const zab::ensemble_identity own{persistence::read_directory(config.data_dir).history_without_log().id};
  if (own.id == 0) return 0;
  const auto view = view_at(o.where);
  if (!view || view->members.identity.id == 0)
    throw std::runtime_error(
        "member check: not checked, because " + o.where.servers +
        " has reported no ensemble id; retry when it serves. If that port needs TLS, add --node-tls");
  // A member may still have the id from before a restore, or that of an interrupted bootstrap.
  if (view->members.identity.id == own.id || view->members.find(config.id) != nullptr) return 0;
  std::cout << "different ensembles: " << config.data_dir.string() << " has the data of ensemble " << own.text()
            << ", but " << o.where.servers << " belongs to ensemble " << view->members.identity.text()
            << ". Empty the data directories of the unwanted ensemble before you start this node" << std::endl;
  return 1;
}

json_value members_json(const zab::membership& now) {
  auto list = json_value::array();
  for (const auto& m : now.members) {
    list.push_back({{"id", m.id},
                    {"role", m.observer ? "observer" : "voter"},
                    {"address", m.address.text()},
                    {"clients", m.clients.port != 0 ? json_value(m.clients.text()) : json_value()},
                    {"weight", m.weight},
                    {"group", m.group != 0 ? json_value(m.group) : json_value()}});
  }
  return {{"members", std::move(list)}};
}

int list_members(const member_options& o) {
  auto of = open_session(or_local_node(o.where).connection());
  const auto now = members_of(of);
  if (o.json)
    print_json(members_json(now));
  else
    print_members(now);
  return std::cout.flush() ? 0 : 1;
}

std::vector<node_id> voters_not_following(const status::ensemble_view& view, node_id leader) {
  std::vector<node_id> missing;
  for (const auto& node : view.nodes) {
    if (node.id == leader || !view.members.votes(node.id)) continue;
    const bool names_former_leader = node.report && node.report->is_complete() && node.report->leader != leader;
    if (names_former_leader || view.sync_of(node.id) != status::sync_state::in_sync) missing.push_back(node.id);
  }
  return missing;
}

/// A new leader serves as soon as it has a quorum. Stopping a node before the other voters have joined would cause an election.
void wait_for_followers(const member_options& o, node_id leader) {
  const auto deadline = steady::now() + std::chrono::seconds(o.settling_s);
  for (;; std::this_thread::sleep_for(ask_again_after)) {
    const auto view = view_at(o.where);
    if (!view || view->self == 0) return;  // The nodes do not report their status to this client.
    const auto missing = voters_not_following(*view, leader);
    if (missing.empty()) return;
    if (steady::now() > deadline)
      return complain("warning: these voters are down or not in sync: " + status::nodes_text(missing) +
                      ". Run `troupe status --safe-to-stop=ID` before you stop a node");
  }
}

int lead(const member_options& o) {
  auto to = open_session(o.where.connection());
  auto now = members_of(to);
  const auto& one = *known_member(now.members, o.id);
  if (!now.votes(one.id))
    throw usage_error("node " + std::to_string(o.id) + " has no vote, so it cannot become the leader");
  const auto done = call_when_settled(to, o, zkclient::requests::transfer_leadership(o.id));
  if (done.error == zk::err::new_config_no_quorum)
    throw std::runtime_error("leadership was not transferred: node " + std::to_string(o.id) +
                             " is not in sync; wait until it serves");
  if (done.error != zk::err::ok) throw std::runtime_error("leadership was not transferred: " + why_refused(done.error));
  std::cout << "node " << o.id << " leads" << std::endl;
  wait_for_followers(o, one.id);
  return std::cout ? 0 : 1;
}

}  // namespace

run_command add_member(CLI::App& app) {
  auto options = std::make_shared<member_options>();
  auto* command = app.add_subcommand("member", "Lists or changes the membership of a running ensemble.");
  command->require_subcommand(1);
  const auto add_one = [&](const char* name, const char* says, bool of_one) {
    auto* one = command->add_subcommand(name, says);
    if (of_one) one->add_option("id", options->id, "id of the node")->type_name("ID")->required();
    options->where.add_to(*one);
    return one;
  };
  const auto add_address = [&](CLI::App* to) {
    to->add_option("address", options->address, "peer address of the node")->type_name("HOST:PORT")->required();
    to->add_option("--clients", options->clients, "new client address of the node (default: unchanged)")
        ->type_name("HOST:PORT");
  };
  const auto add_vote = [&](CLI::App* to) {
    to->add_option("--weight", options->weight, "weight of the node's vote (default: 1)")->type_name("N");
    to->add_option("--group", options->group, "group of the node, if the voters are in groups")->type_name("N");
    to->add_option("--wait", options->patience_s, "how long to wait for the node to be in sync (default: 60)")
        ->type_name("SECONDS");
  };
  auto* listing = add_one("list", "Lists the members.", false);
  add_json_flag(*listing, options->json);
  auto* adding =
      add_one("add",
              "Adds a node to the ensemble. A voter is added only once it is in sync, so start it before or\n"
              "during this command, with `members` listing the current members and itself.",
              true);
  add_address(adding);
  adding->add_flag("--observer", options->observer, "adds an observer, which replicates the data but does not vote");
  add_vote(adding);
  auto* removing = add_one("remove", "Removes a node from the ensemble. The node can then be stopped.", true);
  removing
      ->add_option("--wait", options->settling_s, "how long to wait for the other voters to be in sync (default: 5)")
      ->type_name("SECONDS");
  auto* promoting = add_one("promote", "Promotes an observer to a voter.", true);
  add_vote(promoting);
  auto* moving = add_one("address",
                         "Changes the address of a node. A running node moves to another port by itself. For another\n"
                         "machine, stop the node, move its data or begin without any, and start it there.",
                         true);
  add_address(moving);
  auto* syncing = add_one("sync",
                          "Makes the membership equal to `members` of the configuration, in one atomic change.\n"
                          "Prints `unchanged` if it already is.",
                          false);
  syncing->add_flag("--remove-only", options->remove_only, "only removes the nodes that `members` does not list");
  syncing->add_flag("--yes", options->yes, "also removes voters that are connected");
  syncing->add_flag("--dry-run", options->dry_run, "only prints what would change");
  syncing->add_option("--wait", options->patience_s, "how long to wait for a leader and for new voters (default: 60)")
      ->type_name("SECONDS");
  auto* checking = add_one("check",
                           "Fails if a node that is about to join the ensemble at --server has the data of another\n"
                           "ensemble, or if that cannot be checked.",
                           false);
  return [=] {
    if (*checking) return check_joining_node(*options);
    if (*syncing) return sync_members(*options);
    if (*listing) return list_members(*options);
    options->where.default_to_local_node();
    if (*adding) return add_node(*options);
    if (*removing) return remove_node(*options);
    return *promoting ? promote(*options) : move_to(*options);
  };
}

run_command add_transfer_leader(CLI::App& app) {
  auto options = std::make_shared<member_options>();
  auto* command =
      app.add_subcommand("transfer-leader", "Transfers leadership to a node. Clients notice at most one slow reply.");
  command->add_option("--node", options->id, "id of the new leader")->type_name("ID")->required();
  options->where.add_to(*command);
  return [=] { return lead(*options); };
}

}  // namespace troupe::tools
