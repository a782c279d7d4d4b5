/// Levels of the ensemble: who may raise them, and what happens to those who are too old.

#include "cluster/commit/roll_call.hpp"

#include <capnp/dynamic.h>

#include <set>
#include <sstream>

#include "cluster/commit/transaction_builder.hpp"
#include "harness.hpp"
#include "schema/flat_message.hpp"
#include "schema/records.capnp.h"
#include "tests/schema/first_level_schema.hpp"

using namespace troupe;
using namespace troupe::test;
using troupe::commit::roll_call;

namespace {

std::set<std::string> first_level_fields() {
  std::set<std::string> out;
  std::istringstream lines(first_level_schema);
  for (std::string line; std::getline(lines, line);) out.insert(line.substr(0, line.find(' ')));
  return out;
}

/// Names of the fields that are set.
void collect(capnp::DynamicStruct::Reader r, std::set<std::string>& out) {
  for (auto f : r.getSchema().getFields()) {
    if (!r.has(f, capnp::HasMode::NON_DEFAULT)) continue;
    out.insert(std::string(r.getSchema().getShortDisplayName().cStr()) + "." + f.getProto().getName().cStr());
    auto value = r.get(f);
    if (value.getType() == capnp::DynamicValue::STRUCT) collect(value.as<capnp::DynamicStruct>(), out);
    if (value.getType() != capnp::DynamicValue::LIST) continue;
    for (auto one : value.as<capnp::DynamicList>())
      if (one.getType() == capnp::DynamicValue::STRUCT) collect(one.as<capnp::DynamicStruct>(), out);
  }
}

}  // namespace

TEST_CASE("the ensemble's level is replicated state that only grows") {
  ensemble e(3);
  CHECK(e.db(2).level() == first_level);
  e.allow_level(2);
  e.commit();
  for (node_id n : {1, 2, 3}) CHECK(e.db(n).level() == 2);
  auto records = e.records.size();
  e.allow_level(2);  // again, as after each link
  e.allow_level(1);
  e.commit();
  CHECK(e.records.size() == records);
}

TEST_CASE("a level that is proposed but not committed is not proposed again") {
  ensemble e;
  e.allow_level(2);
  e.allow_level(2);
  CHECK(e.in_flight() == 1);
}

TEST_CASE("a node whose release does not know the ensemble's level stops with a sentence that says so") {
  commit::settings old;
  old.known = 1;
  ensemble e(1, old);
  e.allow_level(2);
  CHECK_THROWS_WITH_AS(e.commit(),
                       "the ensemble is at level 2, and this release of Troupe knows level 1: start a newer release on "
                       "this node",
                       std::runtime_error);
}

TEST_CASE("the level is raised when every member knows it, and none is missing") {
  roll_call r(1, {2}, {1, 2, 3});
  CHECK(r.allowed() == 1);
  r.came(2, {2});
  CHECK(r.allowed() == 1);
  CHECK(r.obstacle(2) == "node 3 is not connected");
  r.came(3, {1});
  CHECK(r.allowed() == 1);
  CHECK(r.obstacle(2) == "node 3 runs a release that supports only feature level 1");
  r.left(3);
  r.came(3, {2});
  CHECK(r.allowed() == 2);
  CHECK(r.obstacle(2) == "");
  r.left(2);
  CHECK(r.allowed() == 1);
}

TEST_CASE("an operator holds the ensemble back by any of its nodes") {
  roll_call r(1, {2}, {1, 2});
  r.came(2, {2, 1});
  CHECK(r.allowed() == 1);
  CHECK(r.obstacle(2) == "node 2 has max-feature-level 1");
  CHECK(roll_call(1, {2, 1}, {1}).allowed() == 1);
  CHECK(roll_call(1, {2, 7}, {1}).allowed() == 2);
}

TEST_CASE("a node that is alone allows what it knows") { CHECK(roll_call(1, {2}, {}).allowed() == 2); }

TEST_CASE("what the builder calls a change of the first level has no field that the first release would lose") {
  using commit::change_draft;
  auto known = first_level_fields();
  auto acl = std::make_shared<const tree::indexed_acl>(zk::acl_list{{zk::perm::read, {"world", "anyone"}}});
  std::size_t of_first_level = 0;
  for (int kind = 0; kind <= static_cast<int>(change_draft::kind::raise_level); ++kind) {
    change_draft d{static_cast<change_draft::kind>(kind), op::create, "/a", "data", "acl", 7, 2, acl};
    CAPTURE(kind);
    commit::transaction_builder builder;
    builder.changes.push_back(d);
    CHECK(builder.level() == level_of(d));
    if (level_of(d) != first_level) continue;
    ++of_first_level;
    builder.result = "result";
    wire::flat_message m(builder.build(7, 8, 1, 9));
    std::set<std::string> used;
    collect(m.get<wire::Transaction>(), used);
    CHECK(used.size() > 5);
    for (auto& field : used) {
      CAPTURE(field);
      CHECK(known.contains(field));
    }
  }
  CHECK(of_first_level == 7);
}
