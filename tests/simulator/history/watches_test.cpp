#include <doctest/doctest.h>

#include <sstream>
#include <string>

#include "simulator/history/check.hpp"
#include "simulator/history/json_lines.hpp"

namespace troupe::history::test {

namespace {

/// A client watches /k. Transaction 3 leaves `everybody` as the permissions of all but bob, and transaction 4 changes the data.
/// The client logs in as bob, sends a ping, and reads as of transaction 4. It gets no event.
bool is_watch_lost(int everybody, int ping_zxid) {
  std::stringstream lines;
  lines << R"(
{"txn":1,"session":7,"changes":[{"kind":"open_session","op":-10,"session":7,"timeout_ms":1000}]}
{"txn":2,"changes":[{"kind":"create","op":1,"path":"/k","creates":1}]}
{"txn":3,"changes":[{"kind":"set_acl","op":7,"path":"/k","version":1,"acl":[[31,"digest","bob:x"],[)"
        << everybody << R"(,"world","anyone"]]}]}
{"txn":4,"changes":[{"kind":"set_data","op":5,"path":"/k","version":1}]}
{"entry":"call","at_us":1,"client":1,"call":1,"asked":{"op":-10,"timeout_ms":1000}}
{"entry":"connected","at_us":2,"client":1,"session":7,"call":1,"timeout_ms":1000}
{"entry":"call","at_us":3,"client":1,"session":7,"call":2,"asked":{"op":3,"path":"/k","watch":true}}
{"entry":"reply","at_us":4,"client":1,"session":7,"call":2,"got":{},"zxid":2}
{"entry":"call","at_us":5,"client":1,"session":7,"call":3,"asked":{"op":100,"path":"digest","data":"bob:x"}}
{"entry":"call","at_us":6,"client":1,"session":7,"call":4,"asked":{"op":3,"path":"/absent"}}
{"entry":"call","at_us":7,"client":1,"session":7,"call":5,"asked":{"op":11}}
{"entry":"reply","at_us":8,"client":1,"session":7,"call":3,"got":{}}
{"entry":"reply","at_us":9,"client":1,"session":7,"call":5,"got":{},"zxid":)"
        << ping_zxid << R"(}
{"entry":"reply","at_us":10,"client":1,"session":7,"call":4,"got":{"error":-101},"zxid":4}
)";
  history seen;
  load(lines, seen);
  options only_lost_watches;
  for (const auto& rule : rules())
    if (rule.name != "watch_lost") only_lost_watches.disabled.emplace(rule.name);
  return !check(seen, only_lost_watches).empty();
}

}  // namespace

TEST_CASE("a ping without a zxid does not show that a login preceded a change") {
  constexpr int all_permissions = 31;
  constexpr int all_but_read = 30;
  CHECK_FALSE(is_watch_lost(all_but_read, 0));
  // A ping as of transaction 3 shows that the server knew the client as bob before the change.
  CHECK(is_watch_lost(all_but_read, 3));
  CHECK(is_watch_lost(all_permissions, 0));
}

}  // namespace troupe::history::test
