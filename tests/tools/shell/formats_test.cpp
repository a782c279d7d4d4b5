#include "tools/shell/formats.hpp"

#include <doctest/doctest.h>

#include <cstdlib>

#include "tools/shell/arguments.hpp"
#include "tools/shell/paths.hpp"
#include "tools/shell/quota.hpp"

using namespace troupe;
using namespace troupe::tools::cli;

TEST_CASE("a Stat is written as zkCli writes it") {
  ::setenv("TZ", "UTC", 1);
  zk::stat stat;
  stat.czxid = 0x100000002;
  stat.ctime = 1'797'826'378'999;
  stat.aversion = -1;
  stat.ephemeral_owner = -1;
  const auto text = stat_text(stat);
  CHECK(text.starts_with("cZxid = 0x100000002\nctime = Mon Dec 21 04:12:58 UTC 2026\nmZxid = 0x0\n"));
  CHECK(text.find("aclVersion = -1\nephemeralOwner = 0xffffffffffffffff\n") != std::string::npos);
  CHECK(text.ends_with("numChildren = 0"));
}

TEST_CASE("ACLs are read, written, and what is wrong with them is said") {
  CHECK(acl_text(parse_acl("world:anyone:rw,digest:bob:hash=:cdrwa")) ==
        "'world,'anyone\n: rw\n'digest,'bob:hash=\n: cdrwa");
  CHECK_THROWS_WITH(parse_acl("world:anyone:rzw"), "Unknown perm type: z");
  CHECK_THROWS_WITH(parse_acl("world:anyone:r,oops"), "oops does not have the form scheme:id:perm");
  CHECK_THROWS_WITH(parse_acl("world:anyone:r,"), "An empty entry does not have the form scheme:id:perm");
}

TEST_CASE("data are shown as hexadecimal numbers and as base64") {
  CHECK(hex_dump("").empty());
  CHECK(hex_dump(std::string("hi\0~\x7f", 5)) ==
        "         +-------------------------------------------------+\n"
        "         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n"
        "+--------+-------------------------------------------------+----------------+\n"
        "|00000000| 68 69 00 7e 7f                                  |hi.~.           |\n"
        "+--------+-------------------------------------------------+----------------+");
}

TEST_CASE("what a terminal would obey is no text") {
  CHECK(is_text("plain\ttext, gr\xC3\xBC\xC3\x9F\n"));
  CHECK_FALSE(is_text("\x1b[2J"));
  CHECK_FALSE(
      is_text("\xC2\x9B"
              "2J"));  // the same in one character
  CHECK_FALSE(is_text("\xFF"));
}

TEST_CASE("paths are refused in zkCli's words") {
  CHECK_NOTHROW(check_path("/"));
  CHECK_NOTHROW(check_path("/a/..b/.c."));
  CHECK_NOTHROW(check_path("/a/", true));
  CHECK_THROWS_WITH(check_path("a"), "Path must start with / character");
  CHECK_THROWS_WITH(check_path("/a/"), "Path must not end with / character");
  CHECK_THROWS_WITH(check_path("/a//b"), "Invalid path string \"/a//b\" caused by empty node name specified @3");
  CHECK_THROWS_WITH(check_path("/a/../b"), "Invalid path string \"/a/../b\" caused by relative paths not allowed @4");
  CHECK(parent_of("/a/b") == "/a");
  CHECK(parent_of("/a") == "/");
  CHECK(child_of("/", "a") == "/a");
}

TEST_CASE("a quota is read and written so that old and new servers understand it") {
  quota limits("count=20,bytes=-1=;byteHardLimit=-1;countHardLimit=100");
  CHECK(limits["countHardLimit"] == 100);
  CHECK(limits["bytes"] == -1);
  limits.set("bytes", 7);
  CHECK(limits.text() == "count=20,bytes=7=;byteHardLimit=-1;countHardLimit=100");
  CHECK(quota("count=3,bytes=4").text() == "count=3,bytes=4");
}
