/// Which members a node goes by, and the rule that makes a change of them safe.

#include "cluster/zab/member_history.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "change_of_members.hpp"
#include "sim_ensemble.hpp"

using namespace troupe;
using namespace troupe::zab;

TEST_CASE("a quorum is one of both lists while members change") {
  const membership both = between({{{1}, {2}, {3}}}, {{3}, {4}, {5}});
  CHECK_FALSE(both.quorum({1, 2}));
  CHECK_FALSE(both.quorum({4, 5, 3}));
  CHECK(both.quorum({1, 3, 4}));
  CHECK(both.votes(1));
  CHECK(both.votes(5));
  CHECK(both.find(1)->leaving);
  CHECK(both.voters() == 3);
}

TEST_CASE("a majority of groups decides, each by a majority of its own") {
  membership m;
  for (node_id id = 1; id <= 9; ++id) m.members.push_back({id, false, 1, (id + 2u) / 3u});
  CHECK(m.quorum({1, 2, 4, 5}));
  CHECK_FALSE(m.quorum({1, 2, 3, 4, 7}));  // most of one group only
  m.members[8].weight = 0;
  m.members[7].weight = 0;
  m.members[6].weight = 0;
  CHECK_FALSE(m.quorum({1, 2}));  // the third group does not count
  CHECK(m.quorum({1, 2, 4, 5}));
}

TEST_CASE("the last record that names members decides, committed or not, and a truncation takes it back") {
  const membership before{{{1}, {2}, {3}}};
  member_history h(before, {});
  const auto change = change_of_members(before, {{1}, {2}, {4}});
  CHECK_FALSE(h.appended({{make_zxid(1, 1), shared_bytes::copy_of("a write")}}));
  CHECK(h.appended({{make_zxid(1, 2), change.begin}}));
  CHECK(h.now().former.size() == 3);
  CHECK(h.open_end() == nullptr);
  CHECK(h.truncated(make_zxid(1, 1)));
  CHECK(h.now().members.size() == 3);

  h.appended({{make_zxid(1, 2), change.begin}});
  h.committed(make_zxid(1, 2));
  REQUIRE(h.open_end() != nullptr);
  CHECK(h.open_end()->view() == change.end.view());
  CHECK_FALSE(h.truncated(make_zxid(1, 1)));  // nobody takes back what is committed
  h.appended({{make_zxid(1, 3), change.end}});
  CHECK(h.open_end() == nullptr);
  CHECK_FALSE(h.settled());
  CHECK(h.now().find(3) == nullptr);
  CHECK(h.now().former.empty());
  CHECK(h.now().may_lead(3));  // it may be the only one who has the end
  h.committed(make_zxid(1, 3));
  CHECK_FALSE(h.now().may_lead(3));
  CHECK(h.settled());
  CHECK(h.kept().size() == 1);
  CHECK(member_history(before, h.kept()).now().find(4) != nullptr);
}

TEST_CASE("what comes with a checkpoint may be newer than it: its record comes again with the log") {
  const membership before{{{1}, {2}, {3}}};
  member_history h(before, {});
  const auto change = change_of_members(before, {{1}, {2}});
  CHECK(h.learned({make_zxid(1, 9), change.end}));
  CHECK(h.now().members.size() == 2);
  CHECK_FALSE(h.appended({{make_zxid(1, 8), change.begin}, {make_zxid(1, 9), change.end}}));
  CHECK(h.now().former.empty());
}

namespace {

void change(sim::ensemble& e, const std::vector<member>& to) {
  e.until("the change begins", [&] { return e.change_members(to); });
  e.until("the change has ended everywhere", [&] {
    for (auto& [id, n] : e.nodes())
      if (n.up && n.peer->members().members != with_addresses(to)) return false;
    return true;
  });
}

}  // namespace

TEST_CASE("those who were left behind by a change can't decide alone any more") {
  // 1 and 2 of the old list know nothing of the change when the others go on without them.
  sim::ensemble e({.members = {{1}, {2}, {3}, {4, true}, {5, true}}});
  e.until("there is a leader", [&] { return e.leader() != 0; });
  change(e, {{1}, {2}, {3}, {4}, {5}});
  change(e, {{3}, {4}, {5}});
  if (e.leader() < 3) e.until("one of those who vote leads", [&] { return e.leader() >= 3; });
  for (node_id old : {1, 2}) e.crash(old);
  e.submit(e.leader(), 3);
  e.until("it is committed by those three", [&] { return e.at(e.leader()).delivered.size() >= 7; });
  for (node_id id : {3, 4, 5}) e.crash(id);
  for (node_id old : {1, 2}) e.restart(old);
  for (int i = 0; i < 2000; ++i) {
    e.settle();
    e.pass_ms(5);
    REQUIRE(e.leader() == 0);
  }
}

TEST_CASE("a leader that is killed in the middle of a change leaves it done or not done") {
  for (int steps = 0; steps < 60; ++steps) {
    CAPTURE(steps);
    sim::ensemble e({.members = {{1}, {2}, {3}, {4, true}}});
    e.until("everybody serves", [&] {
      for (auto& [id, n] : e.nodes())
        if (n.role == commit::role::looking) return false;
      return true;
    });
    const std::vector<member> next{{1}, {2}, {3}, {4}};
    e.until("it begins", [&] { return e.change_members(next); });
    for (int i = 0; i < steps; ++i) e.one_event();
    e.crash(e.leader());
    e.converge();
    const auto& members = e.at(e.leader()).peer->members();
    CHECK(members.former.empty());
    for (auto& [id, n] : e.nodes()) CHECK(n.peer->members().members == members.members);
  }
}

TEST_CASE("the lead goes to the node that is named, although another one has the larger id") {
  sim::ensemble e({});
  const auto all_serve = [&] {
    return std::ranges::none_of(
        e.nodes(), [](const auto& entry) { return entry.second.up && entry.second.role == commit::role::looking; });
  };
  e.until("all nodes serve", all_serve);
  REQUIRE(e.leader() == 3);
  e.submit(e.leader(), 5);
  e.settle();
  std::vector<node_id> targets;
  SUBCASE("all voters run") { targets = {1, 2, 1, 2, 1, 2, 1, 3}; }
  SUBCASE("the quorum needs the former leader") {
    e.crash(2);
    targets = {1, 3, 1};
  }
  for (const auto to : targets) {
    const auto from = e.leader();
    e.hand_over(from, to);
    e.until("another node leads", [&] { return e.leader() != 0 && e.leader() != from && all_serve(); });
    CHECK(e.leader() == to);
  }
}

TEST_CASE("two nodes of three that know that they are new begin an ensemble") {
  sim::ensemble e({.first_epoch = 0, .all_are_new = true});
  e.crash(3);
  e.until("they serve", [&] { return e.leader() != 0; });
  e.submit(e.leader(), 2);
  e.restart(3);
  e.converge();
}
