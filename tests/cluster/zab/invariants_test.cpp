// That the invariants hold is seen wherever a machine runs, most of all in sim_ensemble; here, that a broken one is noticed.

#include "cluster/zab/invariants.hpp"

#include <doctest/doctest.h>

#include <stdexcept>

#include "base/assertion.hpp"
#include "cluster/zab/peer_state.hpp"
#include "stepwise_node.hpp"

using namespace troupe;
using namespace troupe::zab;

TEST_CASE("an assertion that fails names the fact and its values") {
  CHECK_NOTHROW(assert_that(true, "one is one", {}));
  CHECK_THROWS_WITH_AS(assert_that(false, "what is read was written", {{"read", 7}, {"written", 5}}),
                       "zab: it should be true that what is read was written: read 7, written 5", std::logic_error);
}

namespace {
const zxid_t last = make_zxid(2, 3);

void check(invariants& facts, log_state found) {
  facts.check(peer_state(node::settings(1, 3), found, 0), nullptr, nullptr);
}
}  // namespace

TEST_CASE("a node whose epoch or log went back since the last step breaks an invariant") {
  for (auto earlier : {log_state{2, 1, 0, last}, log_state{1, 1, 0, make_zxid(1, 2)}}) {
    CAPTURE(earlier.accepted_epoch);
    invariants facts;
    check(facts, {2, 2, 0, last});
    CHECK_NOTHROW(check(facts, {2, 2, 0, last}));
    CHECK_THROWS_AS(check(facts, earlier), std::logic_error);
  }
}

TEST_CASE("a log with records of an epoch that was never accepted breaks an invariant") {
  invariants facts;
  CHECK_THROWS_AS(check(facts, {1, 1, 0, last}), std::logic_error);
}
