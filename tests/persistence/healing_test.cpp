#include "persistence/repair/healing.hpp"

#include "fixture.hpp"
#include "persistence/directory/small_files.hpp"
#include "persistence/lmdb/lmdb_env.hpp"
#include "persistence/repair/survivors.hpp"
#include "schema/flat_message.hpp"

using namespace troupe;
using namespace troupe::persistence;
namespace fs = std::filesystem;

namespace {

storage_settings one_of_several(const fs::path& directory) {
  auto s = small_directory(directory);
  s.decides_alone = false;
  s.heals = true;
  return s;
}

/// Of an ensemble of level 2: a checkpoint of 1.5, a log up to 1.9.
void make_data(const storage_settings& s) {
  auto st = open_storage(s);
  establish(*st.log, 1);
  write(*st.log, {records(1, 1, 9)});
  auto delta = st.database->take_delta();
  delta.zxid = make_zxid(1, 5);
  st.state->write(delta);
}

/// LMDB leaves former versions of pages behind, so that the text stands in several places.
void spoil_record(const fs::path& directory, std::uint32_t counter) {
  const auto file = directory / "log" / "data.mdb";
  const auto text = payload_of(make_zxid(1, counter), 0);
  const auto bytes = slurp(file);
  REQUIRE(bytes.find(text) != std::string::npos);
  for (auto at = bytes.find(text); at != std::string::npos; at = bytes.find(text, at + 1))
    overwrite(file, at + 3, std::string(1, static_cast<char>(bytes[at + 3] ^ 4)));
}

void spoil_checkpoint(const fs::path& directory) {
  const auto file = directory / "state" / "data.mdb";
  overwrite(file, 0, std::string(fs::file_size(file), '\0'));
}

void enter_epoch(const storage_settings& s, epoch_t epoch) {
  auto st = open_storage(s);
  establish(*st.log, epoch);
}

}  // namespace

TEST_CASE("a damaged checkpoint is set aside, and the node has lost what it had until it enters an epoch") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  spoil_checkpoint(s.directory);
  {
    auto st = open_storage(s);
    CHECK(st.lost);
    CHECK(has(st.healing, "set its log and checkpoint aside"));
    CHECK(st.log->state().last == 0);
  }
  CHECK(fs::exists(s.directory / "damaged" / "log" / "data.mdb"));
  CHECK(fs::exists(s.directory / "damaged" / "state" / "data.mdb"));
  CHECK(state_of(open_storage(s)).lost);
  enter_epoch(s, 7);
  CHECK(!open_storage(s).lost);
  CHECK(!fs::exists(s.directory / "recovering"));
}

TEST_CASE("what was set aside stays until the node has been whole again") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  spoil_checkpoint(s.directory);
  open_storage(s);
  const auto first = slurp(s.directory / "damaged" / "log" / "data.mdb");
  spoil_checkpoint(s.directory);  // of a node that has nothing of its own
  CHECK(open_storage(s).lost);
  CHECK(slurp(s.directory / "damaged" / "log" / "data.mdb") == first);
  enter_epoch(s, 7);
  spoil_checkpoint(s.directory);
  CHECK(open_storage(s).lost);
  CHECK(slurp(s.directory / "damaged" / "log" / "data.mdb") != first);
}

TEST_CASE("records behind the checkpoint that can't be read are named, and whole again once others gave them back") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  for (std::uint32_t counter : {7u, 9u}) spoil_record(s.directory, counter);
  const std::vector<zxid_t> damaged{make_zxid(1, 7), make_zxid(1, 9)};
  {
    auto st = open_storage(s);
    CHECK(!st.lost);
    CHECK(state_of(st).damaged == damaged);
    auto found = st.log->find(std::vector{make_zxid(1, 7), make_zxid(1, 8)}, 1 << 20);
    CHECK(found.missing == std::vector{make_zxid(1, 7)});
    CHECK(found.records.size() == 1);
    write(*st.log, {zab::mend_records{{records(1, 7, 7).records.front(), records(1, 9, 9).records.front()}}});
  }
  auto st = open_storage(s);
  CHECK(st.damaged.empty());
  CHECK(st.log->read(make_zxid(1, 5), 1 << 20).records.size() == 4);
}

TEST_CASE("damaged records that the checkpoint covers are trimmed away, once somebody has met them") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  spoil_record(s.directory, 3);
  CHECK(open_storage(s).log->state().base == 0);  // nobody looks there at a start
  note_damage(s.directory, damage::suspected);
  auto st = open_storage(s);
  CHECK(has(st.healing, "trimmed corrupt records"));
  CHECK(!st.lost);
  CHECK(st.log->state().base == make_zxid(1, 5));
  CHECK(!fs::exists(s.directory / "suspect"));
}

TEST_CASE(
    "a node that meets damage twice, of which nothing is found, begins anew; so does one whose data nobody can mend") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  note_damage(s.directory, damage::suspected);
  CHECK(!open_storage(s).lost);
  note_damage(s.directory, damage::suspected);
  CHECK(open_storage(s).lost);
  enter_epoch(s, 7);
  note_damage(s.directory, damage::beyond_mending);
  CHECK(open_storage(s).lost);
}

