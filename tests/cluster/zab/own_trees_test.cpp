/// Two machines that have each run alone meet in a first ensemble of three: every way of running alone against every other.

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <vector>

#include "change_of_members.hpp"
#include "stepwise_node.hpp"

using namespace troupe;
using namespace troupe::zab;

namespace {

enum class lone_start : std::uint8_t {
  standalone,
  listed_alone,
  listed_and_marked_new,
  restarted_with_all_listed,
  grown_by_an_empty_node
};

struct lone_past {
  lone_start how = lone_start::standalone;
  epoch_t starts = 0;  ///< each has an epoch of its own, with a few sessions
  bool is_written = false;

  std::string text() const {
    return "way " + std::to_string(static_cast<int>(how)) + ", " + std::to_string(starts) + " starts" +
           (is_written ? ", written" : "");
  }
};

/// `is_seeded`: the machine begins with a copy of a written standalone tree, and may never have been started on it.
std::vector<lone_past> lone_pasts(bool is_seeded) {
  using enum lone_start;
  std::vector<lone_past> all;
  if (is_seeded) all.emplace_back();
  for (const auto how : {standalone, listed_alone, listed_and_marked_new, restarted_with_all_listed})
    for (const epoch_t starts : {1U, 3U})
      for (const bool is_written : {false, true}) all.push_back({how, starts, is_written});
  if (!is_seeded) all.push_back({grown_by_an_empty_node, 1, false});
  return all;
}

log_state log_after(const lone_past& past, node_id id, bool is_seeded) {
  log_state log;
  log.last_client_write = 0;
  const auto run_epoch = [&](epoch_id drawn, bool is_written) {
    const auto epoch = ++log.current_epoch;
    log.accepted_epoch = epoch;
    log.last = make_zxid(epoch, 4);
    log.epochs.append({drawn, make_zxid(epoch, 1), log.last});
    if (is_written) log.last_client_write = make_zxid(epoch, 3);
  };
  if (is_seeded) run_epoch(7, true);
  const auto founded_at = make_zxid(log.current_epoch + 1, 1);
  for (epoch_t start = 0; start < past.starts; ++start) run_epoch((100U * id) + start, past.is_written && start == 0);
  log.committed = log.last;
  if (past.how == lone_start::standalone) {
    log.origin = log.last;
    return log;
  }
  membership alone{{{id}}};
  alone.identity = {0xa0U + id, founded_at, std::int64_t{1000} * id, past.how != lone_start::listed_and_marked_new};
  log_record record{founded_at, founding_record(alone.members, alone.identity)};
  alone.identity.instances.bind({id, make_instance(id, false)});
  std::vector<member> next{{id}, {.id = 2, .observer = true}, {.id = static_cast<node_id>(4 - id), .observer = true}};
  if (past.how == lone_start::grown_by_an_empty_node) {
    alone.identity.instances.bind({2, make_instance(2, false)});
    next[1].observer = false;
  }
  if (past.how >= lone_start::restarted_with_all_listed) record = {founded_at + 1, change_of_members(alone, next).end};
  log.members = {{record, true}};
  return log;
}

struct lone_machine : node {
  lone_machine(node_id id, const log_state& log, int listed_voters = 3) : node(id, 3) {
    auto own = settings(id, 3);
    own.file = settings(id, listed_voters).ensemble.members;
    peer = zab_peer(own, log, log.last);
  }
};

/// Each hears what the other says first on a new connection, until it stops.
void meet(node& first, node& third) {
  first.link(3);
  third.link(1);
  const auto deliver = [](const effects& said, node_id from, node& to) {
    for (const auto& one : said.send)
      if (!to.fx.fatal) to.peer.on_message(from, decode_message(shared_bytes::take(encode(one.what))), 0, to.fx);
  };
  const auto of_first = first.fx;
  const auto of_third = third.fx;
  deliver(of_first, 1, third);
  deliver(of_third, 3, first);
}

void check_pair(const lone_past& of_first, const lone_past& of_third, bool is_seeded) {
  INFO("node 1: ", of_first.text(), "; node 3: ", of_third.text(), "; seeded: ", is_seeded);
  lone_machine first(1, log_after(of_first, 1, is_seeded));
  lone_machine third(3, log_after(of_third, 3, is_seeded));
  meet(first, third);
  const bool are_rivals = of_first.is_written && of_third.is_written;
  CHECK(first.peer.rivals().empty() != are_rivals);
  CHECK(third.peer.rivals().empty() != are_rivals);
  CHECK_FALSE((of_first.is_written && first.fx.fatal));
  CHECK_FALSE((of_third.is_written && third.fx.fatal));
  // A copy that was never started is a part of the other log, and only catches up.
  const bool has_unused_copy = of_first.starts == 0 || of_third.starts == 0;
  const std::array yields{first.fx.resyncs, third.fx.resyncs};
  CHECK(std::ranges::count(yields, true) == (are_rivals || has_unused_copy ? 0 : 1));
}

}  // namespace

TEST_CASE("of two machines that have run alone, only one without client writes of its own yields") {
  for (const bool is_seeded : {false, true})
    for (const auto& of_first : lone_pasts(is_seeded))
      for (const auto& of_third : lone_pasts(is_seeded)) check_pair(of_first, of_third, is_seeded);
}

TEST_CASE("a node takes no role beside a rival tree, and looks again when that node is gone") {
  const lone_past written{lone_start::listed_alone, 1, true};
  lone_machine first(1, log_after(written, 1, false));
  lone_machine third(3, log_after(written, 3, false));
  meet(first, third);
  first.fx.clear();
  first.peer.lead(0, first.fx);
  CHECK(first.fx.rest);
  CHECK(first.peer.accepted_epoch() == 1);
  first.unlink(3);
  CHECK(first.fx.look);
}

TEST_CASE("a node whose own file does not list the caller neither yields nor rests") {
  for (const bool is_written : {false, true}) {
    lone_machine first(1, log_after({lone_start::listed_alone, 1, is_written}, 1, false), 1);
    lone_machine third(3, log_after({lone_start::standalone, 1, true}, 3, false));
    meet(first, third);
    CHECK_FALSE(first.fx.fatal);
    CHECK(first.peer.rivals().empty());
  }
}

TEST_CASE("a node without data forgets the ensemble of a single node that may have yielded") {
  lone_machine third(3, log_after({lone_start::listed_alone, 1, false}, 3, false));
  third.link(2);
  node empty(2, 3);
  empty.link(3);
  for (const auto& one : third.fx.send) empty.peer.on_message(3, one.what, 0, empty.fx);
  REQUIRE(empty.peer.members().voters() == 1);
  empty.unlink(3);
  CHECK(empty.peer.members().voters() == 3);
}
