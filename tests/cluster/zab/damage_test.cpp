// Which damage an ensemble survives, as tables of all cases: after "Protocol-Aware Recovery for Consensus-Based Storage" (Alagappan
// et al., FAST 2018), where four entries of the log are damaged or whole on each of three nodes.
#include <doctest/doctest.h>

#include "cluster/zab/peer_state.hpp"
#include "sim_ensemble.hpp"
#include "stepwise_node.hpp"

using namespace troupe;
using namespace troupe::zab;

namespace {

constexpr std::uint32_t entries = 4;
constexpr node_id nodes = 3;

std::string payload_of(std::uint32_t entry) { return "entry " + std::to_string(entry); }

sim::disk disk_with(std::uint32_t length) {
  sim::disk d;
  d.accepted = d.current = 1;
  for (std::uint32_t i = 1; i <= length; ++i) d.log[make_zxid(1, i)] = shared_bytes::copy_of(payload_of(i));
  return d;
}

bool has(const sim::node& n, std::uint32_t length) {
  if (n.delivered.size() < length) return false;
  for (std::uint32_t i = 0; i < length; ++i)
    if (n.delivered[i].payload.view() != payload_of(i + 1)) return false;
  return true;
}

void pass(sim::ensemble& e, std::int64_t ms) {
  for (std::int64_t end = e.now_ms() + ms; e.now_ms() < end;) {
    e.settle();
    e.pass_ms(20);
  }
}

bool leads_within(sim::ensemble& e, std::int64_t ms) {
  for (std::int64_t end = e.now_ms() + ms; e.now_ms() < end;) {
    e.settle();
    if (e.leader()) return true;
    e.pass_ms(20);
  }
  return false;
}

}  // namespace