int count_earlier_resyncs(const fs::path& directory) {
  int count = 0;
  for (const auto& entry : fs::directory_iterator(directory))
    if (entry.path().filename().string().starts_with("damaged-2") && fs::exists(entry.path() / "log" / "data.mdb"))
      ++count;
  return count;
}

TEST_CASE("a node that discards its data for a snapshot has lost it, and keeps the data from before a resync") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  note_damage(s.directory, damage::beyond_mending);
  enter_epoch(s, 7);
  CHECK(has(discard_stores(s.directory, system_volume()), "deleted the corrupt copy"));
  CHECK(!fs::exists(s.directory / "damaged"));

  enter_epoch(s, 8);
  system_medium().open(s.directory / resync_file, medium::mode::truncate);
  enter_epoch(s, 9);
  discard_stores(s.directory, system_volume());
  s.min_free_bytes = std::size_t{1} << 60;  // The disk may still be low.
  CHECK(open_storage(s).lost);
  CHECK(count_earlier_resyncs(s.directory) == 1);
}

TEST_CASE("a start keeps the data that release 0.11.0 had decided to discard") {
  scratch dir;
  const auto s = one_of_several(dir.path / "data");
  make_data(s);
  note_damage(s.directory, damage::superseded);
  const auto opened = open_storage(s);
  CHECK_FALSE(opened.lost);
  CHECK(opened.log->state().last == make_zxid(1, 9));
  CHECK_FALSE(fs::exists(s.directory / suspicion_file));
}

TEST_CASE("the records of a lost row at the end of an epoch are wanted from others, or trimmed") {
  scratch dir;
  const auto s = one_of_several(dir.path / "data");
  make_data(s);
  const auto lost = records(1, 10, 11);
  bool is_checkpointed = false;
  SUBCASE("after the checkpoint") {}
  SUBCASE("up to the checkpoint") { is_checkpointed = true; }
  {
    auto st = open_storage(s);
    write(*st.log, {lost, zab::set_accepted_epoch{2}, zab::set_current_epoch{2}});
    capnp::MallocMessageBuilder message;
    message.initRoot<wire::Transaction>().setPreviousZxid(make_zxid(1, 11));
    write(*st.log, {zab::append_records{{{make_zxid(2, 1), wire::flatten(message)}}}});
    auto delta = st.database->take_delta();
    delta.zxid = make_zxid(1, 11);
    if (is_checkpointed) st.state->write(delta);
  }
  {
    lmdb_env env(s.directory / "log", s.map_size_bytes, {"records", "epochs"});
    const auto txn = env.begin(table_txn::mode::write);
    txn->erase(0, static_cast<std::uint64_t>(make_zxid(1, 11)));
    txn->commit();
  }
  CHECK_THROWS_AS(open_storage(s).log->read(make_zxid(1, 9), SIZE_MAX), data_damage);
  note_damage(s.directory, damage::suspected);
  const auto st = open_storage(s);
  CHECK_FALSE(st.lost);
  if (!is_checkpointed) {
    CHECK(st.damaged == std::vector{make_zxid(1, 10), make_zxid(1, 11)});
    write(*st.log, {zab::mend_records{lost.records}});
  }
  CHECK(st.log->read(st.log->state().base, SIZE_MAX).records.size() == (is_checkpointed ? 1 : 12));
}

TEST_CASE("later resyncs and repairs keep the data from before each resync") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  for (const epoch_t epoch : {7U, 8U}) {
    system_medium().open(s.directory / resync_file, medium::mode::truncate);
    enter_epoch(s, epoch);
    open_storage(s);
  }
  CHECK(count_earlier_resyncs(s.directory) == 1);
  spoil_checkpoint(s.directory);
  CHECK(has(open_storage(s).healing, "has moved to"));
  CHECK(count_earlier_resyncs(s.directory) == 2);
}

TEST_CASE("an identity that can't be read takes all with it") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  overwrite(s.directory / "identity", 0, std::string(4100, 'x'));
  CHECK(open_storage(s).lost);
  CHECK(fs::exists(s.directory / "damaged" / "identity"));
  CHECK(fs::exists(s.directory / "damaged" / "log" / "data.mdb"));
}

TEST_CASE("a node that is alone refuses damaged data, and leaves them as they are") {
  scratch dir;
  auto s = one_of_several(dir.path / "data");
  make_data(s);
  spoil_checkpoint(s.directory);
  const auto before = slurp(s.directory / "log" / "data.mdb");
  s.heals = false;
  CHECK(!refusal([&] { open_storage(s); }).empty());
  CHECK(slurp(s.directory / "log" / "data.mdb") == before);
  CHECK(!fs::exists(s.directory / "damaged"));
}

TEST_CASE("recovery keeps the transactions before a corrupt block of the journal") {
  scratch running;
  scratch crashed;
  const auto node = open_storage(small_directory(running.path));
  establish(*node.log, 1);
  for (std::uint32_t i = 1; i <= 5; ++i) write(*node.log, {records(1, i, i)});
  fs::copy(running.path, crashed.path, fs::copy_options::recursive);
  overwrite(crashed.path / "log" / "journal", 3 * journal::alignment + 50, "?");
  const survivors found({crashed.path});
  CHECK(found.newest().last == make_zxid(1, 3));
  CHECK(has(found.newest().trouble.at(0), "is corrupt"));
}
