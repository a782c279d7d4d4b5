#include "base/resident_memory.hpp"

#include <doctest/doctest.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

TEST_CASE("mapped files do not count as resident memory, even if statm omits them as under gVisor") {
  auto process = (std::filesystem::temp_directory_path() / "process-XXXXXX").string();
  REQUIRE(::mkdtemp(process.data()) != nullptr);
  std::ofstream(process + "/smaps") << "Rss:   900 kB\nAnonymous:     0 kB\nRss:  12 kB\nAnonymous:    12 kB\n";
  std::ofstream(process + "/statm") << "900 500 400 0 0 0 0\n";
  CHECK(troupe::resident_memory_bytes_of(process) == 100 * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE)));
  std::ofstream(process + "/statm") << "900 500 0 0 0 0 0\n";
  CHECK(troupe::resident_memory_bytes_of(process) == 12 * 1024);
  std::filesystem::remove_all(process);
}
