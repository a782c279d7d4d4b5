#include "actors/node/system_environment.hpp"

#include <doctest/doctest.h>

#include "tests/persistence/fixture.hpp"

namespace troupe::actors {
namespace {

TEST_CASE("a late note of the log writer does not replace the members of the ensemble that the node rejoins") {
  const persistence::scratch directory;
  zab::membership alone;
  alone.members = {{.id = 2, .address = {"zoo2", 2681}}};
  auto ensemble = alone;
  ensemble.members.push_back({.id = 3, .address = {"zoo3", 2681}});
  const system_environment env(directory.path, alone);
  const auto stored_members = [&] {
    return persistence::read_directory(directory.path).members->value_or(zab::membership{}).members.size();
  };

  env.note_members(alone);
  CHECK(stored_members() == 1);
  env.note_final_members(ensemble);
  env.note_members(alone);
  CHECK(stored_members() == 2);
}

}  // namespace
}  // namespace troupe::actors
