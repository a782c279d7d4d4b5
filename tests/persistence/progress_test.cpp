#include "base/progress.hpp"

#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>

#include "fixture.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/directory/storage.hpp"
#include "persistence/repair/survivors.hpp"
#include "schema/records.capnp.h"
#include "simulator/disk/memory_store.hpp"

using namespace troupe;
using namespace troupe::persistence;

namespace {

/// The parts of the whole that some work told of.
struct told_parts {
  std::vector<double> parts;
  progress told = [this](std::uint64_t done, std::uint64_t of) {
    parts.push_back(static_cast<double>(done) / static_cast<double>(of));
  };

  void check_that_they_lead_to_the_end() const {
    REQUIRE(parts.size() >= 2);
    CHECK(std::is_sorted(parts.begin(), parts.end()));
    CHECK(parts.front() < 1);
    CHECK(parts.back() == doctest::Approx(1));
  }
};

shared_bytes empty_transaction() {
  capnp::MallocMessageBuilder message;
  message.initRoot<wire::Transaction>();
  const auto words = capnp::messageToFlatArray(message);
  return shared_bytes::copy_of({words.asChars().begin(), words.asChars().size()});
}

}  // namespace

TEST_CASE("whoever reads the files of a stopped node is told how far that has come") {
  const scratch place;
  {
    auto node = open_storage(small_directory(place.path));
    establish(*node.log, 1);
    log_records some;
    for (std::uint32_t counter = 1; counter <= 4; ++counter)
      some.push_back({make_zxid(1, counter), empty_transaction()});
    write(*node.log, {zab::append_records{some}});
    auto delta = node.database->take_delta();
    delta.zxid = make_zxid(1, 1);
    node.state->write(delta);
  }
  told_parts reading;
  SUBCASE("its tree") { stopped_directory(place.path).tree_at(make_zxid(1, 4), reading.told); }
  SUBCASE("what is left of it") { survivors({place.path}).rebuild(reading.told); }
  reading.check_that_they_lead_to_the_end();
}
