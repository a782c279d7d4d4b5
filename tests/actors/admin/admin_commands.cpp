#include "actors/admin/admin_commands.hpp"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

using namespace troupe;
using namespace troupe::http;

TEST_CASE("connections are told with ZooKeeper's names, and ids as numbers") {
  const auto all = connections_of(
      " /127.0.0.1:42120[1](queued=0,recved=3,sent=2,sid=0x100000000000abc,lop=GETD,est=1797826405091,to=10000,"
      "lcxid=0x2,lzxid=0x300000002,lresp=493866,llat=2,minlat=0,avglat=20,maxlat=34)\n"
      " /::1:42121[0](queued=0,recved=1,sent=0)\n\n");
  REQUIRE(all.size() == 2);
  CHECK(all[0]["remote_socket_address"] == "127.0.0.1:42120");
  CHECK(all[0]["session_id"] == 0x100000000000abc);
  CHECK(all[0]["last_zxid"] == 0x300000002);
  CHECK(all[0]["last_operation"] == "GETD");
  CHECK(all[1]["remote_socket_address"] == "::1:42121");
  CHECK_FALSE(all[1].contains("session_id"));
}

TEST_CASE("a dump tells who expires when, and who owns what") {
  const auto dump = dump_of(
      "SessionTracker dump:\nSession Sets (1)/(2):\n2 expire at Mon Dec 21 04:13:25 UTC 2026:\n\t0x1\n\t0x2\n"
      "ephemeral nodes dump:\nSessions with Ephemerals (1):\n0x2:\n\t/a\n\t/0x3: b\nConnections dump:\n0x9:\n\t/c\n");
  REQUIRE(dump["expiry_time_to_session_ids"].size() == 1);
  CHECK(dump["expiry_time_to_session_ids"].front() == nlohmann::ordered_json({1, 2}));
  CHECK(dump["session_id_to_ephemeral_paths"] == nlohmann::ordered_json{{"2", {"/a", "/0x3: b"}}});
}

TEST_CASE("watches are told by session and by path") {
  CHECK(watches_of("0x10\n\t/a\n\t/b\n\n", true) == nlohmann::ordered_json{{"16", {"/a", "/b"}}});
  CHECK(watches_of("/a\n\t0x10\n\t0x11\n\n", false) == nlohmann::ordered_json{{"/a", {16, 17}}});
}