TEST_CASE("whatever is damaged of 4 entries on 3 nodes, they serve if each entry is whole on one, and else stop") {
  unsigned served = 0;
  for (unsigned pattern = 0; pattern < 1u << (entries * nodes); ++pattern) {
    CAPTURE(pattern);
    sim::ensemble e({});
    bool whole_somewhere = true;
    for (std::uint32_t i = 0; i < entries; ++i) whole_somewhere &= (pattern >> (i * nodes) & 7u) != 7u;
    for (node_id id = 1; id <= nodes; ++id) {
      auto d = disk_with(entries);
      for (std::uint32_t i = 0; i < entries; ++i)
        if (pattern >> (i * nodes + id - 1u) & 1u) d.damaged.insert(make_zxid(1, i + 1));
      e.replace(id, std::move(d));
    }
    REQUIRE(leads_within(e, whole_somewhere ? 10'000 : 1000) == whole_somewhere);
    if (!whole_somewhere) continue;
    ++served;
    e.converge();
    for (auto& [id, n] : e.nodes()) REQUIRE(has(n, entries));
  }
  CHECK(served == 2401);
}

TEST_CASE("nodes that lost all they had never let an acknowledged entry be forgotten, however many they are") {
  // Each node had acknowledged so many entries; what a quorum has is committed. `lost`: which of them were set aside.
  for (const std::uint32_t voters : {2u, 3u, 4u}) {
    const auto quorum = voters / 2 + 1;
    const std::uint32_t lengths = voters == 4 ? 3 : entries + 1;  // 0 to 2 of them are enough for four
    sim::options o;
    o.members.clear();
    for (std::uint32_t id = 1; id <= voters; ++id) o.members.push_back({static_cast<node_id>(id)});
    unsigned cases = 1;
    for (std::uint32_t i = 0; i < voters; ++i) cases *= lengths;
    for (unsigned acknowledged = 0; acknowledged < cases; ++acknowledged)
      for (unsigned lost = 0; lost < 1u << voters; ++lost) {
        CAPTURE(voters);
        CAPTURE(acknowledged);
        CAPTURE(lost);
        std::vector<std::uint32_t> length;
        for (unsigned i = 0, rest = acknowledged; i < voters; ++i, rest /= lengths) length.push_back(rest % lengths);
        sim::ensemble e(o);
        std::uint32_t losers = 0;
        for (std::uint32_t i = 0; i < voters; ++i) {
          sim::disk d;
          d.lost = (lost >> i & 1u) != 0;
          losers += d.lost;
          if (!d.lost) d = disk_with(length[i]);
          e.replace(static_cast<node_id>(i + 1), std::move(d));
        }
        std::sort(length.begin(), length.end(), std::greater<>());
        const bool enough = losers < quorum;
        REQUIRE(leads_within(e, enough ? 10'000 : 3000) == enough);
        if (!enough) continue;
        e.converge();
        for (auto& [id, n] : e.nodes()) REQUIRE(has(n, length[quorum - 1]));
      }
  }
}

TEST_CASE("whichever nodes run on copies, older or not, and whoever is away, no acknowledged entry is forgotten") {
  constexpr std::uint32_t lengths = 3;
  for (unsigned acknowledged = 0; acknowledged < lengths * lengths * lengths; ++acknowledged) {
    const std::vector<std::uint32_t> length{acknowledged % lengths, acknowledged / lengths % lengths,
                                            acknowledged / lengths / lengths};
    auto sorted = length;
    std::sort(sorted.begin(), sorted.end());
    const auto committed = sorted[1];
    for (unsigned copies = 1; copies < 1u << nodes; ++copies)
      for (node_id older = 0; older <= nodes; ++older)  // 0: all were only moved
        for (node_id away = 1; away <= nodes; ++away) {
          const auto is_copy = [&](node_id id) { return (copies >> (id - 1u) & 1u) != 0; };
          if (older != 0 && !is_copy(older)) continue;
          CAPTURE(acknowledged);
          CAPTURE(copies);
          CAPTURE(+older);
          CAPTURE(+away);
          sim::ensemble e({});
          for (node_id id = 1; id <= nodes; ++id) {
            auto d = disk_with(id == older ? 0 : length[id - 1u]);
            d.copied = is_copy(id);
            e.replace(id, std::move(d));
          }
          e.crash(away);
          const bool originals_are_here = copies == 1u << (away - 1u);
          REQUIRE(leads_within(e, 1000) == originals_are_here);
          e.converge();
          for (auto& [id, n] : e.nodes()) REQUIRE(has(n, committed));
        }
  }
}

TEST_CASE("a node whose disk was put back to a snapshot makes no quorum with one that knows of its later time") {
  for (const bool put_back : {true, false}) {
    CAPTURE(put_back);
    sim::ensemble e({});
    e.converge();
    const auto leader = e.leader();
    const auto victim = static_cast<node_id>(leader % nodes + 1);
    const auto lagging = static_cast<node_id>(victim % nodes + 1);
    const auto snapshot = e.at(victim).on_disk;
    e.submit(leader, 1);
    pass(e, 200);
    e.crash(lagging);
    e.submit(leader, 1);
    pass(e, 200);
    const auto acknowledged = e.committed().size();
    e.crash(leader);
    e.replace(victim, put_back ? snapshot : e.at(victim).on_disk);
    e.restart(lagging);
    CHECK(leads_within(e, 5000) == !put_back);
    e.converge();
    CHECK(e.at(victim).delivered.size() > acknowledged);
    // It is a voter like any other again.
    e.crash(leader);
    CHECK(leads_within(e, 5000));
  }
}

TEST_CASE("a copy joins an ensemble that serves only beside every other voter") {
  sim::options five;
  five.members = {{1}, {2}, {3}, {4}, {5}};
  sim::ensemble e(five);
  e.converge();
  const auto copy = static_cast<node_id>(e.leader() % 5 + 1);
  const auto away = static_cast<node_id>(copy % 5 + 1);
  auto files = e.at(copy).on_disk;
  files.copied = true;
  e.crash(away);
  e.replace(copy, std::move(files));
  pass(e, 3000);
  CHECK(e.leader() != 0);
  CHECK(e.at(copy).role == commit::role::looking);
  e.converge();
  CHECK_FALSE(e.at(copy).on_disk.copied);
}

TEST_CASE("a record that nobody else has any more makes a node begin anew, if the others serve") {
  sim::ensemble e({});
  for (node_id id : {1, 2}) e.replace(id, disk_with(3));
  auto d = disk_with(4);  // the fourth was never committed
  d.damaged.insert(make_zxid(1, 4));
  e.replace(3, std::move(d));
  pass(e, 1000);
  e.converge();
  CHECK(e.counts().at("set aside") == 1);
  for (auto& [id, n] : e.nodes()) CHECK(has(n, 3));
}

TEST_CASE("a node that has set its restored data aside does not take the leader's copy of it for standalone data") {
  constexpr zxid_t origin = make_zxid(1001, 1);
  const auto is_standalone = [](const log_state& found) {
    return peer_state(node::settings(1, 3), found, found.base).origin_is_standalone;
  };
  CHECK(is_standalone({.last = origin, .origin = origin}));
  CHECK_FALSE(is_standalone({.base = origin, .last = origin, .origin = origin}));
  CHECK_FALSE(is_standalone({.lost = true, .origin = origin}));
}
