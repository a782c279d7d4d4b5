// Watches on a node that has no memory for more.

#include "tests/cluster/watch/watching.hpp"

namespace troupe::test {
namespace {

struct watching_without_memory : watching {
  static std::string path(int number) { return "/" + std::to_string(number) + std::string(1000, 'x'); }
  lines watch(int number) { return ask(op::exists, path_watch(path(number), true)); }

  const lines accepted{"error -101"};
  const lines refused{"error -1"};
};

TEST_CASE_FIXTURE(watching_without_memory, "without memory, a connection may renew its watches but not add to them") {
  for (int i = 0; i < 20; ++i) CHECK(watch(i) == accepted);
  const auto bytes = notifier.watch_bytes();
  CHECK(bytes > 20'000);
  notifier.limit_memory({0, SIZE_MAX});
  CHECK(watch(20) == refused);
  CHECK(notifier.watch_bytes() == bytes);
  CHECK(notifier.watches_refused() == 1);
  CHECK(create(path(10)) == lines{"created " + path(10)});
  CHECK(watch(20) == accepted);
  CHECK(watch(21) == refused);
  CHECK(ask(op::get_data, path_watch("/")) == lines{"ok"});
}

TEST_CASE_FIXTURE(watching_without_memory, "without memory, a connection still gets a few watches") {
  notifier.limit_memory({0, 0});
  for (int i = 0; i < 7; ++i) CHECK(watch(i) == accepted);
  CHECK(watch(7) == refused);
}

TEST_CASE_FIXTURE(watching_without_memory,
                  "restored watches have their own limit, past which the connection is closed") {
  std::string body;
  jute::writer set_watches(body);
  set_watches.i64(0);
  set_watches.i32(0);
  set_watches.i32(20);
  for (int i = 0; i < 20; ++i) set_watches.ustring(path(i));
  set_watches.i32(0);
  SUBCASE("they fit") {
    notifier.limit_memory({0, SIZE_MAX});
    CHECK(ask(op::set_watches, body) == lines{"ok"});
    CHECK(notifier.watch_count() == 20);
  }
  SUBCASE("they do not") {
    notifier.limit_memory({0, 0});
    CHECK(ask(op::set_watches, body).empty());
    CHECK(notifier.watch_bytes() == 0);
  }
}

}  // namespace
}  // namespace troupe::test
