#include "tools/operations/status/status_survey.hpp"

#include <doctest/doctest.h>

#include <set>
#include <utility>

#include "base/base64.hpp"
#include "cluster/status/codec.hpp"

namespace troupe::operations {

namespace {

using status::node_role;

/// Three voters, each on its own machine. A port is silent until a test gives it answers.
struct three_machines : node_access {
  zab::membership members;
  std::map<std::string, std::map<std::string, std::string>> answers;  ///< by host and word
  std::set<std::string> listening;
  std::set<std::string> asked_words;

  three_machines() {
    for (node_id id = 1; id <= 3; ++id) members.members.push_back({.id = id, .address = {host(id), 2888}});
  }

  static std::string host(node_id id) { return "node" + std::to_string(id); }
  static endpoint port(node_id id) { return {host(id), 2181}; }
  static named_node configured(node_id id, std::optional<std::uint32_t> pid = {}) {
    return {.id = id,
            .port = port(id),
            .client_address = port(id),
            .http = {{host(id), 8080}},
            .deployed = status::deployment{},
            .pid = pid};
  }

  surveyed_ensemble of_servers(const std::vector<endpoint>& ports) {
    named_ensemble named;
    for (const auto& one : ports) named.nodes.push_back({.port = one});
    return survey(named, *this);
  }
  surveyed_ensemble of_files(std::vector<named_node> nodes) {
    return survey({std::move(nodes), "main", members}, *this);
  }

  /// Node 2 leads.
  status::ensemble_view healthy(node_id self) const {
    status::ensemble_view view{.name = "main", .self = self, .members = members};
    for (node_id id = 1; id <= 3; ++id) {
      status::node_report report{.id = id,
                                 .release = "0.3.0",
                                 .deployed = {.pid = id},
                                 .http_address = {"0.0.0.0", 8080},
                                 .role = id == 2 ? node_role::leader : node_role::follower,
                                 .leader = 2,
                                 .epoch = 1};
      if (id == 2) report.learners = {{1, status::sync_state::in_sync}, {3, status::sync_state::in_sync}};
      view.nodes.push_back({.id = id, .connected = true, .client_address = port(id), .report = report});
    }
    return view;
  }

  void serve(const status::ensemble_view& view) {
    answers[host(view.self)] = {{"srvr", std::string("Mode: ") + name_of(view.role_of(view.self))},
                                {"diag", to_base64(status::encode(status::ensemble_status{view}).view())}};
  }

