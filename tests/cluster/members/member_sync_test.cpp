#include "cluster/members/member_sync.hpp"

#include <doctest/doctest.h>

#include "cluster/members/member_lines.hpp"

namespace {

troupe::members::sync_plan sync_from_three(const char* wanted, bool remove_only = false) {
  using namespace troupe::members;
  const member_sync sync(parse_lines(wanted).members, remove_only);
  auto plan = sync.plan({parse_lines("server.1=a:1:2;2181,server.2=b:1:2,server.3=c:1:2").members});
  if (plan.refusal.empty()) CHECK(sync.plan({plan.members}).is_done());
  return plan;
}

using synced_ids = std::vector<troupe::node_id>;

}  // namespace

TEST_CASE("member sync adds, updates and removes in one change, and keeps client addresses") {
  const auto plan = sync_from_three("server.1=a:1:2,server.2=b:1:2:observer,server.4=d:1:2");
  CHECK(plan.added == synced_ids{4});
  CHECK(plan.updated == synced_ids{2});
  CHECK(plan.removed == synced_ids{3});
  CHECK(plan.members.at(0).clients.port == 2181);
}

TEST_CASE("member sync can leave out everything but removals") {
  const auto plan = sync_from_three("server.1=a:1:2,server.2=b:1:2:observer,server.4=d:1:2", true);
  CHECK(plan.members.size() == 2);
  CHECK(plan.updated.empty());
  CHECK(plan.removed == synced_ids{3});
}

TEST_CASE("member sync refuses a list that may belong to another ensemble, or that has no voter") {
  CHECK(sync_from_three("server.1=x:1:2,server.2=b:1:2").refusal.ends_with("`troupe member address 1 x:1`"));
  CHECK(sync_from_three("server.7=x:1:2").refusal.starts_with("`members` lists none"));
  CHECK(sync_from_three("server.1=a:1:2:observer").refusal.starts_with("no voter"));
}
