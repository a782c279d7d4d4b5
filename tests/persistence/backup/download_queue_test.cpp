#include "persistence/backup/repository/download_queue.hpp"

#include <doctest/doctest.h>

#include <algorithm>

#include "persistence/store/log_store.hpp"

namespace troupe::backup {
namespace {

/// A repository of the files "0", "1" and so on, which counts its downloads.
struct counted_downloads {
  std::vector<std::uint64_t> sizes;
  std::size_t allowed_by_server = SIZE_MAX;  ///< a download that starts beyond this number fails
  std::string lost;
  std::size_t in_flight = 0, max_in_flight = 0, started = 0, refused = 0;

  struct download final : download_queue::download {
    counted_downloads& of;
    std::string name;
    bool is_refused;
    download(counted_downloads& counts, std::string file)
        : of(counts), name(std::move(file)), is_refused(++of.in_flight > of.allowed_by_server) {
      of.max_in_flight = std::max(of.max_in_flight, of.in_flight);
      ++of.started;
      if (is_refused) ++of.refused;
    }
    ~download() override { --of.in_flight; }
    std::optional<fetched> finish() override {
      if (is_refused || name == of.lost) return std::nullopt;
      return fetched(name, false);
    }
  };

  download_queue queue{{.start = [this](const std::string& name) { return std::make_unique<download>(*this, name); },
                        .get_alone =
                            [this](const std::string& name) {
                              CHECK(in_flight == 0);
                              if (name == lost) throw persistence::storage_error(name + " is lost");
                              return *download(*this, name).finish();
                            },
                        .bytes_of = [this](const std::string& name) { return sizes.at(std::stoul(name)); }}};

  void read_all() {
    std::vector<std::string> names(sizes.size());
    for (std::size_t i = 0; i < names.size(); ++i) names[i] = std::to_string(i);
    queue.announce(names);
    for (const auto& name : names) {
      const auto got = queue.get(name).file().string();
      REQUIRE(got == name);
    }
  }
};

TEST_CASE("downloads in flight are limited in number and in bytes, and no file is downloaded twice") {
  const auto max_in_flight = [](const std::vector<std::uint64_t>& sizes) {
    counted_downloads repository;
    repository.sizes = sizes;
    repository.read_all();
    CHECK(repository.started == sizes.size());
    return repository.max_in_flight;
  };
  constexpr auto limit = download_queue::max_bytes;
  CHECK(max_in_flight(std::vector<std::uint64_t>(300, 0)) == 8);
  CHECK(max_in_flight({limit - 1, 1}) == 2);
  CHECK(max_in_flight({limit - 1, 2}) == 1);
  CHECK(max_in_flight({1, UINT64_MAX, 1}) == 1);
}

TEST_CASE_FIXTURE(counted_downloads,
                  "a repository that refuses parallel downloads is read completely, with few failures") {
  sizes.resize(1000);
  SUBCASE("one at a time") { allowed_by_server = 1; }
  SUBCASE("four at a time") { allowed_by_server = 4; }
  read_all();
  CHECK(refused < 50);
}

TEST_CASE_FIXTURE(counted_downloads, "parallel downloads resume after a time of failures") {
  sizes.resize(10);
  allowed_by_server = 1;
  read_all();
  allowed_by_server = SIZE_MAX;
  max_in_flight = 0;
  sizes.resize(1000);
  read_all();
  CHECK(max_in_flight == 8);
}

TEST_CASE_FIXTURE(counted_downloads, "a lost file is reported only when the reader reaches it") {
  sizes.resize(5);
  lost = "2";
  queue.announce({"0", "1", "2", "3", "4"});
  queue.get("0");
  queue.get("1");
  CHECK_THROWS_WITH(queue.get("2"), "2 is lost");
}

}  // namespace
}  // namespace troupe::backup