  std::optional<std::string> ask(const endpoint& at, const std::string& word) override {
    if (!answers.contains(at.host)) return std::nullopt;
    asked_words.insert(word);
    return answers[at.host][word];
  }
  std::string problem_of(const endpoint&) override { return "timed out"; }
  bool accepts_connections(const endpoint& at) override { return listening.contains(at.host); }
  std::optional<std::string> get_status(const http_port& at) override { return ask(at.where, "/status"); }
  bool is_same_directory(const std::string& one, const std::string& other) override { return one == other; }
  std::int64_t now_ms() override { return 1000; }
};

TEST_CASE_FIXTURE(three_machines, "the survey passes over a silent node and a node that is cut off") {
  auto isolated = healthy(3);
  isolated.nodes = {{.id = 3, .report = status::node_report{.id = 3, .role = node_role::looking}}};
  serve(isolated);
  serve(healthy(2));
  const auto found = of_servers({port(1), port(3), port(2)});
  CHECK(status::quorum_serves(found.now.view));
  CHECK(found.answered_at == port(2));
}

TEST_CASE_FIXTURE(three_machines, "a node that gives its status is not asked for its metrics") {
  serve(healthy(2));
  CHECK(of_servers({port(2)}).now.view.is_serving());
  CHECK(asked_words == std::set<std::string>{"srvr", "diag"});
}

TEST_CASE_FIXTURE(three_machines, "on a node whose peer port is firewalled, the survey finds the serving majority") {
  auto isolated = healthy(3);
  isolated.nodes[0] = {.id = 1};
  isolated.nodes[1] = {.id = 2};
  isolated.nodes[2].report.value().role = node_role::looking;
  serve(isolated);
  auto majority = healthy(2);
  majority.nodes[1].report.value().learners.pop_back();
  majority.nodes[2] = {.id = 3};
  serve(majority);
  for (const auto& found : {of_servers({port(3)}), of_files({configured(3)})}) {
    CHECK(status::quorum_serves(found.now.view));
    CHECK(found.now.findings.at(0).summary == "node 3 (node3:2888) runs, but is unreachable");
    CHECK(found.now.findings.at(0).remedies.at(0).text.starts_with("Check the firewall"));
  }
  isolated.members.identity.id = 1;
  majority.members.identity.id = 2;
  serve(isolated);
  serve(majority);
  CHECK_FALSE(status::quorum_serves(of_servers({port(3)}).now.view));
}

TEST_CASE_FIXTURE(three_machines, "silent client ports are an outage only if the peer ports are closed too") {
  CHECK_THROWS_AS(of_servers({port(1)}), unknown_state);
  CHECK(of_files({configured(1)}).now.findings.at(0).id == "no-quorum");
  listening.insert(host(3));
  CHECK_THROWS_AS(of_files({configured(1)}), unknown_state);
}

TEST_CASE_FIXTURE(three_machines,
                  "nodes that read their data are starting, and no quorum is lost if they complete one") {
  std::vector nodes{configured(1, 1), configured(2, 2), configured(3, 0)};
  const auto count = [&](const std::string& id) {
    return std::ranges::count(of_files(nodes).now.findings, id, &status::finding::id);
  };
  nodes[0].start_progress = "loading the checkpoint, 40% done";
  CHECK(count("node-starting") == 1);
  CHECK(count("no-quorum") == 1);
  nodes[1].start_progress = nodes[0].start_progress;
  CHECK(count("no-quorum") == 0);
  const auto first = of_files(nodes).now.findings.at(0);
  CHECK(first.summary == "node 1 is starting: it is loading the checkpoint, 40% done");
  CHECK(first.only_needs_time());
  serve(healthy(2));
  nodes = {configured(1)};
  nodes[0].start_progress = "loading the checkpoint";
  CHECK(count("node-starting") == 1);
  CHECK(count("node-down") == 0);
}

TEST_CASE_FIXTURE(three_machines, "the open peer port of a node that is starting does not hide its start") {
  std::vector nodes{configured(1)};
  nodes[0].start_progress = "loading the checkpoint";
  listening = {host(1)};
  CHECK(of_files(nodes).now.findings.at(0).id == "node-starting");
  listening.insert(host(2));
  CHECK_THROWS_WITH(of_files(nodes), doctest::Contains("node 1 is starting"));
}

TEST_CASE_FIXTURE(three_machines, "a node that is down is not given the status of another ensemble") {
  auto foreign = healthy(2);
  foreign.name = "staging";
  serve(foreign);
  serve(healthy(3));
  CHECK(of_files({configured(1)}).now.view.self == 3);
}

TEST_CASE_FIXTURE(three_machines, "ZooKeeper at the client port of a member is not taken for the node") {
  answers[host(2)] = {{"srvr", "Zookeeper version: 3.8.0-abc\nMode: leader\n"}, {"conf", "serverId=2\n"}};
  CHECK_THROWS_WITH(of_files({configured(1)}), doctest::Contains("ZooKeeper serves at"));
  CHECK_THROWS_WITH(of_servers({port(2)}), doctest::Contains("ZooKeeper serves at"));
  CHECK_FALSE(asked_words.contains("diag"));
}

TEST_CASE_FIXTURE(three_machines, "nodes that withhold their status get no verdict, and do not count as down") {
  answers[host(2)] = {{"srvr", "Mode: leader\n"},
                      {"diag", "diag is not executed because it is not in the whitelist.\n"}};
  CHECK_THROWS_WITH(of_servers({port(1), port(2)}), doctest::Contains("lacks diag"));
  CHECK_THROWS_WITH(of_files({configured(1)}), doctest::Contains("lacks diag"));
  serve(healthy(1));
  CHECK(status::quorum_serves(of_files({configured(1, 1), configured(2, 2), configured(3, 0)}).now.view));
}

TEST_CASE_FIXTURE(three_machines, "a node that does not allow diag is asked by HTTP") {
  serve(healthy(1));
  answers[host(1)]["/status"] = std::exchange(answers[host(1)]["diag"], "diag is not in the whitelist");
  CHECK(of_files({configured(1)}).now.view.self == 1);
}

TEST_CASE_FIXTURE(three_machines, "in a directory, the state of a process overrules what the leader reports") {
  serve(healthy(2));
  auto view = of_files({configured(1, 0), configured(2, 2), configured(3, 3)}).now.view;
  CHECK(view.self == 2);
  CHECK(view.find(1)->connection_problem == "it is not running");
  CHECK(view.find(3)->connection_problem == "its process does not answer");
  CHECK_FALSE(status::quorum_serves(view));
}

TEST_CASE_FIXTURE(three_machines, "another node that has taken the port of a directory's node does not count") {
  serve(healthy(2));
  CHECK_FALSE(of_files({configured(2, 99)}).now.view.is_serving());
}

TEST_CASE_FIXTURE(three_machines, "the loopback HTTP port of another machine is not asked") {
  auto view = healthy(1);
  view.find(3)->report->http_address.host = "127.0.0.1";
  serve(view);
  const auto ports = http_ports_of(of_servers({port(1)}));
  CHECK(ports.at(0).where.text() == "node1:8080");
  CHECK(ports.at(1).where.text() == "node2:8080");
  CHECK(ports.at(2).problem.find("only on loopback") != std::string::npos);
}

TEST_CASE_FIXTURE(three_machines, "a node is safe to stop only if the other voters go on reporting") {
  for (const node_id frozen : {node_id{0}, node_id{3}}) {
    auto later = healthy(2);
    const auto verdict = confirm_safe_to_stop(
        healthy(2), 1,
        [&](int pause_ms) {
          for (auto& node : later.nodes)
            if (node.id != frozen) node.report->uptime_ms += pause_ms;
          return later;
        },
        false);
    CHECK(verdict.safe == (frozen == 0));
  }
}

TEST_CASE_FIXTURE(three_machines, "only a restart check that began after the question refuses a stop") {
  auto first = healthy(2);
  first.find(1)->report->restart = status::restart_report{.last = status::restart_result{.error = "a missing file"}};
  const auto ask = [&](bool checks_again, bool checks_restart) {
    auto later = first;
    const auto survey_after = [&](int pause_ms) {
      for (auto& node : later.nodes) node.report->uptime_ms += pause_ms;
      auto& report = *later.find(1)->report;
      if (checks_again) report.restart->last->began_ms = report.uptime_ms;
      return later;
    };
    return confirm_safe_to_stop(first, 1, survey_after, checks_restart);
  };
  CHECK(ask(true, true).cannot_return);
  CHECK(ask(true, false).safe);
  const auto timed_out = ask(false, true);
  CHECK_FALSE(timed_out.safe);
  CHECK(timed_out.reason.ends_with("its restart check has not ended in time"));
}

TEST_CASE_FIXTURE(three_machines, "a node that cannot be checked is safe to stop only if the check is skipped") {
  auto first = healthy(2);
  SUBCASE("it has sent no report") { first.find(1)->report.reset(); }
  SUBCASE("its report has no restart check") {}
  const auto ask = [&](bool checks_restart) {
    auto later = first;
    const auto survey_after = [&](int pause_ms) {
      for (auto& node : later.nodes)
        if (node.report) node.report->uptime_ms += pause_ms;
      return later;
    };
    return confirm_safe_to_stop(first, 1, survey_after, checks_restart);
  };
  const auto verdict = ask(true);
  CHECK_FALSE(verdict.safe);
  CHECK(verdict.is_unchecked);
  CHECK(ask(false).safe);
}

TEST_CASE_FIXTURE(three_machines, "a node whose first report arrives during the question is checked") {
  auto first = healthy(2);
  first.find(1)->report.reset();
  auto later = healthy(2);
  const auto verdict = confirm_safe_to_stop(first, 1, [&](int pause_ms) {
    for (auto& node : later.nodes) node.report->uptime_ms += pause_ms;
    auto& report = *later.find(1)->report;
    report.restart = status::restart_report{.last = status::restart_result{.began_ms = report.uptime_ms}};
    return later;
  });
  CHECK(verdict.safe);
}

TEST_CASE_FIXTURE(three_machines, "the restart check counts for a node that is in sync at any time of the question") {
  const auto view_with = [&](status::sync_state sync) {
    auto view = healthy(2);
    view.find(1)->report->restart = status::restart_report{.last = status::restart_result{.error = "a missing file"}};
    for (auto& learner : view.find(2)->report->learners)
      if (learner.id == 1) learner.sync = sync;
    return view;
  };
  const auto ask = [&](status::sync_state at_first, status::sync_state afterwards) {
    auto later = view_with(afterwards);
    return confirm_safe_to_stop(view_with(at_first), 1, [&](int pause_ms) {
      for (auto& node : later.nodes) node.report->uptime_ms += pause_ms;
      auto& report = *later.find(1)->report;
      report.restart->last->began_ms = report.uptime_ms;
      return later;
    });
  };
  using enum status::sync_state;
  CHECK(ask(in_sync, lagging).cannot_return);
  CHECK(ask(lagging, in_sync).cannot_return);
  CHECK(ask(lagging, lagging).safe);
}

}  // namespace

}  // namespace troupe::operations
