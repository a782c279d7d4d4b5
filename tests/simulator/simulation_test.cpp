// The simulator itself: it is deterministic, it sees what is broken, and its faults really fire.

#include <doctest/doctest.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <map>
#include <set>
#include <sstream>

#include "simulator/campaign.hpp"
#include "simulator/checks/checks.hpp"
#include "simulator/checks/last_phase.hpp"
#include "simulator/faults/fault_kinds.hpp"
#include "simulator/history/check.hpp"
#include "tests/support/repeats.hpp"

using namespace troupe::sim;

namespace {

stage& the_stage() {
  static auto* system = new stage_system;  // CAF's system is not ended: it would wait for actors of the test's end
  static auto* one = new stage(system->system);
  return *one;
}

}  // namespace

TEST_CASE("the same seed takes the same way, whatever ran before it" * doctest::test_suite("same_seed")) {
  for (std::uint64_t seed = 1; seed <= troupe::repeats(25, 100); ++seed) {
    auto first = run(the_stage(), random_options(seed));
    auto second = run(the_stage(), random_options(seed));
    CAPTURE(seed);
    CHECK(first.trace_hash == second.trace_hash);
    CHECK(first.steps == second.steps);
    CHECK(first.counts == second.counts);
  }
}

TEST_CASE("looking does not change what happens: a traced seed takes the way of one that is not") {
  for (std::uint64_t seed : {3, 7, 12}) {
    auto plain = run(the_stage(), random_options(seed));
    auto traced = run(the_stage(), random_options(seed), keep::trace);
    CHECK(plain.trace_hash == traced.trace_hash);
    CHECK_FALSE(traced.trace.empty());
    CHECK_FALSE(traced.seen.entries.empty());
  }
}

TEST_CASE("different seeds take different ways") {
  auto a = run(the_stage(), random_options(1)), b = run(the_stage(), random_options(2));
  CHECK(a.trace_hash != b.trace_hash);
}

