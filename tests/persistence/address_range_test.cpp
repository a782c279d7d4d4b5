#include "persistence/lmdb/address_range.hpp"

#include <doctest/doctest.h>

#include <sstream>

using namespace troupe::persistence;

TEST_CASE("a map is told from that of a file with the same name and inode on another disk") {
  const char* const maps =
      "55d0c0000000-55d0c0010000 r-xp 00000000 fe:01 77 /usr/bin/troupe\n"
      "7f0000000000-7f0000100000 r--s 00000000 08:01 12 /data.mdb\n"
      "7f0000200000-7f0000280000 r--s 00000000 08:11 12 /data.mdb\n";
  std::istringstream first(maps);
  CHECK(range_around(first, 0x7f0000000010).begin == 0x7f0000000000);
  std::istringstream second(maps);
  const auto range = range_around(second, 0x7f000027ffff);
  CHECK(range.begin == 0x7f0000200000);
  CHECK(range.size() == 0x80000);
  std::istringstream neither(maps);
  CHECK(range_around(neither, 0x7f0000280000).begin == 0);
}
