// Subscriptions and persistent watches show no more than plain reads do, live and replayed.

#include "tests/cluster/watch/subscription_rig.hpp"
#include "tests/cluster/watch/watching.hpp"

namespace troupe::test {

namespace {

void set_acl(rig& r, const std::string& path, const zk::acl_list& acl) {
  REQUIRE(r.writer.call(op::set_acl, body().str(path).acl(acl).i32(-1)).error() == err::ok);
}

/// The changes that a subscription has received since the last call, without zxids and replies.
strings changes_received(actor_client& subscriber) {
  strings out;
  for (const auto& line : subscriber.told())
    if (!line.starts_with("reply")) out.push_back(line.substr(line.find(':') + 2));
  return out;
}

strings replay(rig& r, const std::string& path, scope where, zxid_t since, const std::string& password = {}) {
  actor_client subscriber(r);
  if (!password.empty()) subscriber.c.send(op::auth, body().i32(0).str("digest").str(password), zk::xid_auth);
  subscriber.send(op::subscribe, subscribe_body(1, path, where, since));
  r.settle();
  return changes_received(subscriber);
}

/// Replaces the node by one that starts from a checkpoint of the whole tree.
void restart_from_checkpoint(rig& r) {
  auto loaded = std::make_unique<tree::database>();
  for (const auto& entry : r.e.db().take_delta().entries) loaded->load(entry);
  loaded->loaded(r.e.db().zxid());
  r.e.role(ensemble::leader, commit::role::looking);
  commit::effects ignored;
  r.e.at(ensemble::leader).on_database(std::move(loaded), ignored);
  r.e.role(ensemble::leader, commit::role::leading);
}

/// Leaves /app and the history of three znodes below it, of which only /app/open may be shown.
zxid_t write_deleted_secrets(rig& r) {
  r.create("/app");
  const auto since = r.create("/app/vault", "", secret);
  r.create("/app/vault/name");
  r.create("/app/key", "password");
  r.create("/app/open", "news");
  set_acl(r, "/app/key", secret);
  for (const auto* path : {"/app/vault/name", "/app/vault", "/app/key", "/app/open"}) r.del(path);
  return since;
}

const strings open_part_of_deleted_secrets{"created /app/open=news", "deleted /app/open"};

}  // namespace

TEST_CASE("a replay leaves out the past of a znode that setACL has locked since") {
  rig r;
  actor_client other(r);
  SUBCASE("from the log") {}
  SUBCASE("from the recent transactions") { other.send(op::subscribe, subscribe_body(1, "/other")); }
  const auto since = r.create("/app");
  r.create("/app/key", "first");
  r.set("/app/key", "present");
  r.create("/app/open", "news");
  set_acl(r, "/app/key", {{zk::perm::all, tree::digest_id("owner:password")}});
  CHECK(replay(r, "/app", scope::subtree, since) == strings{"created /app/open=news"});
  CHECK(replay(r, "/app/key", scope::node, since).empty());
  CHECK(replay(r, "/app/key", scope::node, since, "owner:password") ==
        strings{"created /app/key=first", "changed /app/key=present v1"});
}

TEST_CASE("a subscription shows nothing below a znode that its client may not list") {
  rig r;
  const auto since = r.create("/app");
  r.create("/app/vault", "", secret);
  actor_client live(r);
  live.send(op::subscribe, subscribe_body(1, "/app", scope::subtree));
  live.send(op::subscribe, subscribe_body(2, "/app/vault", scope::children));
  r.create("/app/vault/name");
  r.create("/app/vault/name/deeper");
  r.set("/app/vault/name", "x");
  CHECK(changes_received(live).empty());
  for (const zxid_t from : {zxid_t{1}, since}) {
    CHECK(replay(r, "/app/vault", scope::children, from).empty());
    CHECK(replay(r, "/app/vault", scope::subtree, from).empty());
  }
  CHECK(replay(r, "/app", scope::subtree, since).empty());
  // A client that knows the name can read that znode, as ACLs are not inherited.
  CHECK(replay(r, "/app/vault/name", scope::subtree, since).size() == 3);
}

TEST_CASE("a multi that deletes a locked znode with its children does not reveal them") {
  rig r;
  r.create("/vault", "", secret);
  r.create("/vault/name");
  actor_client live(r);
  live.send(op::subscribe, subscribe_body(1, "/"));
  const auto deletions = multi_body({{op::del, path_version("/vault/name")}, {op::del, path_version("/vault")}});
  REQUIRE(r.writer.call(op::multi, deletions).error() == err::ok);
  CHECK(changes_received(live).empty());
}

TEST_CASE("deleting a locked znode does not open its past") {
  rig r;
  r.chunk_records = 2;
  const auto since = write_deleted_secrets(r);
  SUBCASE("on the node that applied the deletion") {}
  SUBCASE("on a node that started later") { restart_from_checkpoint(r); }
  CHECK(replay(r, "/app", scope::subtree, since) == open_part_of_deleted_secrets);
}

TEST_CASE("a node scans the log for deleted znodes once, and again only for an earlier start") {
  rig r;
  r.chunk_records = 100;
  const auto since = write_deleted_secrets(r);
  restart_from_checkpoint(r);
  const auto reads_of_replay = [&](zxid_t from) {
    r.reads = 0;
    replay(r, "/app", scope::subtree, from);
    return r.reads;
  };
  CHECK(reads_of_replay(since + 3) == 2);
  CHECK(reads_of_replay(since + 3) == 1);
  CHECK(reads_of_replay(since) == 2);
  CHECK(replay(r, "/app", scope::subtree, since) == open_part_of_deleted_secrets);
}

TEST_CASE("tombstones that were dropped at their memory limit are found again in the log") {
  rig r({}, {.max_tombstone_bytes = 0});
  r.chunk_records = 100;
  const auto since = write_deleted_secrets(r);
  CHECK(replay(r, "/app", scope::subtree, since) == open_part_of_deleted_secrets);
  CHECK(r.reads == 2);
}

TEST_CASE("a scan for deleted znodes copes with what happens between its reads") {
  rig r({}, {.max_tombstone_bytes = 0});
  r.chunk_records = 1;
  const auto since = write_deleted_secrets(r);
  auto& node = r.e.at(ensemble::leader);
  const watch::past_records_wanted request{7, 8, since, r.e.db().zxid()};
  auto past = r.read_log(request);
  const auto second_read = node.add_acls(past);
  REQUIRE(second_read);
  SUBCASE("the log is trimmed") {
    r.base = since + 2;
    past = r.read_log(*second_read);
    CHECK_FALSE(node.add_acls(past));
    CHECK(past.too_old);
    CHECK(past.base == since + 2);
    CHECK(past.what.after == since);
  }
  SUBCASE("the tombstones are dropped") {
    r.create("/more");
    set_acl(r, "/more", secret);
    r.del("/more");
    past = r.read_log(*second_read);
    const auto restart = node.add_acls(past);
    REQUIRE(restart);
    CHECK(restart->after == since);
    CHECK(replay(r, "/app", scope::subtree, since) == open_part_of_deleted_secrets);
  }
}

TEST_CASE("a locked znode does not hide the past of an earlier znode of the same path") {
  rig r;
  const auto since = r.create("/a");
  r.set("/a", "open");
  r.del("/a");
  r.create("/a", "locked", secret);
  const strings first_life{"changed /a=open v1", "deleted /a"};
  CHECK(replay(r, "/a", scope::node, since) == first_life);
  r.create("/a/child");
  r.del("/a/child");
  r.del("/a");
  CHECK(replay(r, "/a", scope::subtree, since) == first_life);
}

TEST_CASE("a subscription that lags behind the recent transactions sees no more than a live one") {
  rig r({.recent_bytes = 0});
  const auto since = r.create("/app");
  r.set("/app", "x");
  actor_client slow(r);
  slow.send(op::subscribe, subscribe_body(1, "/app", scope::subtree, since));
  r.create("/app/vault", "", secret);
  r.create("/app/vault/name");
  r.settle();
  CHECK(changes_received(slow) == strings{"changed /app=x v1"});
}

TEST_CASE_FIXTURE(watching, "the replay for persistent watches shows no more than plain reads do") {
  create("/app");
  const auto since = e.db().zxid();
  create("/app/key");
  write(op::create, create_body("/app/vault", "", 0, secret));
  create("/app/vault/name");
  create("/app/open");
  create("/app/open/child");
  remove("/app/open/child");
  remove("/app/open");
  write(op::set_acl, body().str("/app/key").acl(secret).i32(-1));
  const auto come_back = [&](const strings& persistent_paths, const strings& recursive_paths) {
    body lists;
    return ask(op::set_watches2,
               lists.i64(since).paths({}).paths({}).paths({}).paths(persistent_paths).paths(recursive_paths));
  };
  CHECK(come_back({}, {"/app"}) ==
        lines{"created /app/open", "created /app/open/child", "deleted /app/open/child", "deleted /app/open", "ok"});
  CHECK(come_back({"/app/key", "/app/vault"}, {}) == lines{"ok"});
  CHECK(come_back({"/app/open"}, {}) ==
        lines{"created /app/open", "children /app/open", "children /app/open", "deleted /app/open", "ok"});
  CHECK(come_back({}, {"/app/vault", "/app/vault/name"}) == lines{"created /app/vault/name", "ok"});
}

}  // namespace troupe::test