TEST_CASE("seeds draw each scenario by its weight") {
  std::map<std::string, unsigned> drawn;
  for (std::uint64_t seed = 1; seed <= 50'000; ++seed) ++drawn[draw_scenario(seed, "").name()];
  for (const auto& one : scenarios()) CHECK(drawn[one.name()] == doctest::Approx(500 * one.weight).epsilon(0.15));
}

TEST_CASE("a campaign runs only the scenarios and the kind of fault that it selects") {
  const auto names_in = [](const std::string& selection, const std::string& kind) {
    campaign c;
    c.last = 200;
    c.scenario = selection;
    c.only = kind;
    std::set<std::string> names;
    run(c, [&](stage&, const options& o) {
      names.insert(o.scenario.name());
      return outcome{};
    });
    return std::vector(names.begin(), names.end());
  };
  using names = std::vector<std::string>;
  CHECK(names_in("commands+clones", "") == names{"commands+clones"});
  CHECK(names_in("careless", "") == names{"commands+careless", "faults+careless"});
  CHECK(names_in("remedies", "operator") == names{"procedures+remedies"});
  CHECK(names_in("commands", "operator").empty());
  CHECK_THROWS_AS(names_in("care", ""), std::invalid_argument);
}

TEST_CASE("a seed counts for its scenario only if its last phase runs") {
  options o;
  o.faults_ms = 300;
  o.scenario.last = ending::lost_quorum;
  auto reached = run(the_stage(), o);
  CHECK(reached.counts["scenario faults+lost-quorum"] == 1);
  CHECK(reached.counts[last_phase::missed_event] == 0);

  o.voters = 2;
  auto missed = run(the_stage(), o);
  CHECK(missed.good);
  CHECK(missed.counts["scenario faults+lost-quorum"] == 0);
  CHECK(missed.counts["missed faults+lost-quorum: too few voters"] == 1);
}

TEST_CASE("a seed with the name of its scenario is the same run") {
  const auto drawn = random_options(7);
  CHECK(run(the_stage(), drawn).trace_hash == run(the_stage(), random_options(7, drawn.scenario.name())).trace_hash);
}

TEST_CASE("a variant of a seed has its scenario and options, and is another run") {
  const auto original = random_options(7);
  auto variant = random_options(7 + variant_step);
  CHECK(draw_scenario(variant.seed, "").name() == original.scenario.name());
  const auto expected = run(the_stage(), original).trace_hash;
  CHECK(run(the_stage(), variant).trace_hash != expected);
  variant.seed = original.seed;
  CHECK(run(the_stage(), variant).trace_hash == expected);
}

TEST_CASE("a kind of fault that does not happen in a seed changes nothing in it") {
  // By the name that is counted when it happens. With so small a rate most are drawn at each step and never happen.
  const std::pair<int options::*, const char*> kinds[] = {{&options::break_link, "link broken"},
                                                          {&options::crash, "crash"},
                                                          {&options::pause, "pause"},
                                                          {&options::wall_jump, "wall clock jump"},
                                                          {&options::stall, "disk stalled"},
                                                          {&options::move_client, "client moved"}};
  auto without = random_options(4, "faults+none");
  for (auto& [kind, name] : kinds) without.*kind = 0;
  const auto expected = run(the_stage(), without);
  int compared = 0;
  for (auto& [kind, name] : kinds) {
    const std::string fault = name;
    CAPTURE(fault);
    auto with = without;
    with.*kind = 1;
    auto got = run(the_stage(), with);
    if (got.counts.contains(name)) continue;
    ++compared;
    CHECK(got.trace_hash == expected.trace_hash);
  }
  CHECK(compared > 3);
}

TEST_CASE("every kind of fault can be switched off by its name, and no other name is one") {
  options o = random_options(5, "faults+none");
  for (auto& kind : all_fault_kinds()) switch_off(o, kind);
  CHECK(fault_kinds(o).empty());
  CHECK_THROWS_AS(switch_off(o, "earthquake"), std::invalid_argument);
  auto calm = run(the_stage(), o);
  CHECK(calm.good);
  CHECK(calm.counts.count("crash") == 0);
  CHECK(calm.counts.at("leader established") == 1);
}

TEST_CASE("a node whose own log fills its disk trims it or refuses writes, and never runs out of room") {
  std::uint64_t low = 0, refused = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    auto o = random_options(seed, "faults+none");
    for (auto& kind : all_fault_kinds()) switch_off(o, kind);
    o.small_disk = 120 + static_cast<int>(seed) * 5;
    auto r = run(the_stage(), o);
    CAPTURE(seed);
    CHECK_MESSAGE(r.good, r.what);
    CHECK(r.counts["disk: disk full"] == 0);
    low += r.counts["disk filled by its node"], refused += r.counts["refused: no space"];
  }
  CHECK(low > 0);
  CHECK(refused > 0);
}

TEST_CASE("a campaign takes the same ways on one process, on three, and in this one") {
  campaign c;
  c.first = 11, c.last = 30;
  auto here = run(c);
  CHECK(here.seeds == 20);
  for (int jobs : {1, 3}) {
    c.jobs = jobs;
    auto there = run(c);
    CHECK(there.trace_hash == here.trace_hash);
    CHECK(there.seeds == here.seeds);
    CHECK(there.steps == here.steps);
    CHECK(there.counts == here.counts);
  }
}

TEST_CASE("a seed that ends its process, or hangs, is a finding, and the other seeds are run") {
  campaign c;
  c.first = 1, c.last = 12, c.jobs = 2, c.patience = std::chrono::seconds(1);
  auto r = run(c, [](stage&, const options& o) {
    if (o.seed == 3) std::raise(SIGKILL);
    if (o.seed == 5) _exit(7);
    if (o.seed == 8) pause();
    outcome out;
    if (o.seed == 9) out.good = false, out.check = "total_order", out.what = "total_order: made up";
    return out;
  });
  CHECK(r.seeds == 12);
  REQUIRE(r.findings.size() == 4);
  CHECK(r.findings[0].seed == 3);
  CHECK(r.findings[0].check == process_check);
  CHECK(r.findings[0].what.find("signal 9") != std::string::npos);
  CHECK(r.findings[1].seed == 5);
  CHECK(r.findings[1].what.find("status 7") != std::string::npos);
  CHECK(r.findings[2].seed == 8);
  CHECK(r.findings[2].what.find("hangs") != std::string::npos);
  CHECK(r.findings[3].seed == 9);
  CHECK(r.findings[3].check == "total_order");
}

