#include "tools/shell/watches.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using troupe::tools::cli::watches;
using kind = watches::kind;

TEST_CASE("watches that fire once are gone with it, the others stay") {
  watches all;
  for (const auto what : {kind::data, kind::exists, kind::children, kind::persistent, kind::recursive})
    all.add(what, "/a");
  all.fired(zk::event::node_children_changed, "/a");
  CHECK(all.remove("/a", 1).empty());
  all.fired(zk::event::node_data_changed, "/a");
  CHECK(all.remove("/a", 2).empty());
  CHECK(all.remove("/a", 3) == std::vector<kind>{kind::persistent, kind::recursive});
  CHECK(all.empty());
}

TEST_CASE("a new connection gets them in the request that its server knows") {
  watches all;
  all.add(kind::children, "/c");
  CHECK(all.request() == zk::op::set_watches);
  std::string bytes;
  jute::writer out(bytes);
  all.write(out, 7);
  jute::reader in(bytes);
  CHECK(in.i64() == 7);
  CHECK(in.i32() == 0);
  CHECK(in.i32() == 0);
  CHECK(in.i32() == 1);
  CHECK(in.ustring() == "/c");
  CHECK(in.done());
  all.add(kind::recursive, "/r");
  CHECK(all.request() == zk::op::set_watches2);
}
