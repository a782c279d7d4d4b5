/// The counts behind read_per_namespace and write_per_namespace.

#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

TEST_CASE("reads and writes are counted by top-level znode, for a limited number of names that everybody may list") {
  using traffic = commit::namespace_traffic;
  const std::string other(traffic::other);
  ensemble e;
  client c(e);
  c.connect();
  c.call(op::create, create_body("/a"));
  c.call(op::create, create_body("/a/b", "12345"));
  c.call(op::multi_read, multi_body({{op::get_data, path_watch("/a/b")}, {op::get_data, path_watch("/none")}}));
  auto report = e.at(1).traffic();
  REQUIRE(report.size() == 1);
  CHECK(report["a"].writes == 2);
  CHECK(report["a"].written_bytes == 2 + 4 + 5);
  CHECK(report["a"].reads == 1);

  for (std::size_t i = 0; i < traffic::max_names; ++i) c.call(op::create, create_body("/n" + std::to_string(i)));
  report = e.at(1).traffic();
  CHECK(report.size() == traffic::max_names + 1);
  CHECK(report[other].writes == 1);

  c.call(op::set_acl, body().str("/").acl({{zk::perm::all, {"digest", "ann:x"}}}).i32(-1));
  report = e.at(1).traffic();
  CHECK(report.size() == 1);
  CHECK(report[other].writes == traffic::max_names + 2);
}