TEST_CASE("a seed that goes two ways is a finding, and its replay runs it twice") {
  campaign c;
  c.first = c.last = 4, c.twice = true;
  c.scenario = "way-back";
  int n = 0;
  auto r = run(c, [&](stage&, const options&) {
    outcome out;
    out.trace_hash = static_cast<std::uint64_t>(++n);
    return out;
  });
  REQUIRE(r.findings.size() == 1);
  CHECK(r.findings[0].check == same_trace_check);
  std::ostringstream said;
  explain(said, c, r.findings[0]);
  CHECK(said.str().find("replay: troupe simulate --seed 4 --scenario faults+way-back --twice") != std::string::npos);
}

TEST_CASE("seeds are read as a number or as two, and nothing else") {
  std::uint64_t a = 0, b = 0;
  CHECK(parse_seeds("7", a, b));
  CHECK(a == 7);
  CHECK(b == 7);
  CHECK(parse_seeds("3..9", a, b));
  CHECK(a == 3);
  CHECK(b == 9);
  for (auto* wrong : {"", "..", "9..3", "a", "1..", "..2", "-1", "1...3"}) CHECK_FALSE(parse_seeds(wrong, a, b));
}

TEST_CASE("each invariant has a name of its own and a sentence") {
  std::set<std::string> names;
  for (auto& c : checks()) {
    CHECK(names.insert(c.name).second);
    CHECK(std::string(c.sentence).size() > 20);
  }
}

TEST_CASE("a persistent watch loses nothing while nodes fail and its client goes from one to the other") {
  std::uint64_t told = 0;
  std::uint64_t returns = 0;
  const auto seeds = troupe::repeats(25, 75);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    auto o = random_options(seed, "faults+none");
    o.watchers = 2;
    auto r = run(the_stage(), o);
    CAPTURE(seed);
    CHECK_MESSAGE(r.good, r.what);
    told += r.counts["persistent watch told of a change"];
    returns += r.counts["persistent watch left again"];
  }
  CHECK(told > 100 * seeds);
  CHECK(returns > 2 * seeds);
}

TEST_CASE("the judge sees a wrong answer to each of the rare operations, and orphans that nobody has announced") {
  namespace history = troupe::history;
  using troupe::zk::err;
  using troupe::zk::op;
  auto o = random_options(1, "faults+none");
  for (auto& kind : all_fault_kinds()) switch_off(o, kind);
  o.rare_operations = true;
  o.closing_bytes = 1;
  o.faults_ms = 30'000;
  o.think_us = 10'000;
  const auto right = run(the_stage(), o, keep::trace);
  REQUIRE_MESSAGE(right.good, right.what);

  // The first answer without an error that `spoil` takes.
  const auto is_seen = [&](op asked, auto spoil) {
    auto wrong = right.seen;
    std::map<history::call_id, op> calls;
    const auto is_spoiled = [&](history::entry& e) {
      if (e.what == history::entry::kind::call) calls[e.call] = e.asked.op;
      const bool fits = e.what == history::entry::kind::reply && calls[e.call] == asked && e.got.error == err::ok;
      return fits && spoil(e.got);
    };
    REQUIRE_MESSAGE(std::ranges::any_of(wrong.entries, is_spoiled), "the run has no such answer; make it longer");
    return !history::check(wrong).empty();
  };
  const auto one_more = [](history::result& got) {
    got.children.emplace_back("zed");
    return true;
  };
  const auto another_number = [](history::result& got) {
    got.data += "0";
    return true;
  };
  const auto no_watch = [](history::result& got) {
    got.error = err::no_watcher;
    return true;
  };
  CHECK(is_seen(op::get_ephemerals, one_more));
  CHECK(is_seen(op::who_am_i, one_more));
  CHECK(is_seen(op::get_all_children_number, another_number));
  CHECK(is_seen(op::check_watches, no_watch));
  CHECK(is_seen(op::remove_watches, no_watch));
  CHECK(is_seen(op::multi_read, [&](auto& got) { return !got.parts.empty() && no_watch(got.parts.back()); }));
  CHECK(is_seen(op::get_data, [&](auto& got) { return got.data.starts_with("count=") && another_number(got); }));

  auto unannounced = right.seen;
  for (auto& t : unannounced.log) t.changes.back().leaves_orphans = false;
  CHECK_FALSE(history::check(unannounced).empty());
}

