#include "tools/deployment/remote/deploy_plan.hpp"

#include <doctest/doctest.h>

#include <array>

#include "base/text.hpp"

namespace troupe::tools::deployment {
namespace {

/// Node 1 leads, and all three machines get new files.
struct serving_ensemble {
  std::vector<checked_machine> machines;
  deploy_request request;

  zab::membership listed;  ///< by the new files

  serving_ensemble() {
    for (int id = 1; id <= 3; ++id) add(id);
    for (auto& one : machines)
      one.report = {.has_work = true,
                    .is_running = true,
                    .has_quorum = true,
                    .is_in_sync = true,
                    .is_leader = one.id == 1,
                    .members = addresses_of(listed),
                    .roles = roles_of(listed),
                    .listed_members = addresses_of(listed),
                    .listed_roles = roles_of(listed)};
  }

  checked_machine& add(int id) {
    const auto host = "zoo" + std::to_string(id);
    const auto node = static_cast<node_id>(id);
    if (listed.find(node) == nullptr) listed.members.push_back({.id = node, .address = {host, 1}});
    machines.push_back({id, host, {}, {.has_work = true, .is_new = true}});
    return machines.back();
  }
  std::string errors() const { return joined(plan().errors, "\n"); }
  deploy_plan plan() const {
    auto checked = machines;
    for (auto& one : checked) one.members = listed;
    return plan_deploy(checked, request);
  }
  std::string steps() const {
    return joined(plan().steps, ", ", [&](const deploy_step& step) {
      constexpr std::array names{"certificate", "reload", "restart", "start", "members", "await", "repository"};
      const bool is_forced = step.kind == step_kind::restart && step.is_forced;
      return names.at(static_cast<std::size_t>(step.kind)) + (" " + std::to_string(machines[step.machine].id)) +
             (is_forced ? " forced" : "") + (step.waits ? "" : " at once");
    });
  }
};

TEST_CASE_FIXTURE(serving_ensemble, "the leader is changed last, and only a setting causes a restart") {
  machines[2].report.restart_keys = {"memory"};
  CHECK(steps() == "reload 2, restart 3, reload 1");
  CHECK(plan().risks.empty());
  request.restarts_all = true;
  CHECK(steps() == "restart 2, restart 3, restart 1");
}

TEST_CASE_FIXTURE(serving_ensemble, "a repeated run does not go past the node at which the first one stopped") {
  for (auto& one : machines) one.report.has_work = false;
  CHECK(steps().empty());
  machines[1].report.has_work = true;
  machines[2].report.is_in_sync = false;
  CHECK(steps() == "await 3, reload 2");
}

TEST_CASE_FIXTURE(serving_ensemble, "a new ensemble starts completely before any wait") {
  machines.clear();
  add(1);
  add(2);
  CHECK(steps() == "start 1 at once, start 2 at once, await 1, await 2");
  CHECK(plan().risks.empty());
}

TEST_CASE_FIXTURE(serving_ensemble, "new machines are added last, through a node that serves") {
  machines[0].report = {.has_work = true};
  add(4);
  add(5);
  listed.members.back().observer = true;
  CHECK(steps() == "start 1, reload 2, reload 3, start 4 at once, start 5 at once, members 2, await 4, await 5");
  CHECK(joined(plan().members.changes, ", ") == "add node 4 as a voter, add node 5 as an observer");
  machines.pop_back();
  CHECK(errors().contains("would add the skipped node 5"));
  machines.pop_back();
  CHECK(steps() == "start 1, reload 2, reload 3");
}

TEST_CASE_FIXTURE(serving_ensemble,
                  "a member is removed only if the last deployment has listed it, and a quorum stays") {
  machines.pop_back();
  listed.members.pop_back();
  machines[0].report.listed_roles.erase("3");
  CHECK(steps() == "reload 2, reload 1, members 1");
  CHECK(plan().members.removed == std::vector<std::string>{"node 3 (zoo3:1)"});
  SUBCASE("no machine lists it") {
    machines[1].report.listed_roles.erase("3");
    CHECK(errors().contains("`sudo troupe member remove 3`"));
  }
  SUBCASE("another voter is skipped") {
    machines[0].report.listed_roles = machines[1].report.listed_roles;
    machines.pop_back();
    CHECK(errors().contains("no quorum of the voters"));
    machines[0].report.voters_in_sync = {1, 2};
    CHECK(errors().empty());
  }
}

TEST_CASE_FIXTURE(serving_ensemble, "a role changes only if this deployment changes it") {
  listed.members[1].observer = true;
  listed.members[2].weight = 2;
  CHECK(joined(plan().members.changes, ", ") == "make node 2 an observer, make node 3 a voter of weight 2");
  CHECK(steps() == "reload 2, reload 3, reload 1, members 1");
  for (auto& one : machines) one.report.listed_roles = roles_of(listed);
  CHECK(errors().contains("node 2 is a voter, but"));
}

TEST_CASE_FIXTURE(serving_ensemble, "no option lets a deployment move a node, unless the ensemble follows its files") {
  listed.members[1].address.host = "new2";
  request.skips_peers = true;
  CHECK(errors().contains("member address 2 new2:1"));
  request.follows_files = true;
  CHECK(errors().empty());
  request.follows_files = false;
  machines[0].report.listed_members = addresses_of(listed);
  CHECK(errors().empty());
}

TEST_CASE_FIXTURE(serving_ensemble, "a backup repository is created only if its place is new to the whole ensemble") {
  request.has_served = true;
  for (auto& one : machines) one.report.missing_repository = "not a repository";
  CHECK(steps() == "repository 1, reload 2, reload 3, reload 1");
  SUBCASE("one machine finds it") { machines[2].report.missing_repository.clear(); }
  SUBCASE("one machine is skipped") { request.skips_machines = true; }
  SUBCASE("all machines are replacements") {
    for (auto& one : machines) one.report.is_new = true;
  }
  CHECK(errors().starts_with("zoo1: not a repository"));
}

TEST_CASE_FIXTURE(serving_ensemble,
                  "the repair of a node that refuses writes comes first, and the others wait for it") {
  request.restarts_all = true;
  machines[2].report.refuses_writes = true;
  machines[0].report.stop_obstacle = machines[1].report.stop_obstacle = "the disk of node 3 is full";
  CHECK(steps() == "restart 3, restart 2, restart 1");
  CHECK(plan().risks.empty());
}

TEST_CASE_FIXTURE(serving_ensemble, "the repair of only one node that has no leader is no risk") {
  machines.resize(1);
  machines[0].report = {.restart_keys = {"memory"}, .is_running = true, .has_status = true};
  CHECK(steps() == "restart 1 forced at once, await 1");
  CHECK(plan().risks.empty());
}

TEST_CASE_FIXTURE(serving_ensemble, "a new machine does not take the id of a member elsewhere") {
  machines.pop_back();
  add(3);
  CHECK(steps() == "start 3, reload 2, reload 1");
  listed.members.back().address.host = "zoo9";
  request.follows_files = true;
  CHECK(plan().errors.at(0).find("member address 3 zoo9:1") != std::string::npos);
}

TEST_CASE_FIXTURE(serving_ensemble, "a restart that no voter can cover is a risk") {
  request.restarts_all = true;
  machines[0].report.stop_obstacle = machines[1].report.stop_obstacle = "node 3 is down";
  machines[2].report = {};
  CHECK(steps() == "start 3, restart 2, restart 1");
  CHECK(plan().risks.empty());
  machines.pop_back();
  CHECK(steps() == "restart 2 forced, restart 1 forced");
  CHECK(plan().risks.size() == 2);
}

TEST_CASE_FIXTURE(serving_ensemble, "a node is restarted without a check only if no other node sees it in sync") {
  machines[2].report = {.restart_keys = {"memory"}, .is_running = true};
  CHECK(steps() == "restart 3 forced, reload 2, reload 1");
  machines[0].report.voters_in_sync = {1, 2, 3};
  CHECK(steps() == "restart 3, reload 2, reload 1");
}

TEST_CASE_FIXTURE(serving_ensemble, "the quorum may depend on a node that lags") {
  machines[2].report.is_in_sync = false;
  machines[2].report.restart_keys = {"memory"};
  CHECK(steps() == "restart 3, reload 2, reload 1");
  machines[2].report.stop_obstacle = "node 2 is down";
  CHECK(plan().risks.size() == 1);
}

TEST_CASE_FIXTURE(serving_ensemble, "without a quorum, only a change to a running node is a risk") {
  for (auto& one : machines) one.report = {.has_work = true};
  machines[0].report = {.is_running = true};
  CHECK(steps() == "start 2 at once, start 3 at once, await 1, await 2, await 3");
  CHECK(plan().risks.empty());
  machines[0].report.restart_keys = {"memory"};
  CHECK(plan().risks.size() == 1);
}

TEST_CASE_FIXTURE(serving_ensemble, "without a quorum, only an error in a node's own files stops the deployment") {
  machines[2].report.peer_refusals = {{"1", "refused"}};
  CHECK(plan().errors.size() == 1);
  CHECK(steps().empty());
  request.skips_peers = true;
  CHECK(plan().errors.empty());
  request.skips_peers = false;
  for (auto& one : machines) one.report.has_quorum = one.report.is_leader = one.report.is_in_sync = false;
  CHECK(steps() == "reload 1 at once, reload 2 at once, reload 3 at once, await 1, await 2, await 3");
  CHECK(plan().risks.size() == 1);
  CHECK_FALSE(plan().steps.front().asks_peers);
  machines[2].report.errors = {"broken"};
  CHECK(plan().errors == std::vector<std::string>{"zoo3: broken"});
  CHECK(steps().empty());
}

TEST_CASE_FIXTURE(serving_ensemble, "--no-peers is advised only against a skipped node") {
  machines[0].report.peer_refusals = {{"3", "refused"}};
  CHECK_FALSE(errors().contains("--no-peers"));
  machines.pop_back();
  CHECK(errors().contains("--no-peers"));
}

TEST_CASE_FIXTURE(serving_ensemble, "a revoked certificate is replaced before any node gets the list") {
  machines[0].is_installed_certificate_revoked = true;
  machines[1].report.peer_refusals = {{"1", "revoked"}};
  CHECK(steps() == "certificate 1 at once, reload 2, reload 3, reload 1");
}

TEST_CASE("a report is found among other output, and may lack fields") {
  const auto parsed = parse_report("Welcome\n" + report_json({.errors = {"bad \xff"}, .is_running = true}) + "\n");
  REQUIRE(parsed);
  CHECK(parsed->is_running);
  CHECK(parsed->errors.size() == 1);
  CHECK(parse_report(R"({"has_work": true, "unknown": 1})").value().has_work);
  CHECK_FALSE(parse_report("{}\n"));
}

TEST_CASE_FIXTURE(serving_ensemble, "a transition comes first as long as a running peer would refuse the new files") {
  for (auto& one : machines) one.report.has_transition = true;
  CHECK_FALSE(needs_transition(machines));
  machines[1].report.peer_refusals["1"] = "another secret";
  CHECK(needs_transition(machines));
  SUBCASE("but not without a quorum") {
    for (auto& one : machines) one.report.has_quorum = false;
  }
  SUBCASE("but not if no transition helps, and then the refusal names the steps") {
    for (auto& one : machines) one.report.has_transition = false;
    machines[1].report.manual_steps = "First this";
    CHECK(plan().errors == std::vector<std::string>{"zoo2: another secret. First this"});
  }
  CHECK_FALSE(needs_transition(machines));
}

TEST_CASE_FIXTURE(serving_ensemble, "a transition comes first as long as a machine lacks the new backup key") {
  machines[2].report.has_transition = true;
  machines[2].report.lacks_backup_key = true;
  CHECK(needs_transition(machines));
}

TEST_CASE_FIXTURE(serving_ensemble, "new machines and requested restarts wait for the second round") {
  add(4).report.peer_refusals["1"] = "another secret";
  request = {.restarts_all = true, .is_transition = true};
  CHECK(steps() == "reload 2, reload 3, reload 1");
}

TEST_CASE_FIXTURE(serving_ensemble, "connected clients that can be locked out are named, and force no restart") {
  machines[0].report.locked_out_clients = {{"CN=app", 1}, {"CN=billing", 1}};
  machines[2].report.locked_out_clients = {{"CN=app", 2}};
  request.restarts_all = true;
  CHECK(plan().lockout.contains("CN=app (3 connections); CN=billing (1 connection)"));
  CHECK(steps() == "restart 2, restart 3, restart 1");
}

}  // namespace
}  // namespace troupe::tools::deployment
