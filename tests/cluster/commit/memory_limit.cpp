// What a leader refuses when the tree is as large as a voter's memory allows.

#include "cluster/tree/memory_cost.hpp"
#include "harness.hpp"
#include "schema/limit_errors.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

struct limited_memory {
  ensemble e;
  client c{e};

  limited_memory() {
    c.connect();
    c.send(op::create, create_body("/a", "12345"), first_xid_for_limit_errors);
    e.commit();
    c.take();
  }
  std::size_t tree_bytes() { return e.at(1).database().memory_bytes(); }
  void leave_room(std::size_t bytes) { e.at(1).on_tree_limit(tree_bytes() + bytes, 3); }
};

}  // namespace

TEST_CASE_FIXTURE(limited_memory, "pipelined creates fill the tree to its limit and not one byte past it") {
  const auto each_bytes = tree::znode_cost_bytes + 2 + 100;
  const auto before = tree_bytes();
  leave_room(4 * each_bytes - 1);
  for (int i = 0; i < 6; ++i) c.send(op::create, create_body("/a/n" + std::to_string(i), std::string(100, 'x')));
  e.commit();
  for (int i = 0; i < 6; ++i) CHECK(c.take()->error() == (i < 3 ? err::ok : err::system_error));
  CHECK(tree_bytes() == before + 3 * each_bytes);
  CHECK(c.call(op::create, create_body("/a/n3", std::string(100, 'x'))).error() == err::system_error);
  CHECK(c.call(op::create, create_body("/a/n3", std::string(99, 'x'))).error() == err::ok);
}

TEST_CASE_FIXTURE(limited_memory, "past the limit, only what makes the tree larger is refused") {
  e.at(1).on_tree_limit(0, 3);
  CHECK(c.call(op::set_data, set_body("/a", "123456")).error() == err::system_error);
  CHECK(c.call(op::multi, multi_body({{op::create, create_body("/b")}})).error() == err::system_error);
  CHECK(c.call(op::set_data, set_body("/a", "54321")).error() == err::ok);
  CHECK(c.call(op::multi, multi_body({{op::del, path_version("/a")}})).error() == err::ok);
  client newcomer{e};
  newcomer.connect();
  e.commit();
  CHECK(e.at(1).database().session_count() == 2);
}

TEST_CASE_FIXTURE(limited_memory, "past the limit, a multi may write as much as it deletes") {
  e.at(1).on_tree_limit(0, 3);
  const auto replace_by = [&](std::string_view data) {
    c.send(op::multi, multi_body({{op::del, path_version("/a")}, {op::create, create_body("/a", data)}}));
  };
  // The last multi deletes what the one before it has left, although that is still pending.
  for (const auto* data : {"123456", "12345", "1", "12"}) replace_by(data);
  e.commit();
  for (const auto expected : {err::system_error, err::ok, err::ok, err::system_error})
    CHECK(c.take()->error() == expected);
}

TEST_CASE_FIXTURE(limited_memory, "a distinct ACL counts once, until its last znode is deleted") {
  const zk::acl_list acl{{zk::perm::all, {"world", "anyone"}}, {zk::perm::read, {"ip", "10.0.0.1"}}};
  const auto before = tree_bytes();
  for (const auto* path : {"/b", "/c"}) CHECK(c.call(op::create, create_body(path, "", 0, acl)).error() == err::ok);
  CHECK(tree_bytes() == before + 2 * (tree::znode_cost_bytes + 1) + tree::acl_cost_bytes(tree::canonical(acl)));
  for (const auto* path : {"/b", "/c"}) c.call(op::del, path_version(path));
  CHECK(tree_bytes() == before);
}
