// Watches that last: what a client asks for, through the commit processor and the watch notifier, to what it gets.

#include "tests/cluster/watch/watching.hpp"

namespace troupe::test {

TEST_CASE_FIXTURE(watching, "a persistent watch tells of its znode and of its children, again and again") {
  CHECK(ask(op::add_watch, path_version("/a", persistent)) == lines{"ok"});
  for (int round = 0; round < 2; ++round) {
    CHECK(create("/a") == lines{"created /a"});
    CHECK(set("/a") == lines{"changed /a"});
    CHECK(create("/a/b") == lines{"children /a"});
    CHECK(set("/a/b").empty());
    CHECK(create("/a/b/c").empty());
    CHECK(remove("/a/b/c").empty());
    CHECK(remove("/a/b") == lines{"children /a"});
    CHECK(remove("/a") == lines{"deleted /a"});
  }
  CHECK(create("/ab").empty());
}

TEST_CASE_FIXTURE(watching, "a persistent recursive watch tells of everything below, and never of children") {
  CHECK(ask(op::add_watch, path_version("/a", recursive)) == lines{"ok"});
  for (int round = 0; round < 2; ++round) {
    CHECK(create("/a") == lines{"created /a"});
    CHECK(create("/a/b") == lines{"created /a/b"});
    CHECK(create("/a/b/c") == lines{"created /a/b/c"});
    CHECK(set("/a/b/c") == lines{"changed /a/b/c"});
    CHECK(remove("/a/b/c") == lines{"deleted /a/b/c"});
    CHECK(remove("/a/b") == lines{"deleted /a/b"});
    CHECK(remove("/a") == lines{"deleted /a"});
  }
  CHECK(create("/ab").empty());
}

TEST_CASE_FIXTURE(watching, "a recursive watch at the root tells of every znode, the root included") {
  ask(op::add_watch, path_version("/", recursive));
  CHECK(create("/a") == lines{"created /a"});
  CHECK(create("/a/b") == lines{"created /a/b"});
  CHECK(set("/") == lines{"changed /"});
}

TEST_CASE_FIXTURE(watching, "one event reaches a connection once, however many watches it has for it") {
  create("/a");
  create("/a/b");
  ask(op::add_watch, path_version("/a/b", persistent));
  ask(op::add_watch, path_version("/a/b", recursive));
  ask(op::add_watch, path_version("/a", recursive));
  ask(op::get_data, path_watch("/a/b", true));
  ask(op::get_children, path_watch("/a/b", true));
  CHECK(notifier.watch_count() == 5);
  CHECK(set("/a/b") == lines{"changed /a/b"});
  CHECK(notifier.watch_count() == 4);
  CHECK(remove("/a/b") == lines{"deleted /a/b"});
  CHECK(notifier.watch_count() == 3);
}

TEST_CASE_FIXTURE(watching, "a persistent watch holds back what its connection may not READ, and stays") {
  ask(op::add_watch, path_version("/a", recursive));
  write(op::create, create_body("/a", "", 0, {{zk::perm::all & ~zk::perm::read, {"world", "anyone"}}}));
  CHECK(set("/a").empty());
  CHECK(create("/a/b").empty());  // getChildren would not show this name
  CHECK(create("/a/b/c").empty());
  ask(op::add_watch, path_version("/a/b", recursive));
  CHECK(set("/a/b/c") == lines{"changed /a/b/c"});
  write(op::set_acl, body().str("/a").acl(open_acl).i32(-1));
  CHECK(create("/a/d") == lines{"created /a/d"});
}

TEST_CASE_FIXTURE(watching, "a watch is found and removed by its kind, and is missing afterwards") {
  struct {
    watcher_type type;
    std::function<void()> leave;
  } kinds[] = {
      {of_data, [&] { ask(op::exists, path_watch("/a", true)); }},
      {of_children, [&] { ask(op::get_children, path_watch("/", true)); }},
      {of_persistent, [&] { ask(op::add_watch, path_version("/a", persistent)); }},
      {of_recursive, [&] { ask(op::add_watch, path_version("/a", recursive)); }},
  };
  const lines ok{"ok"}, no_watcher{"error -121"};
  for (auto& left : kinds) {
    auto path = left.type == of_children ? "/" : "/a";
    left.leave();
    for (auto& asked : kinds)
      CHECK(ask(op::check_watches, path_version(path, asked.type)) == (asked.type == left.type ? ok : no_watcher));
    CHECK(ask(op::check_watches, path_version(path, of_any)) == ok);
    CHECK(ask(op::check_watches, path_version("/other", of_any)) == no_watcher);
    CHECK(ask(op::remove_watches, path_version(path, left.type)) == ok);
    CHECK(ask(op::remove_watches, path_version(path, left.type)) == no_watcher);
    CHECK(notifier.watch_count() == 0);
    left.leave();
    CHECK(ask(op::remove_watches, path_version(path, of_any)) == ok);
    CHECK(notifier.watch_count() == 0);
    CHECK(notifier.watched_paths() == 0);
    CHECK(notifier.watching_connections() == 0);
  }
  CHECK(create("/a").empty());
}

TEST_CASE_FIXTURE(watching, "setWatches2 leaves persistent watches again") {
  auto body_of = [](auto&&... lists) {
    body b;
    b.i64(0);
    (b.paths(lists), ...);
    return std::string(b);
  };
  const std::vector<std::string> none;
  using paths = std::vector<std::string>;
  CHECK(ask(op::set_watches2, body_of(none, paths{"/x"}, none, paths{"/a"}, paths{"/b"})) == lines{"ok"});
  CHECK(create("/x") == lines{"created /x"});
  CHECK(create("/a") == lines{"created /a"});
  CHECK(create("/a/c") == lines{"children /a"});
  CHECK(create("/b") == lines{"created /b"});
  CHECK(create("/b/c") == lines{"created /b/c"});
  CHECK(ask(op::set_watches2, body_of(none, none, none)) == lines{"error -5"});
}

TEST_CASE_FIXTURE(watching, "a client that comes back is told what its persistent watches missed, in order") {
  auto away = [&](const std::function<void()>& happens) {
    auto since = e.db().zxid();
    happens();
    client back{e};
    back.connect();
    got.clear();
    body b;
    b.i64(since).paths({}).paths({"/x"}).paths({}).paths({"/p", "/secret", "/gone"}).paths({"/r"});
    back.send(op::set_watches2, b);
    auto told = take(back);
    create("/p/after");
    CHECK(take(back) == lines{"children /p"});
    remove("/p/after");
    back.lost();
    return told;
  };
  const zk::acl_list no_read = {{zk::perm::all & ~zk::perm::read, {"world", "anyone"}}};
  create("/p");
  create("/r");
  write(op::create, create_body("/secret", "", 0, no_read));
  create("/gone");
  auto happens = [&] {
    create("/r/1");
    set("/p");
    create("/p/1");
    create("/r/1/2");
    create("/other");
    create("/secret/1");
    set("/r/1/2");
    remove("/r/1/2");
    set("/secret");
    remove("/gone");
    create("/x");
  };
  CHECK(away(happens) == lines{"created /r/1", "changed /p", "children /p", "created /r/1/2", "changed /r/1/2",
                               "deleted /r/1/2", "deleted /gone", "created /x", "ok"});
  CHECK(away([] {}) == lines{"created /x", "ok"});
  SUBCASE("as far as the log has it") {
    auto told = away([&] {
      set("/p");
      set("/p");
      log_begins = e.db().zxid();
      set("/r");
    });
    CHECK(told == lines{"changed /r", "created /x", "ok"});
  }
}

TEST_CASE_FIXTURE(watching,
                  "a client gets every event after its own zxid, however long its session outlived that zxid") {
  // Its previous node lagged for many session timeouts, and kept the session alive meanwhile.
  const auto since = e.db().zxid();
  lines expected;
  for (int second = 0; second < 100; ++second) {
    const auto path = "/" + std::to_string(second);
    create(path);
    expected.push_back("created " + path);
    e.tick(1000);
  }
  expected.push_back("ok");
  client back{e};
  back.ask_again(c.session);
  e.commit();
  REQUIRE(back.take_session());
  got.clear();
  back.send(op::set_watches2, body().i64(since).paths({}).paths({}).paths({}).paths({}).paths({"/"}));
  CHECK(take(back) == expected);
}

TEST_CASE_FIXTURE(watching, "what is no watch is refused") {
  CHECK(ask(op::add_watch, path_version("/a", 2)) == lines{"error -5"});
  CHECK(ask(op::add_watch, body().str("/a")) == lines{"error -5"});
  CHECK(ask(op::check_watches, path_version("/a", 6)) == lines{"error -5"});
  CHECK(ask(op::remove_watches, path_version("/a", 0)) == lines{"error -5"});
  CHECK(notifier.watch_count() == 0);
}

TEST_CASE_FIXTURE(watching, "a connection that goes takes its persistent watches with it") {
  ask(op::add_watch, path_version("/a", persistent));
  ask(op::add_watch, path_version("/a", recursive));
  c.lost();
  CHECK(notifier.watch_count() == 0);
  CHECK(notifier.watched_paths() == 0);
}

}  // namespace troupe::test
