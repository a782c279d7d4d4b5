#include "tools/deployment/machine/step_verdict.hpp"

#include <doctest/doctest.h>

#include "tools/deployment/machine_report.hpp"

namespace troupe::tools::deployment {
namespace {

struct restarted_node {
  judged_step step{.before = {.is_in_sync = true}, .has_former_files = true, .settle_ms = 2000};
  node_observation now{.is_in_sync = true};

  step_outcome outcome(std::int64_t stable_ms = 2000, bool is_late = false) const {
    return judge_step(step, now, stable_ms, is_late).outcome;
  }
};

TEST_CASE_FIXTURE(restarted_node, "a step is accepted once the node has stayed in sync") {
  CHECK(outcome(1999) == step_outcome::wait);
  CHECK(outcome() == step_outcome::accept);
  CHECK(outcome(0, true) == step_outcome::accept);
}

TEST_CASE_FIXTURE(restarted_node, "a node that is not in sync has until the timeout, unless it has failed") {
  now = {.obstacle = "it copies the data"};
  CHECK(outcome() == step_outcome::wait);
  CHECK(outcome(0, true) == step_outcome::go_back);
  CHECK(judge_step(step, now, 0, true).problem == "is not in sync: it copies the data");
  now.failure = "has exited";
  CHECK(outcome(0) == step_outcome::go_back);
}

TEST_CASE_FIXTURE(restarted_node, "only a new and lasting refusal of writes undoes a step") {
  now.write_refusal = "no memory";
  CHECK(outcome(0) == step_outcome::wait);
  CHECK(outcome() == step_outcome::go_back);
  step.before.write_refusal = "no disk space";
  CHECK(outcome() == step_outcome::accept);
  step.before = {};
  CHECK(outcome() == step_outcome::accept);
}

TEST_CASE_FIXTURE(restarted_node, "some failed steps are never undone") {
  now = {.failure = "has exited"};
  SUBCASE("a first start or a repair") { step.before = {}; }
  SUBCASE("a revocation") { step.withdrawal = "the revocation list"; }
  SUBCASE("only a restart") { step.has_former_files = false; }
  CHECK(outcome() == step_outcome::stop);
  CHECK(judge_step(step, now, 0, false).why_files_stay.empty() == !step.has_former_files);
}

TEST_CASE("a finding is not new because its numbers have changed") {
  CHECK(new_findings({.findings = {{"memory-low 1", "76%"}}},
                     {.findings = {{"memory-low 1", "77%"}, {"memory-low 2", "80%"}}}) ==
        std::vector<std::string>{"80%"});
}

TEST_CASE("nodes of different releases are named") {
  CHECK(mixed_releases({{"zoo1", "0.11.0"}, {"zoo2", "0.11.0"}}).empty());
  CHECK(mixed_releases({{"zoo1", "0.12.0"}, {"zoo2", "0.11.0"}, {"zoo3", "0.12.0"}})
            .find("0.11.0 on zoo2; 0.12.0 on zoo1, zoo3") != std::string::npos);
}

}  // namespace
}  // namespace troupe::tools::deployment
