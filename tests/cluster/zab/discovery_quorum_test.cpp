/// The truth table of who counts towards the quorum of discovery.

#include "cluster/zab/discovery_quorum.hpp"

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "cluster/members/addresses.hpp"

using namespace troupe;
using namespace troupe::zab;

namespace {

/// One letter for each voter, the leader first: Intact, Copied, Outdated, Blank, Lost, New (blank and marked new), Told (blank, and
/// has heard of an ensemble), Differing (blank, with another list), or '-' for absent. Lower case: it had accepted the epoch before.
discovery_quorum voters_like(std::string_view letters) {
  discovery_quorum facts;
  for (const char letter : letters) {
    const auto id = static_cast<node_id>(facts.members.members.size() + 1);
    facts.members.members.push_back({id});
    if (letter == '-') continue;
    const bool promised_to_us = letter < 'a';
    const char kind = promised_to_us ? letter : static_cast<char>(letter - 'a' + 'A');
    const auto place = std::string_view("ICOBL").find(kind);
    const auto data = place == std::string_view::npos ? voter_data::blank : static_cast<voter_data>(place);
    const discovery_answer answer{id, data, promised_to_us, kind == 'N', kind == 'T', kind == 'D'};
    if (id == 1)
      facts.leader = answer;
    else
      facts.voters.push_back(answer);
  }
  return facts;
}

struct verdict_row {
  std::string voters;
  discovery_verdict verdict;
};

using enum discovery_verdict;

}  // namespace

TEST_CASE("a leader with a history enters its epoch only if some voter present must have every committed write") {
  const verdict_row table[] = {
      {"I", every_voter},
      {"I--", too_few_voters},
      {"II-", quorum},
      {"III", every_voter},
      {"IIB", every_voter},
      {"IIL", every_voter},
      {"IIO", every_voter},
      {"IB-", needs_every_voter},
      {"IC-", needs_every_voter},
      {"IO-", needs_every_voter},
      {"IL-", needs_every_voter},
      {"IN-", needs_every_voter},
      {"IBB", writes_may_be_lost},
      {"INN", writes_may_be_lost},
      {"IBL", writes_may_be_lost},
      {"IBC", writes_may_be_lost},
      {"IOO", every_voter},
      {"COO", every_voter},
      {"IOB", writes_may_be_lost},
      {"ICC", every_voter},
      {"CCC", every_voter},
      {"CII", every_voter},
      {"CI-", needs_every_voter},
      {"CIB", writes_may_be_lost},
      {"IB", every_voter},
      {"IIBB", every_voter},
      {"IBBB", writes_may_be_lost},
      {"III--", quorum},
      {"IIB--", needs_every_voter},
      {"IIBB-", needs_every_voter},
      {"IIBBB", writes_may_be_lost},
      {"CIII-", needs_every_voter},
      {"B", writes_may_be_lost},
      {"BBB", writes_may_be_lost},
      {"Ii-", needs_later_epoch},
      {"IIi", quorum},
      {"Ib", needs_later_epoch},
      {"Ib-", needs_every_voter},
  };
  for (const auto& row : table) {
    CAPTURE(row.voters);
    CHECK(voters_like(row.voters).verdict() == row.verdict);
  }
}

