// The power fails at every operation of a replacement or a resync, and again in the start that follows.
#include <set>

#include "fixture.hpp"
#include "persistence/directory/founding.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/repair/healing.hpp"

using namespace troupe;
using namespace troupe::sim;

namespace {

persistence::storage_settings one_of_three() {
  auto settings = node_with(8192);
  settings.decides_alone = false;
  settings.heals = true;
  return settings;
}

void write_old_data(disk& device) {
  const auto opened = open_storage(device, one_of_three());
  establish(*opened.log, 1);
  write(*opened.log, {records(1, 1, 5)});
  persistence::write_mark(one_of_three().directory, "old", device.medium());
}

void replace_by_new_data(disk& device) {
  const auto fill = [](persistence::state_store& state) {
    auto delta = tree::database().take_delta();
    delta.zxid = make_zxid(7, 1);
    state.write(delta);
    return persistence::lineage{{0xb}, "new"};
  };
  persistence::found_directory({.where = one_of_three(), .epoch = 7, .replace = true}, fill, device.medium());
}

persistence::storage start_node(disk& device) {
  persistence::adopt_next_data(one_of_three().directory, device.medium());
  return open_storage(device, one_of_three());
}

/// False if the work has ended before that operation.
bool is_cut_off(disk& device, std::uint64_t operation, const std::function<void(disk&)>& work) try {
  device.crash_at(operation, crash::power);
  work(device);
  device.heal();
  return false;
} catch (const crashed&) {
  return true;
}

persistence::directory_state files_on(disk& device, const std::filesystem::path& folder = one_of_three().directory) {
  return persistence::read_directory(folder, device.medium());
}

}  // namespace

TEST_CASE(
    "after power failures in a replacement, a node has all of its old data, or all of the new and the old aside") {
  std::set<std::string> outcomes;
  bool was_cut = true;
  for (std::uint64_t first = 1; was_cut; ++first) {
    for (std::uint64_t second = 1; second <= 20; ++second) {
      CAPTURE(first);
      CAPTURE(second);
      seeded_disk seeded(first * 100 + second);
      write_old_data(seeded.d);
      was_cut = is_cut_off(seeded.d, first, replace_by_new_data);
      is_cut_off(seeded.d, second, start_node);
      const auto opened = start_node(seeded.d);
      const auto mark = *files_on(seeded.d).mark;
      outcomes.insert(mark.text());
      REQUIRE(opened.healing.empty());
      REQUIRE(opened.log->state().last == (mark == "new" ? make_zxid(7, 1) : make_zxid(1, 5)));
      if (mark != "new") continue;
      const auto aside = files_on(seeded.d, persistence::last_set_aside(one_of_three().directory, seeded.d.medium()));
      REQUIRE((aside.has_log && aside.has_checkpoint && aside.has_identity && *aside.mark == "old"));
    }
  }
  CHECK(outcomes == std::set<std::string>{"new", "old"});
}

TEST_CASE("after a power failure in a restore into an empty directory, a node refuses it or has all of the data") {
  std::size_t refusals = 0;
  for (std::uint64_t operation = 2;; ++operation) {
    CAPTURE(operation);
    seeded_disk seeded(operation);
    if (!is_cut_off(seeded.d, operation, replace_by_new_data)) break;
    if (!files_on(seeded.d).has_next_data && !files_on(seeded.d).has_identity) {
      REQUIRE(has(refusal([&] { start_node(seeded.d); }), "did not finish"));
      ++refusals;
      replace_by_new_data(seeded.d);
    }
    REQUIRE(start_node(seeded.d).log->state().last == make_zxid(7, 1));
    REQUIRE(*files_on(seeded.d).mark == "new");
  }
  CHECK(refusals != 0);
}

TEST_CASE("a resync leaves no file of its own, and ends the loss of data until the next corruption") {
  const auto directory = one_of_three().directory;
  disk device{std::mt19937_64(1)};
  const auto corrupt = [&] {
    persistence::note_damage(directory, persistence::damage::beyond_mending, device.medium());
  };
  SUBCASE("before the first start") {}
  SUBCASE("during a repair") {
    start_node(device);
    corrupt();
    REQUIRE(start_node(device).lost);
  }
  device.medium().replace(directory / persistence::resync_file, "");
  CHECK_FALSE(start_node(device).lost);
  CHECK_FALSE(start_node(device).lost);
  CHECK_FALSE(files_on(device, directory / "damaged").wants_resync);
  const std::vector<zab::persist_op> enters_epoch{zab::set_accepted_epoch{1}, zab::set_current_epoch{1}};
  start_node(device).log->write(enters_epoch);
  corrupt();
  CHECK(start_node(device).lost);
}

TEST_CASE("after a power failure in a resync, a node belongs to no ensemble, and has its old data aside") {
  const auto directory = one_of_three().directory;
  bool was_cut = true;
  for (std::uint64_t operation = 1; was_cut; ++operation) {
    CAPTURE(operation);
    seeded_disk seeded(operation);
    write_old_data(seeded.d);
    seeded.d.medium().replace(directory / persistence::resync_file, "");
    was_cut = is_cut_off(seeded.d, operation, start_node);
    const auto opened = start_node(seeded.d);
    REQUIRE((!opened.lost && opened.log->state().last == 0));
    REQUIRE(files_on(seeded.d).mark->empty());
    const auto aside = files_on(seeded.d, directory / "damaged");
    REQUIRE((aside.has_log && aside.has_checkpoint && *aside.mark == "old"));
  }
}
