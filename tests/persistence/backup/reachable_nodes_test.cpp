#include "persistence/backup/operations/reachable_nodes.hpp"

#include <doctest/doctest.h>

#include <deque>

#include "persistence/backup/operations/local_directories.hpp"

namespace troupe::backup {
namespace {

/// A node whose answers follow a script, in which the last one repeats.
struct scripted_node : local_directories, node_channel {
  std::deque<answer> script;
  /// The machine of another member is off, so each exchange lasts until that call times out.
  std::int64_t exchange_ms = 5'000;
  std::int64_t clock_ms = 0;

  ensemble_survey survey() {
    zab::membership listed;
    listed.members.push_back({.id = 2, .address = {"two", 2888}});
    return reachable_nodes(*this, *this).survey(listed);
  }

  std::vector<answer> exchange(const std::vector<call>&) override {
    clock_ms += exchange_ms;
    std::vector<answer> answers{script.front()};
    if (script.size() > 1) script.pop_front();
    return answers;
  }
  local_node here() const override { return {}; }
  bool runs_here() const override { return true; }
  void while_paused(const std::function<void(const ordered_directory&)>&) override {}

  std::int64_t now_ms() override { return clock_ms; }
  void sleep_ms(std::int64_t duration) override { clock_ms += duration; }
  void warn(const std::string&) override {}
};

TEST_CASE_FIXTURE(scripted_node, "a survey asks again if a starting node has closed its port, however slow the calls") {
  script = {{.problem = "it is still starting", .starting = true}, {.problem = "Connection refused"}};
  SUBCASE("the node has gone on with its start") {
    script.push_back({.state = orders::node_state{.id = 2}});
    CHECK(survey().states.size() == 1);
  }
  SUBCASE("the node has died") { CHECK(survey().absent.at(2) == "Connection refused"); }
}

}  // namespace
}  // namespace troupe::backup