TEST_CASE("a leader at its origin bootstraps only with voters that show no trace of an earlier ensemble") {
  struct bootstrap_row {
    std::string voters;
    discovery_verdict usually, before_the_wait, without_auto_bootstrap;
  };
  const bootstrap_row table[] = {
      {"B", every_voter, waits_for_callers, bootstrap_not_allowed},
      {"BBB", every_voter, waits_for_callers, bootstrap_not_allowed},
      {"N", every_voter, every_voter, every_voter},
      {"NNN", every_voter, every_voter, every_voter},
      {"NN-", new_voters, waits_for_callers, new_voters},
      {"IBB", every_voter, every_voter, every_voter},
      {"C", every_voter, waits_for_callers, every_voter},
      {"NB-", needs_every_voter, needs_every_voter, needs_every_voter},
      {"BN-", needs_every_voter, needs_every_voter, needs_every_voter},
      {"IB-", needs_every_voter, needs_every_voter, needs_every_voter},
      {"L", writes_may_be_lost, writes_may_be_lost, writes_may_be_lost},
      {"NNL", writes_may_be_lost, writes_may_be_lost, writes_may_be_lost},
      {"TBB", ensemble_exists, ensemble_exists, ensemble_exists},
      {"NNT", ensemble_exists, ensemble_exists, ensemble_exists},
      {"NNt", ensemble_exists, ensemble_exists, ensemble_exists},
      {"NND", members_differ, members_differ, members_differ},
      {"Nn-", needs_later_epoch, waits_for_callers, needs_later_epoch},
  };
  for (const auto& row : table) {
    CAPTURE(row.voters);
    auto facts = voters_like(row.voters);
    facts.at_origin = true;
    CHECK(facts.verdict() == row.usually);
    facts.callers_awaited = false;
    CHECK(facts.verdict() == row.before_the_wait);
    facts.callers_awaited = true;
    facts.auto_bootstrap = false;
    CHECK(facts.verdict() == row.without_auto_bootstrap);
  }
}

TEST_CASE("any voter can forbid an automatic bootstrap, but not one that the operator has asked for") {
  const auto verdict_if_last_forbids = [](std::string_view voters) {
    auto facts = voters_like(voters);
    facts.at_origin = true;
    facts.voters.back().forbids_bootstrap = true;
    return facts.verdict();
  };
  CHECK(verdict_if_last_forbids("BBB") == bootstrap_not_allowed);
  CHECK(verdict_if_last_forbids("BNB") == bootstrap_not_allowed);
  CHECK(verdict_if_last_forbids("BBN") == every_voter);
  CHECK(verdict_if_last_forbids("NBB") == every_voter);
  CHECK(verdict_if_last_forbids("IBB") == every_voter);
}

TEST_CASE("snapshots do not serve if one of them is a wiped node that was never bound") {
  auto facts = voters_like("IOO");
  facts.voters.back().began_empty = true;
  CHECK(facts.verdict() == writes_may_be_lost);
}

TEST_CASE("an empty voter completes a quorum of copies only at new addresses") {
  for (const std::string_view voters : {"CCB", "IOB", "CBB"}) {
    auto facts = voters_like(voters);
    CHECK(facts.verdict() == writes_may_be_lost);
    facts.is_moving = true;
    CHECK(facts.verdict() == (voters == "CBB" ? writes_may_be_lost : every_voter));
  }
}

TEST_CASE("copies do not wait for a voter that was not cloned, but a wiped node does") {
  for (const std::string_view voters : {"CC-", "CB-"}) {
    auto facts = voters_like(voters);
    facts.members.members.back().address.host = unlisted_host;
    CHECK(facts.verdict() == (voters == "CC-" ? every_voter : needs_every_voter));
  }
}

TEST_CASE("during a change of members the voters without data must be a quorum of neither list") {
  auto facts = voters_like("IBBII");
  CHECK(facts.verdict() == every_voter);
  facts.members = between({{{1}, {2}, {3}}}, facts.members.members);
  CHECK(facts.verdict() == writes_may_be_lost);
}

TEST_CASE("a leader that has entered an epoch but has an empty log is held to the rules of a bootstrap") {
  const auto verdict = [](std::string_view voters) {
    auto facts = voters_like(voters);
    facts.at_origin = true;
    facts.log_is_empty = true;
    facts.auto_bootstrap = false;
    return facts.verdict();
  };
  CHECK(verdict("IBB") == bootstrap_not_allowed);
  CHECK(verdict("INN") == every_voter);
  CHECK(verdict("II-") == quorum);
  CHECK(verdict("IID") == members_differ);
}

TEST_CASE("a forgetful voter needs witnesses whenever there can be any") {
  const auto spared = [](std::string_view voters, bool at_origin) {
    auto facts = voters_like(voters);
    facts.at_origin = at_origin;
    return facts.spares_witnesses(facts.voters.back());
  };
  CHECK_FALSE(spared("IIB", false));
  CHECK_FALSE(spared("IIC", false));
  CHECK_FALSE(spared("NNNB-", true));
  CHECK(spared("CCC", false));
  CHECK(spared("BBB", true));
  CHECK(spared("NN-", true));
}
