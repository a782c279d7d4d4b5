#include "tools/deployment/deploy_plan.hpp"

#include <doctest/doctest.h>

#include <array>

#include "base/text.hpp"

namespace troupe::tools::deployment {
namespace {

/// Node 1 leads, and all three machines get new files.
struct serving_ensemble {
  std::vector<checked_machine> machines;
  deploy_request request;

  serving_ensemble() {
    for (int id = 1; id <= 3; ++id)
      add(id).report = {.has_work = true,
                        .is_running = true,
                        .has_quorum = true,
                        .is_in_sync = true,
                        .is_leader = id == 1,
                        .members = {{"1", "zoo1:1"}, {"2", "zoo2:1"}, {"3", "zoo3:1"}}};
  }

  checked_machine& add(int id) {
    const auto host = "zoo" + std::to_string(id);
    machines.push_back({id, host, host + ":1", {.has_work = true, .is_new = true}});
    return machines.back();
  }
  deploy_plan plan() const { return plan_deploy(machines, request); }
  std::string steps() const {
    return joined(plan().steps, ", ", [&](const deploy_step& step) {
      constexpr std::array names{"certificate", "reload", "restart", "start", "add", "await"};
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
  CHECK(steps() == "start 1, reload 2, reload 3, start 4 at once, add 4, start 5 at once, add 5");
  CHECK(plan().steps.back().through == 1);
  request.follows_files = true;
  CHECK(plan().steps.back().kind == step_kind::await_sync);
}

TEST_CASE_FIXTURE(serving_ensemble, "a new machine does not take the id of a member elsewhere") {
  machines.pop_back();
  add(3);
  CHECK(steps() == "start 3, reload 2, reload 1");
  machines.back().peer_address = "zoo9:1";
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
    CHECK(plan().errors ==
          std::vector<std::string>{"zoo2: another secret. First this. To deploy anyway, add --no-peers"});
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

TEST_CASE_FIXTURE(serving_ensemble, "dropping the CA of connected clients is a risk that names them") {
  machines[0].report.locked_out_clients = {{"CN=app", 1}, {"CN=billing", 1}};
  machines[2].report.locked_out_clients = {{"CN=app", 2}};
  CHECK(joined(plan().risks, "").find("CN=app (3 connections); CN=billing (1 connection)") != std::string::npos);
}

}  // namespace
}  // namespace troupe::tools::deployment
