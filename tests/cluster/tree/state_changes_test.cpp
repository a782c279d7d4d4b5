#include "cluster/tree/state_changes.hpp"

#include "tests/cluster/tree/model.hpp"

using namespace troupe;
using namespace troupe::tree;
using namespace troupe::tree::test;

namespace {

std::map<std::pair<table, std::uint64_t>, std::string> rows_of(state_changes changes) {
  std::map<std::pair<table, std::uint64_t>, std::string> out;
  for (auto& e : changes.take_rows().entries) out.emplace(std::pair(e.where, e.key), e.value);
  return out;
}

}  // namespace

TEST_CASE("what was taken out of a database stays as it was, whatever happens to its znodes before the rows are made") {
  database db, same;
  for (auto* one : {&db, &same}) {
    applier apply(*one);
    apply(1, 1,
          {create_node("/a", std::string(2'000'000, 'a'), 1), create_node("/b", "b", 2)});  // one larger than a block
  }
  auto changes = db.take_changes();
  CHECK(changes.zxid() == db.zxid());
  applier apply(db);
  apply(2, 2, {set_data("/a", "later", 1), delete_node("/b")});
  CHECK(rows_of(std::move(changes)) == rows_of(same.take_delta()));
}

TEST_CASE("rows are given once") {
  database db;
  auto changes = db.take_changes();
  CHECK_FALSE(changes.take_rows().entries.empty());
  CHECK(changes.take_rows().entries.empty());
}
