#include "cluster/tree/compact_row.hpp"

#include <doctest/doctest.h>

#include <tuple>

#include "cluster/tree/node_row.hpp"

using namespace troupe;
using namespace troupe::tree;
using namespace std::string_literals;

namespace {

auto fields_of(const node_row& r) {
  return std::tuple(r.parent, r.name, r.data, r.data.data() == nullptr, r.acl, r.czxid, r.mzxid, r.pzxid, r.ctime_ms,
                    r.mtime_ms, r.version, r.creates, r.aversion, r.owner);
}

bool is_read_as(const std::string& bytes, const node_row& expected) {
  const auto found = read_compact_row(bytes);
  return found && fields_of(*found) == fields_of(expected);
}

bool comes_back(const node_row& row) { return is_read_as(compact_row_of(row), row); }

}  // namespace

TEST_CASE("a compact row has the bytes that its format says") {
  const node_row row{.parent = 300,
                     .name = "n",
                     .data = "data",
                     .acl = 2,
                     .czxid = 0x100000005,
                     .mzxid = 0x100000008,
                     .pzxid = 0x100000009,
                     .ctime_ms = 128,
                     .mtime_ms = 133,
                     .version = -1,
                     .creates = 6,
                     .aversion = 7,
                     .owner = 8};
  const auto bytes =
      "\x80\xac\x02\x02\x85\x80\x80\x80\x10\x03\x04\x80\x01\x05\xff\xff\xff\xff\x0f\x06\x07\x08\x01"s + "ndata";
  CHECK(compact_row_of(row) == bytes);
  CHECK(is_read_as(bytes, row));
}

TEST_CASE("a compact row keeps every value of its fields, also times that go backwards") {
  for (const std::int64_t one : {INT64_MIN, -1L, 0L, 127L, 128L, INT64_MAX})
    for (const std::int64_t other : {INT64_MIN, -1L, 0L, 1L << 35, INT64_MAX}) {
      CAPTURE(one);
      CAPTURE(other);
      CHECK(comes_back({.parent = static_cast<std::uint64_t>(one),
                        .name = "name",
                        .data = "data",
                        .acl = static_cast<std::uint32_t>(one),
                        .czxid = one,
                        .mzxid = other,
                        .pzxid = other,
                        .ctime_ms = other,
                        .mtime_ms = one,
                        .version = INT32_MIN,
                        .creates = INT32_MAX,
                        .aversion = static_cast<std::int32_t>(other),
                        .owner = one}));
    }
}

TEST_CASE("a compact row tells null data from empty data") {
  CHECK(comes_back({.name = "null", .data = {}}));
  CHECK(comes_back({.name = "empty", .data = ""}));
}

TEST_CASE("a compact row that is cut off, has too large a number or too many bytes is refused") {
  const auto good = compact_row_of({.parent = 300, .name = "name", .data = {}});
  for (std::size_t size = 1; size < good.size(); ++size)
    CHECK_THROWS_AS(read_compact_row(good.substr(0, size)), std::runtime_error);
  CHECK_THROWS_WITH(read_compact_row(good + "x"), "malformed: bytes behind data that are null");

  const auto zeros = std::string(12, '\0');
  const auto* too_large = "malformed: a number that is cut off or too large";
  CHECK_THROWS_WITH(read_compact_row("\x80\x01\xff\xff\xff\xff\x10" + zeros), too_large);    // 33 bits of an ACL's key
  CHECK_THROWS_WITH(read_compact_row(std::string(10, '\x80') + "\x02" + zeros), too_large);  // 65 bits of a parent
  CHECK_THROWS_WITH(read_compact_row(std::string(11, '\x80') + zeros), too_large);
}

TEST_CASE("what begins as a StateNode is no compact row") {
  CHECK_FALSE(read_compact_row(""));
  CHECK_FALSE(read_compact_row(std::string(104, '\0')));
  CHECK_FALSE(read_compact_row("\x02" + std::string(103, '\0')));
}
