// The guards of `restore` and `recover`.

#include "persistence/backup/operations/replacement_plan.hpp"

#include <doctest/doctest.h>

namespace troupe::backup {

namespace {

/// Three voters with equal data. The command runs on the machine of node 1.
struct planned_ensemble {
  replacement_input now;
  replacement_request request;

  planned_ensemble() {
    now.here = {.id = 1, .data = "data", .peer_address = endpoint{"host1", 1}};
    for (node_id id = 1; id <= 3; ++id) {
      now.nodes.addresses[id] = {"host" + std::to_string(id), 1};
      now.nodes.absent[id] = "down";
      now.here.listed.members.push_back({.id = id, .address = now.nodes.addresses[id]});
    }
    now.directory = {.id = 1, .members = now.here.listed, .data = {.epoch = 1, .last = make_zxid(1, 5)}};
  }

  void run(const std::vector<node_id>& ids, bool serving) {
    for (const auto id : ids) {
      auto& node = now.nodes.states.emplace_back(now.directory);
      node.id = id;
      node.serving = serving;
      node.connected = ids;
      now.nodes.absent.erase(id);
      now.runs |= id == 1;
    }
  }
  replacement_plan plan() const { return plan_replacement(now, request); }
  bool refuses(const char* why) const try {
    plan();
    return false;
  } catch (const std::runtime_error& e) {
    return doctest::Contains(why).checkWith(e.what());
  }
};

TEST_CASE_FIXTURE(planned_ensemble, "a recovery has the same guards for a stopped node and for a running one") {
  const auto holds_for_both = [&](const std::function<void(replacement_input&)>& change, const char* why) {
    for (const auto kind : {replacement_kind::recover_running, replacement_kind::recover_stopped}) {
      auto copy = *this;
      copy.request.kind = kind;
      change(copy.now);
      if (kind == replacement_kind::recover_running) copy.run({1}, false);
      CHECK_MESSAGE(copy.refuses(why), why);
      copy.request.choice = recovery_choice::data;
      CHECK_FALSE(copy.plan().from_repository);
    }
  };
  holds_for_both([](replacement_input& one) { one.directory.fenced_by = 2; }, "is fenced");
  holds_for_both([](replacement_input& one) { one.repository.remembered = true; }, "--repository=");
  holds_for_both([](replacement_input& one) { one.repository = {.named = true, .problem = "gone"}; }, "cannot be read");
  holds_for_both([](replacement_input& one) { one.repository = {.named = true, .problem = "two", .is_forked = true}; },
                 "two. With --use=data");
  holds_for_both([](replacement_input& one) { one.repository = {.named = true, .once_held = make_zxid(1, 6)}; },
                 "once reached");
  holds_for_both([](replacement_input& one) { one.repository = {.named = true, .end = {.mark = "other", .last = 1}}; },
                 "another timeline");
}

TEST_CASE_FIXTURE(planned_ensemble, "a recovery awaits a running lease only while a voter is unreachable") {
  now.repository = {.named = true, .lease = {0, 1}};
  request.choice = recovery_choice::data;
  run({1}, false);
  CHECK(plan().awaits_lease);
  SUBCASE("the lease has expired") { now.now_ms = 1; }
  SUBCASE("the operator overrides it") { request.ignore_lease = true; }
  SUBCASE("all voters answer") { run({2, 3}, false); }
  CHECK_FALSE(plan().awaits_lease);
}

TEST_CASE_FIXTURE(planned_ensemble, "a restore leaves out a node that cannot follow, as long as a majority can") {
  using enum orders::rehearsal::stage;
  request.kind = replacement_kind::restore;
  now.restored_tree_bytes = 800;
  run({1, 2, 3}, true);
  auto& states = now.nodes.states;
  CHECK(plan().left_out.empty());  // Nodes of release 0.9 do not rehearse.
  states[2].rehearsed = {.at = done, .room_bytes = 1000};
  CHECK(plan().left_out.empty());
  CHECK_NOTHROW(require_room_for_checkpoint(now.nodes, plan(), 1000));
  CHECK_THROWS(require_room_for_checkpoint(now.nodes, plan(), 1001));

  SUBCASE("the tree does not fit") { states[2].rehearsed.room_bytes = 999; }
  SUBCASE("the rehearsal has failed") { states[2].rehearsed.problem = "it would not start again"; }
  SUBCASE("the rehearsal does not end") { states[2].rehearsed.at = running; }
  CHECK(plan().left_out.contains(3));
  CHECK(plan().members.voters() == 2);
  CHECK(plan().wanted_voters == 3);
  CHECK_NOTHROW(require_room_for_checkpoint(now.nodes, plan(), 1001));
  states[1].rehearsed = states[2].rehearsed;
  CHECK(refuses("needs a majority"));
  states[0].rehearsed = states[2].rehearsed;
  CHECK(refuses("machine of another node"));
}

TEST_CASE_FIXTURE(planned_ensemble, "a restore needs memory for the tree on every node") {
  request.kind = replacement_kind::restore;
  now.restored_tree_bytes = std::uint64_t{300} << 20;
  run({1, 2, 3}, true);
  now.nodes.states[2].memory_bytes = std::uint64_t{351} << 20;  // The tree is full under this limit.
  CHECK_NOTHROW(plan());
  now.nodes.states[2].memory_bytes = std::uint64_t{310} << 20;
  CHECK(refuses("needs 316 MiB of memory, but node 3 has 310 MiB"));
  now.here.memory_bytes = 1;
  CHECK(refuses("but node 1 has"));
}

TEST_CASE_FIXTURE(planned_ensemble, "a restore changes one of several stopped voters only on request") {
  request.kind = replacement_kind::restore;
  CHECK(refuses("start the nodes"));
  request.accepts_data_loss = true;
  CHECK(plan().members.members.empty());
}

TEST_CASE_FIXTURE(planned_ensemble, "a recovery leaves out a node that cannot follow, but never its later writes") {
  run({1, 2}, false);
  auto& unable = now.nodes.states[1];
  unable.rehearsed = {.at = orders::rehearsal::stage::done, .problem = "its disk is full"};
  CHECK(plan().source == 1);
  CHECK(plan().members.voters() == 1);
  ++unable.data.last;
  CHECK(refuses("node 2 has the latest writes"));
  run({3}, false);
  now.nodes.states[2].data = now.nodes.states[1].data;
  CHECK(plan().source == 3);
}

TEST_CASE_FIXTURE(planned_ensemble, "a recovery refuses if only full disks keep the voters from their quorum") {
  run({1, 2}, false);
  now.nodes.states[1].intact = true;
  now.nodes.states[1].waits_for_space = true;
  CHECK_NOTHROW(plan());
  now.nodes.states[0].intact = true;
  CHECK(refuses("the disk is full on node 2"));
}

TEST_CASE_FIXTURE(planned_ensemble, "a restore never makes a minority into a quorum") {
  request.kind = replacement_kind::restore;
  SUBCASE("a stopped node whose file lists only itself refuses") {
    request.accepts_data_loss = true;
    now.here.listed.members.resize(1);
    CHECK(refuses("needs a majority"));
  }
  SUBCASE("a running node refuses") {
    run({1}, false);
    CHECK(refuses("needs a majority"));
  }
  SUBCASE("a node that has missed a change of the members refuses") {
    run({1, 2}, false);
    auto& newer = now.nodes.states.back();
    ++newer.data.last;
    newer.members.members.insert(newer.members.members.end(), {{.id = 4}, {.id = 5}});
    CHECK(refuses("needs a majority"));
  }
  SUBCASE("a majority leaves the missing voter out until it is back") {
    run({2}, false);
    CHECK(plan().members.voters() == 2);
    CHECK(plan().wanted_voters == 3);
  }
}

TEST_CASE_FIXTURE(planned_ensemble, "a restore heeds the lease and the fence of nodes that it cannot reach") {
  request.kind = replacement_kind::restore;
  now.directory.data.history = {7};
  now.repository = {.named = true, .end = {.history = {8}}, .lease = {0, 1}};
  run({1, 2}, true);
  CHECK(plan().awaits_lease);
  now.repository.end = {"recovered", now.directory.data.history.child(8, 1)};
  CHECK(plan().awaits_lease);
  now.nodes.states.back().data.history = {};
  CHECK(plan().awaits_lease);
  SUBCASE("the reachable nodes take the backups") { now.repository.end = now.directory.data; }
  SUBCASE("all nodes answer") { run({3}, false); }
  SUBCASE("the lease has expired") { now.now_ms = 1; }
  SUBCASE("the operator overrides a fence") {
    now.nodes.states.front().fenced_by = 3;
    CHECK(refuses("is fenced"));
    request.ignore_lease = true;
  }
  CHECK_FALSE(plan().awaits_lease);
}

TEST_CASE_FIXTURE(planned_ensemble, "only a node of the serving quorum may restore it") {
  request.kind = replacement_kind::restore;
  SUBCASE("a member") {
    run({1, 2, 3}, true);
    CHECK(plan().replaces_serving);
  }
  SUBCASE("a stopped node") {
    run({2, 3}, true);
    CHECK(refuses("is not connected"));
  }
  SUBCASE("a practice node with the id of a connected member") {
    run({1, 2, 3}, true);
    now.nodes.states.front() = now.directory;
    CHECK(refuses("is not connected"));
  }
  SUBCASE("a drill with the file of a member") {
    run({1, 2, 3}, true);
    now.directory.data.mark = "drill:1";
    CHECK(refuses("runs, but not on"));
  }
  SUBCASE("a drill leaves production alone even if that does not serve") {
    run({2}, false);
    now.directory.data.mark = "drill:1";
    CHECK(refuses("restore drill"));
  }
}

TEST_CASE("only the first voter restores once, and only if every member is known to be empty") {
  const zab::membership members{{{.id = 1, .observer = true}, {.id = 2}, {.id = 3}}};
  ensemble_survey nodes;
  const auto verdict = [&](node_id id, bool has_data = false) -> std::string {
    const auto plan = plan_first_restore({.id = id, .listed = members}, has_data, nodes);
    if (!plan.awaited.empty()) return node_list_text(plan.awaited);
    return plan.reason_to_skip.empty() ? "restore" : "skip";
  };
  CHECK(verdict(1) == "skip");
  CHECK(verdict(3) == "skip");
  CHECK(verdict(2, true) == "skip");
  CHECK(verdict(2) == "nodes 1, 3");
  nodes.states.push_back({.id = 1});
  CHECK(verdict(2) == "node 3");
  nodes.states.push_back({.id = 3});
  CHECK(verdict(2) == "restore");
  nodes.states.back().corrupt = true;
  CHECK(verdict(2) == "node 3");
  SUBCASE("its own data") { nodes.states.back().data.last = 1; }
  SUBCASE("data that an interrupted recovery has set aside") { nodes.states.back().earlier.last = 1; }
  CHECK(verdict(2) == "skip");
}

TEST_CASE("a restore id is printed as it was parsed") {
  const auto id = restore_id("drill:1a2b3c4d-in-2-at-0x100000005-epoch-1001");
  CHECK(id.drill);
  CHECK(id.series == 2);
  CHECK(id.zxid == make_zxid(1, 5));
  CHECK(id.epoch == 1001);
  for (const auto& text : {id.text(), std::string("made-in-a-hurry"), std::string("up-at-7"), std::string()})
    CHECK(restore_id(text).text() == text);
  CHECK_FALSE(restore_id("up-at-7").zxid);
  CHECK(restore_id("1a2b3c4d-epoch-").has_malformed_epoch());
}

}  // namespace

}  // namespace troupe::backup
