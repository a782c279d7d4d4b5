/// `troupe member`, `troupe lead`: who belongs to a running ensemble, and who leads it.

#include <algorithm>
#include <chrono>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>

#include "actors/config/listen_addresses.hpp"
#include "actors/zkclient/client.hpp"
#include "cluster/commit/connection.hpp"
#include "cluster/members/member_change.hpp"
#include "cluster/members/member_lines.hpp"
#include "cluster/members/members_record.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common_options.hpp"
#include "tools/commands/ensemble_directory.hpp"
#include "tools/commands/ensemble_place.hpp"

namespace troupe::tools {

namespace {

using namespace std::chrono_literals;
using steady = std::chrono::steady_clock;

constexpr auto ask_again_after = 250ms;

struct member_options {
  ensemble_place where;
  int id = 0;
  std::string address, clients;
  bool observer = false;
  std::optional<std::uint32_t> weight, group;
  int patience_s = 60;
};

struct ensemble_answer {
  zk::err error = zk::err::ok;
  std::string text;
};

ensemble_answer ask_ensemble(client& to, zk::op op, const std::function<void(jute::writer&)>& body, bool has_text) {
  ensemble_answer out;
  to.send(op, body, [&](zk::err e, jute::reader& in) {
    out.error = e;
    if (e == zk::err::ok && has_text) out.text = in.buffer();
  });
  to.wait();
  return out;
}

zab::membership members_of(client& of) {
  ask_ensemble(
      of, zk::op::sync, [](jute::writer& w) { w.ustring(members::config_path); }, false);
  const auto found = ask_ensemble(
      of, zk::op::get_data, [](jute::writer& w) { w.ustring(members::config_path), w.boolean(false); }, true);
  auto list = members::parse_lines(found.text);
  if (found.error != zk::err::ok || !list.error.empty())
    throw std::runtime_error("who belongs to the ensemble can't be read: " +
                             (list.error.empty() ? text_of(found.error) : list.error));
  if (list.members.empty())
    throw std::runtime_error(
        "the ensemble is a single node that has no address for others: give it one in `members`, and start it again");
  // A leader of an earlier release knows the initial version only as 0.
  return {std::move(list.members), {}, list.version == members::initial_config_version ? 0 : list.version};
}

std::string why_refused(zk::err e) {
  if (e == commit::reconfig_disabled)
    return "reconfiguration is disabled: set reconfigEnabled=true in zoo.cfg, or reconfig = true in node.conf";
  switch (e) {
    case zk::err::no_auth:
      return "it takes the super user: --auth=super:PASSWORD, or --config-file=FILE of a node whose link-secret you "
             "can read";
    case zk::err::reconfig_in_progress:
      return "another change is under way: try again when it is done";
    case zk::err::bad_version:
      return "somebody else changed the members meanwhile: look at `troupe member list`, and try again";
    case zk::err::unimplemented:
      return "a node runs a release that knows no changes of members, or none of the nodes has an address for others: "
             "the leader's log says which";
    case zk::err::new_config_no_quorum:
      return "those who would vote are no majority that is in step: the leader's log says who is missing";
    case zk::err::bad_arguments:
      return "the leader refuses it, and its log says why";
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

using member_list = std::vector<zab::member>;

ensemble_answer ask_for_members(client& to, const std::string& lines, std::int64_t version) {
  const auto body = [&](jute::writer& w) {
    w.ustring("");
    w.ustring("");
    w.ustring(lines);
    w.i64(version);
  };
  return ask_ensemble(to, zk::op::reconfig, body, true);
}

/// Sends the whole list as `edit` leaves it: nothing else changes an ensemble that has groups. `awaited`: asks until the node is in step.
int change_members(const member_options& o, bool awaited, const std::function<void(member_list&)>& edit) {
  client to(connection_to(o.where));
  const auto now = members_of(to);
  auto next = now.members;
  edit(next);
  const auto lines = members::to_lines(next);
  const auto planned = members::changed(now, {{}, {}, lines});
  if (planned.error != zk::err::ok) throw usage_error(planned.why);
  const auto deadline = steady::now() + std::chrono::seconds(o.patience_s);
  for (bool told = false;; told = true) {
    const auto done = ask_for_members(to, lines, now.version);
    if (done.error == zk::err::ok) {
      auto list = members::parse_lines(done.text);
      print_members({std::move(list.members)});
      return std::cout.flush() ? 0 : 1;
    }
    const bool may_come = done.error == zk::err::new_config_no_quorum && awaited;
    if (!may_come) throw std::runtime_error("nothing was changed: " + why_refused(done.error));
    if (steady::now() > deadline)
      throw std::runtime_error(
          "nothing was changed: node " + std::to_string(o.id) +
          ", or a majority of those who would vote, is not in step: the leader's log says who is missing");
    if (!told)
      std::cerr << "waiting until node " << o.id
                << " is in step: start it, with the ensemble's members and itself in `members`" << std::endl;
    to.idle(ask_again_after);
  }
}

member_list::iterator known_member(member_list& all, int id) {
  const auto m = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.id == id; });
  if (m == all.end())
    throw usage_error("node " + std::to_string(id) + " is no member: `troupe member list` shows who is");
  return m;
}

void set_addresses(zab::member& m, const member_options& o) {
  const auto read = [](const std::string& text, const char* what) {
    const auto where = parse_endpoint(text);
    if (!where) throw usage_error("'" + text + "' is no " + what + ": HOST:PORT, or [IPV6]:PORT");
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
    throw usage_error("the voters are in groups: --group=N says which node " + std::to_string(m.id) + " belongs to");
  if (!in_groups && m.group != 0)
    throw usage_error("the voters are in no groups: a reconfig that lists all members puts them into some");
}

int add_node(const member_options& o) {
  if (o.id < 1 || o.id > 255) throw usage_error("an id is 1 to 255");
  return change_members(o, true, [&](member_list& all) {
    if (std::any_of(all.begin(), all.end(), [&](const auto& m) { return m.id == o.id; }))
      throw usage_error("node " + std::to_string(o.id) + " is a member: `promote` gives it a vote, `address` moves it");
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
    if (!one.observer) throw usage_error("node " + std::to_string(o.id) + " has a vote already");
    set_vote(one, all, o);
  });
}

int move_to(const member_options& o) {
  return change_members(o, true, [&](member_list& all) { set_addresses(*known_member(all, o.id), o); });
}

int list_members(const member_options& o) {
  client of(connection_to(o.where));
  print_members(members_of(of));
  return std::cout.flush() ? 0 : 1;
}

int lead(const member_options& o) {
  client to(connection_to(o.where));
  auto now = members_of(to);
  const auto& one = *known_member(now.members, o.id);
  if (!now.votes(one.id)) throw usage_error("node " + std::to_string(o.id) + " has no vote, and can't lead");
  const auto done = ask_ensemble(
      to, zk::op::hand_over, [&](jute::writer& w) { w.i32(o.id); }, false);
  if (done.error == zk::err::new_config_no_quorum)
    throw std::runtime_error("the lead stays where it is: node " + std::to_string(o.id) +
                             " is not in step; wait until it serves");
  if (done.error != zk::err::ok) throw std::runtime_error("the lead stays where it is: " + why_refused(done.error));
  std::cout << "node " << o.id << " leads" << std::endl;
  return std::cout ? 0 : 1;
}

}  // namespace

run_command add_member(CLI::App& app) {
  auto options = std::make_shared<member_options>();
  auto* command = app.add_subcommand("member", "Who belongs to a running ensemble.");
  command->require_subcommand(1);
  const auto add_one = [&](const char* name, const char* says, bool of_one) {
    auto* one = command->add_subcommand(name, says);
    if (of_one) one->add_option("id", options->id, "of the node")->type_name("ID")->required();
    add_place(*one, options->where);
    return one;
  };
  const auto add_address = [&](CLI::App* to) {
    to->add_option("address", options->address, "where the other nodes reach it")->type_name("HOST:PORT")->required();
    to->add_option("--clients", options->clients, "where it serves clients from now on (default: as before)")
        ->type_name("HOST:PORT");
  };
  const auto add_vote = [&](CLI::App* to) {
    to->add_option("--weight", options->weight, "what its vote counts (1)")->type_name("N");
    to->add_option("--group", options->group, "that it votes in, if the voters are in groups")->type_name("N");
    to->add_option("--wait", options->patience_s, "so long for the node to be in step (60)")->type_name("SECONDS");
  };
  auto* listing = add_one("list", "Prints them.", false);
  auto* adding = add_one("add",
                         "Makes a node a member; a voter only once it is in step: start it before, or meanwhile,\n"
                         "with the others and itself in its `members`.",
                         true);
  add_address(adding);
  adding->add_flag("--observer", options->observer, "it learns, and has no vote");
  add_vote(adding);
  auto* removing = add_one("remove", "Takes a node out. It may be stopped then.", true);
  auto* promoting = add_one("promote", "Gives an observer a vote.", true);
  add_vote(promoting);
  auto* moving = add_one("address",
                         "Changes the address of a node. A running node moves to another port by itself. For another\n"
                         "machine, stop the node, move its data or begin without any, and start it there.",
                         true);
  add_address(moving);
  return [=] {
    if (*listing) return list_members(*options);
    if (*adding) return add_node(*options);
    if (*removing) return remove_node(*options);
    return *promoting ? promote(*options) : move_to(*options);
  };
}

run_command add_lead(CLI::App& app) {
  auto options = std::make_shared<member_options>();
  auto* command = app.add_subcommand("lead", "Hands the lead to a node. Clients notice no more than one slow reply.");
  command->add_option("--node", options->id, "its id")->type_name("ID")->required();
  add_place(*command, options->where);
  return [=] { return lead(*options); };
}

}  // namespace troupe::tools