TEST_CASE("the judge sees a wrong answer to a login, under a quota, and of a node without a quorum") {
  namespace history = troupe::history;
  using troupe::zk::err;
  auto o = random_options(1, "faults+none");
  for (auto& kind : all_fault_kinds()) switch_off(o, kind);
  o.voters = 3;
  o.clients = 6;
  o.identities = 2;
  o.sasl = o.super_user = true;
  o.rare_operations = o.enforces_quotas = true;
  o.read_only_mode = true;
  o.maroon = 2000;
  o.faults_ms = 30'000;
  o.think_us = 20'000;
  const auto right = run(the_stage(), o, keep::trace);
  REQUIRE_MESSAGE(right.good, right.what);

  const auto is_seen = [&](auto spoil) {
    auto wrong = right.seen;
    spoil(wrong);
    return !history::check(wrong).empty();
  };
  const auto first_answer = [](err from, err to) {
    return [=](history::history& h) {
      const auto found = std::find_if(h.entries.begin(), h.entries.end(), [&](auto& e) { return e.got.error == from; });
      REQUIRE(found != h.entries.end());
      found->got.error = to;
    };
  };
  CHECK(is_seen(first_answer(err::auth_failed, err::ok)));
  CHECK(is_seen(first_answer(err::not_read_only, err::no_node)));
  CHECK(is_seen(first_answer(err::node_exists, err::not_read_only)));
  CHECK(is_seen(first_answer(err::node_exists, err::quota_exceeded)));
  CHECK(is_seen(first_answer(err::quota_exceeded, err::no_node)));
  CHECK(is_seen([](auto& h) { h.set.enforces_quotas = false; }));
  CHECK(is_seen([](auto& h) {
    for (auto& e : h.entries) e.read_only = false;
  }));
  CHECK(is_seen([](auto& h) {
    for (auto& e : h.entries)
      if (e.asked.path == "sasl") e.asked.data = "somebody else";
  }));

  // Not in every seed does the super user do what nobody else may.
  const auto needs_super_user = [&] {
    auto seen = run(the_stage(), o, keep::trace).seen;
    seen.set.super_digest.clear();
    return !history::check(seen).empty();
  };
  constexpr std::uint64_t most_seeds = 20;
  while (o.seed <= most_seeds && !needs_super_user()) ++o.seed;
  CHECK(o.seed <= most_seeds);
}

TEST_CASE("on the way back to ZooKeeper never do both sides accept writes, whatever dies at which step") {
  std::map<std::string, std::uint64_t> counts;
  for (std::uint64_t seed = 1; seed <= 80; ++seed) {
    options o;
    o.seed = seed;
    o.voters = seed % 4 == 0 ? 5 : 3;
    o.observers = seed % 5 == 0 ? 1 : 0;
    o.faults_ms = 300;
    o.super_user = true;
    o.scenario.last = ending::way_back;
    const auto got = run(the_stage(), o);
    CAPTURE(seed);
    CAPTURE(got.what);
    CHECK(got.good);
    for (const auto& [what, count] : got.counts) counts[what] += count;
  }
  for (const std::string step :
       {"the survey", "the hold", "the export", "the wait for ZooKeeper", "the release", "the cancel"}) {
    CAPTURE(step);
    CHECK(counts["way back: command killed in " + step] > 0);
    CHECK(counts["way back: node struck in " + step] > 0);
  }
  for (const std::string outcome :
       {"returned", "returned in place", "export withdrawn", "two exports in one election", "cancel refused halfway",
        "a node is left running", "cancelled", "command refused", "sessions kept"}) {
    CAPTURE(outcome);
    CHECK(counts["way back: " + outcome] > 0);
  }
}
