// What a node answers from its own database beside single reads, and who may ask at all.

#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

struct local_fixture {
  ensemble e;
  client c{e};
  local_fixture() { c.connect(); }

  std::vector<std::string> names(op o, std::string_view body) {
    auto reply = c.call(o, body);
    REQUIRE(reply.error() == err::ok);
    auto r = reply.rest();
    std::vector<std::string> out;
    for (auto n = r.i32(); n; --n) out.emplace_back(r.ustring());
    CHECK(r.done());
    return out;
  }
};

const zk::acl_list write_only = {{zk::perm::write, {"world", "anyone"}}};

std::string digest_auth(std::string_view data) { return body().i32(0).str("digest").str(data); }

}  // namespace

TEST_CASE_FIXTURE(local_fixture, "getAllChildrenNumber counts everything below a znode that the caller may READ") {
  for (auto path : {"/a", "/a/b", "/a/b/c", "/a/d", "/ab"}) c.call(op::create, create_body(path));
  c.call(op::create, create_body("/secret", "", 0, write_only));
  auto count = [&](std::string_view path) {
    return c.call(op::get_all_children_number, body().str(path)).rest().i32();
  };
  CHECK(count("/a") == 3);
  CHECK(count("/a/b/c") == 0);
  CHECK(count("/") == static_cast<std::int32_t>(e.db().descendants_of(*e.db().find("/"))));
  CHECK(c.call(op::get_all_children_number, body().str("/no")).error() == err::no_node);
  CHECK(c.call(op::get_all_children_number, body().str("/secret")).error() == err::no_auth);
}

TEST_CASE_FIXTURE(local_fixture, "getEphemerals tells the session's own, by the beginning of their paths") {
  client other{e};
  other.connect();
  c.call(op::create, create_body("/p"));
  c.call(op::create, create_body("/p/1", "", 1));
  c.call(op::create, create_body("/q", "", 1));
  other.call(op::create, create_body("/p/2", "", 1));
  using list = std::vector<std::string>;
  for (auto all : {"", "/", " / "}) CHECK(names(op::get_ephemerals, body().str(all)) == list{"/p/1", "/q"});
  CHECK(names(op::get_ephemerals, body().str("/p")) == list{"/p/1"});
  CHECK(names(op::get_ephemerals, body().str("/none")).empty());
}

TEST_CASE_FIXTURE(local_fixture, "whoAmI tells the identities of the connection, and no hash") {
  c.call(op::auth, digest_auth("ann:pass"));
  const auto reply = c.call(op::who_am_i);
  auto r = reply.rest();
  CHECK(r.i32() == 2);
  CHECK(r.ustring() == "ip");
  CHECK(r.ustring() == "127.0.0.1");
  CHECK(r.ustring() == "digest");
  CHECK(r.ustring() == "ann");
  CHECK(r.done());
}

TEST_CASE_FIXTURE(local_fixture, "a multiRead answers each read on its own, and leaves no watch") {
  c.call(op::create, create_body("/a", "data"));
  c.call(op::create, create_body("/a/b"));
  auto from = c.mark();
  const auto told = c.call(op::multi_read, multi_body({{op::get_data, path_watch("/a", true)},
                                                       {op::get_data, path_watch("/no")},
                                                       {op::get_children, path_watch("/a", true)}}));
  auto r = told.rest();
  CHECK(c.stream(from).size() == 1);
  auto header = [&](std::int32_t type, bool done, std::int32_t error) {
    CHECK(r.i32() == type);
    CHECK(r.boolean() == done);
    CHECK(r.i32() == error);
  };
  header(4, false, 0);
  CHECK(r.buffer() == "data");
  CHECK(read_stat(r).num_children == 1);
  header(-1, false, -101);
  CHECK(r.i32() == -101);
  header(8, false, 0);
  CHECK(r.i32() == 1);
  CHECK(r.ustring() == "b");
  header(-1, true, -1);
  CHECK(r.done());
}

TEST_CASE_FIXTURE(local_fixture,
                  "a multiRead of anything but getData and getChildren is refused, as is a write in it") {
  for (auto o : {op::exists, op::get_children2, op::multi_read, op::set_watches})
    CHECK(c.call(op::multi_read, multi_body({{o, path_watch("/")}})).error() == err::marshalling_error);
  CHECK(c.call(op::multi_read, multi_body({{op::create, create_body("/a")}})).error() == err::marshalling_error);
  CHECK(c.call(op::multi, multi_body({{op::get_data, path_watch("/")}})).error() == err::marshalling_error);
}

TEST_CASE_FIXTURE(local_fixture,
                  "a multiRead that asks for too much costs the connection instead of filling the memory") {
  c.call(op::create, create_body("/a", std::string(1 << 20, 'x')));
  std::vector<std::pair<op, std::string>> reads(63, {op::get_data, path_watch("/a")});
  CHECK(c.call(op::multi_read, multi_body(reads)).error() == err::ok);
  reads.resize(100'000, reads[0]);
  c.send(op::multi_read, multi_body(reads));
  CHECK(c.ended());
  CHECK_FALSE(c.take().has_value());
  CHECK(e.warnings.back().find("multiRead exceeds 64 MiB") != std::string::npos);
}

TEST_CASE("who knows the password of superDigest may do everything, and nobody else") {
  commit::settings with_super;
  with_super.super_digest = tree::digest_id("super:secret").name;
  ensemble e(1, with_super);
  client c{e};
  c.connect();
  c.call(op::create, create_body("/locked", "", 0, {{zk::perm::all, {"digest", "gone:hash"}}}));
  c.call(op::auth, digest_auth("super:wrong"));
  CHECK(c.call(op::get_data, path_watch("/locked")).error() == err::no_auth);
  c.call(op::auth, digest_auth("super:secret"));
  CHECK(c.call(op::get_data, path_watch("/locked")).error() == err::ok);
  CHECK(c.call(op::set_acl, body().str("/locked").acl(open_acl).i32(-1)).error() == err::ok);
}

TEST_CASE("without a superDigest nobody is super") {
  ensemble e;
  client c{e};
  c.connect();
  c.call(op::create, create_body("/locked", "", 0, {{zk::perm::all, {"digest", "gone:hash"}}}));
  c.call(op::auth, digest_auth("super:"));
  CHECK(c.call(op::get_data, path_watch("/locked")).error() == err::no_auth);
}

TEST_CASE("where authentication is enforced, anything before it costs the connection") {
  commit::settings enforced;
  enforced.enforced_schemes = {"digest"};
  ensemble e(1, enforced);
  for (auto o : {op::get_data, op::ping, op::close_session}) {
    client c{e};
    c.connect();
    CHECK(c.call(o, path_watch("/")).error() == static_cast<err>(-124));
    CHECK(c.ended());
  }
  client c{e};
  c.connect();
  CHECK(c.call(op::auth, digest_auth("ann:pass")).error() == err::ok);
  CHECK(c.call(op::get_data, path_watch("/")).error() == err::ok);
}
