#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "cluster/tree/compact_row.hpp"
#include "cluster/tree/hold.hpp"
#include "cluster/tree/made_znodes.hpp"
#include "cluster/tree/node_row.hpp"
#include "tests/cluster/tree/model.hpp"

using namespace troupe;
using namespace troupe::tree;
using namespace troupe::tree::test;

namespace {

using key = std::pair<table, std::uint64_t>;

/// What a state store keeps.
struct store {
  std::map<key, std::string> entries;
  zxid_t zxid = 0;

  void write(const state_delta& delta) {
    std::set<key> seen;
    for (auto& e : delta.entries) {
      REQUIRE(seen.emplace(e.where, e.key).second);
      if (e.value.empty())
        REQUIRE(entries.erase({e.where, e.key}) == 1);  // what was never stored is never erased
      else
        entries[{e.where, e.key}] = e.value;
    }
    zxid = delta.zxid;
  }
  void load_into(database& db) const {
    for (auto where : {table::meta, table::acls, table::nodes, table::sessions})
      for (auto& [k, value] : entries)
        if (k.first == where) db.load({where, k.second, value});
    db.loaded(zxid);
  }
};

/// The same row as a StateNode, which older data has. Cap'n Proto also allows each text in a segment of its own.
std::string as_long_row(const std::string& compact, bool in_segments) {
  const auto from = read_compact_row(compact).value();
  capnp::MallocMessageBuilder message(in_segments ? 1 : 1024, capnp::AllocationStrategy::FIXED_SIZE);
  auto row = message.initRoot<wire::StateNode>();
  row.setParent(from.parent);
  row.setName(std::string(from.name).c_str());
  if (from.data.data() != nullptr) row.setData(wire::as_data(from.data));
  row.setAcl(from.acl);
  row.setCzxid(from.czxid);
  row.setMzxid(from.mzxid);
  row.setPzxid(from.pzxid);
  row.setCtimeMs(from.ctime_ms);
  row.setMtimeMs(from.mtime_ms);
  row.setVersion(from.version);
  row.setCreates(from.creates);
  row.setAversion(from.aversion);
  row.setEphemeralOwner(from.owner);
  const auto flat = capnp::messageToFlatArray(message);
  const auto bytes = flat.asChars();
  return {bytes.begin(), bytes.size()};
}

std::string error_of_loading(const store& s) {
  database db;
  try {
    s.load_into(db);
  } catch (const std::runtime_error& e) {
    return e.what();
  }
  return {};
}

bool says(const std::string& error, const char* what) { return error.find(what) != error.npos; }

/// A store with a session 7, its ephemeral /a/e, and an ACL.
store small_store() {
  database db;
  applier apply(db);
  auto a = create_node("/a", "data", 1);
  a.acl = acl_of_user("u");
  apply(5, 1, {open_session(7, 100), a, create_node("/a/e", "", 1, 7)});
  store s;
  s.write(db.take_delta());
  return s;
}

void raise_level(database& db, zxid_t zxid, level_t level) {
  capnp::MallocMessageBuilder message;
  auto transaction = message.initRoot<wire::Transaction>();
  transaction.initChanges(1)[0].setRaiseLevel(level);
  std::vector<applied_change> done;
  db.apply(zxid, transaction.asReader(), done);
}

bool is_compact(const std::string& row) { return read_compact_row(row).has_value(); }

}  // namespace

TEST_CASE("checkpoints taken in slices load into a database that is equal, and that goes on as the first one does") {
  for (std::uint64_t seed : {2, 3, 4}) {
    auto db = std::make_unique<database>();
    auto copy = std::make_unique<database>();
    store s;
    model m;
    random_steps random(m, seed);
    bool has_copy = false;
    for (zxid_t z = 1; z <= 6000; ++z) {
      const auto steps = random.next(z, z);
      applier{*db}(z, z, steps);
      if (has_copy) applier{*copy}(z, z, steps);
      if (has_copy) REQUIRE(copy->sum() == db->sum());
      if (z % 50 == 0 || z % 173 == 0) {
        const auto announced = db->delta_size();
        const auto delta = db->take_delta();
        REQUIRE(delta.entries.size() == announced);
        s.write(delta);
        REQUIRE(db->delta_size() == 0);
      }
      if (z % 1500 == 0) {
        if (has_copy) check_equal(*copy, m);
        copy = std::make_unique<database>();
        s.load_into(*copy);
        REQUIRE(copy->zxid() == z);
        REQUIRE(copy->sum() == db->sum());
        REQUIRE(copy->delta_size() == 0);
        check_equal(*copy, m);
        // The loaded one takes over: from here its deltas move the checkpoint.
        std::swap(db, copy);
        has_copy = true;
      }
    }
    s.write(db->take_delta());
    database last;
    s.load_into(last);
    check_equal(last, m);
  }
}

TEST_CASE("the first delta of a new database holds all of it") {
  database db;
  CHECK(db.delta_size() == 5);  // four znodes and the next serial
  store s;
  s.write(db.take_delta());
  CHECK(s.entries.size() == 5);
  database other;
  s.load_into(other);
  check_equal(other, model{});
  CHECK(other.take_delta().entries.empty());
}

TEST_CASE("a znode or session that comes and goes between two checkpoints leaves no trace in the delta") {
  database db;
  applier apply(db);
  db.take_delta();
  apply(1, 1, {open_session(1, 1), create_node("/a", "", 1, 1), delete_node("/a"), close_session(1)});
  const auto delta = db.take_delta();
  REQUIRE(delta.entries.size() == 2);  // the next serial, and the root with its counter
  CHECK(delta.entries[0].where == table::meta);
  CHECK(delta.entries[1].key == 1);
  CHECK_FALSE(delta.entries[1].value.empty());
}

TEST_CASE("a serial is not used again after its znode is gone and the node has restarted") {
  database db;
  applier apply(db);
  apply(1, 1, {create_node("/a", "", 1)});
  store s;
  s.write(db.take_delta());
  apply(2, 1, {delete_node("/a")});
  s.write(db.take_delta());
  database again;
  s.load_into(again);
  applier{again}(3, 1, {create_node("/b", "", 2)});
  std::uint64_t largest = 0;
  for (auto& e : again.take_delta().entries)
    if (e.where == table::nodes) largest = std::max(largest, e.key);
  CHECK(largest == 6);  // 1 to 4 are built in, 5 was /a
}

TEST_CASE("a checkpoint that cannot be right is refused with what is wrong") {
  const auto good = small_store();
  CHECK(error_of_loading(good).empty());

  auto s = good;
  s.entries.erase({table::nodes, 1});
  CHECK(says(error_of_loading(s), "parent is missing"));
  s = good;
  s.entries.erase({table::nodes, 5});
  CHECK(says(error_of_loading(s), "parent is missing"));
  s = good;
  s.entries.erase({table::sessions, 7});
  CHECK(says(error_of_loading(s), "/a/e belongs to session 7"));
  s = good;
  s.entries.erase({table::acls, 1});
  CHECK(says(error_of_loading(s), "ACL 1, which is missing"));
  s = good;
  s.entries[{table::nodes, 9}] = s.entries[{table::nodes, 5}];
  CHECK(says(error_of_loading(s), "a second /a"));
  s = good;
  s.entries[{table::nodes, 9}] = s.entries[{table::nodes, 1}];
  CHECK(says(error_of_loading(s), "a second root"));
  s = good;
  s.entries[{table::nodes, 5}] = "";
  CHECK(says(error_of_loading(s), "nodes 5: a value of 0 bytes"));
  s = good;
  s.entries[{static_cast<table>(9), 1}] = "";
  database db;
  CHECK_THROWS_AS(db.load({static_cast<table>(9), 1, "12345678"}), std::runtime_error);
}

TEST_CASE("a znode whose row does not tell of children can have some") {
  auto s = small_store();
  s.entries[{table::nodes, 20}] =
      compact_row_of({.parent = 1, .name = "b", .data = "", .czxid = 1, .mzxid = 1, .pzxid = 1});
  s.entries[{table::nodes, 21}] =
      compact_row_of({.parent = 20, .name = "c", .data = "", .czxid = 1, .mzxid = 1, .pzxid = 1});
  s.entries[{table::nodes, 22}] =
      compact_row_of({.parent = 21, .name = "d", .data = "", .czxid = 1, .mzxid = 1, .pzxid = 1});
  database db;
  s.load_into(db);
  REQUIRE(db.find("/b/c/d") != nullptr);
  CHECK(db.descendants_of(*db.find("/b")) == 2);
}

TEST_CASE("rows lead to the same tree in any form, and made by others in parts") {
  model m;
  random_steps random(m, 9);
  database db;
  applier apply(db);
  for (zxid_t z = 1; z <= 3000; ++z) apply(z, z, random.next(z, z));
  store s;
  s.write(db.take_delta());

  auto other_form = s;
  for (auto& [k, value] : other_form.entries)
    if (k.first == table::nodes) value = as_long_row(value, k.second % 2 == 0);
  CHECK(other_form.entries != s.entries);
  database again;
  other_form.load_into(again);
  CHECK(again.sum() == db.sum());
  check_equal(again, m);

  database of_parts;
  const std::array memory{std::make_shared<slabs>(), std::make_shared<slabs>(true)};
  std::size_t rows = 0;
  made_znodes part(memory[0]);
  for (auto& [k, value] : s.entries) {
    if (k.first != table::nodes) {
      of_parts.load({k.first, k.second, value});
      continue;
    }
    part.add(k.second, value);
    if (++rows % 50 == 0) of_parts.load(std::exchange(part, made_znodes(memory[rows / 50 % 2])));
  }
  of_parts.load(std::move(part));
  of_parts.loaded(s.zxid);
  CHECK(of_parts.sum() == db.sum());
  check_equal(of_parts, m);
  for (zxid_t z = 3001; z <= 6000; ++z) {
    const auto steps = random.next(z, z);
    apply(z, z, steps);
    applier{of_parts}(z, z, steps);
  }
  CHECK(of_parts.sum() == db.sum());
  check_equal(of_parts, m);
}

TEST_CASE("a value that is cut or overwritten loads or is refused, and never does anything else") {
  const auto good = small_store();
  std::mt19937_64 random(5);
  int refused = 0;
  for (auto& [k, value] : good.entries) {
    for (std::size_t n = 0; n < value.size(); ++n) {
      auto s = good;
      s.entries[k].resize(n);
      refused += !error_of_loading(s).empty();
      s = good;
      s.entries[k][n] = static_cast<char>(random());
      refused += !error_of_loading(s).empty();
    }
  }
  CHECK(refused > 300);
}

TEST_CASE("the ensemble's level outlives a checkpoint, and one of the first level has no row that is new") {
  database db;
  store s;
  s.write(db.take_delta());
  for (auto& [k, value] : s.entries) CHECK((k.first != table::meta || k.second == 1));

  raise_level(db, 3, 2);
  CHECK(db.delta_size() == 1);
  s.write(db.take_delta());
  CHECK(db.delta_size() == 0);

  database later;
  s.load_into(later);
  CHECK(later.level() == 2);
  CHECK(later.delta_size() == 0);
  CHECK_THROWS_AS(raise_level(later, 4, 2), std::logic_error);  // it only grows
}

TEST_CASE("rows are compact at every level, and a checkpoint with both forms loads intact") {
  model m;
  random_steps random(m, 11);
  database db;
  for (zxid_t zxid = 1; zxid <= 3000; ++zxid) applier{db}(zxid, zxid, random.next(zxid, zxid));
  REQUIRE(db.level() == first_level);
  store s;
  s.write(db.take_delta());
  for (auto& [key, value] : s.entries) {
    if (key.first != table::nodes) continue;
    REQUIRE(is_compact(value));
    if (key.second % 2 == 0) value = as_long_row(value, false);
  }

  database later;
  s.load_into(later);
  CHECK(later.sum() == db.sum());
  check_equal(later, m);
}

TEST_CASE("a checkpoint keeps the secret password of a session, and that a hold has waived it") {
  const std::string secret = "0123456789abcdef";
  database db;
  store saved;
  const auto apply_and_reload = [&](zxid_t zxid, const auto& fill) {
    capnp::MallocMessageBuilder message;
    auto transaction = message.initRoot<wire::Transaction>();
    fill(transaction.initChanges(1)[0]);
    std::vector<applied_change> done;
    db.apply(zxid, transaction.asReader(), done);
    saved.write(db.take_delta());
    database loaded;
    saved.load_into(loaded);
    const auto* info = loaded.find_session(7);
    REQUIRE(info != nullptr);
    CHECK(std::ranges::equal(info->secret.value(), secret));
    return info->secret_is_waived;
  };
  CHECK_FALSE(apply_and_reload(1, [&](wire::Change::Builder change) {
    auto opened = change.initOpenSession();
    opened.setSession(7);
    opened.setSecret(wire::as_data(secret));
  }));
  CHECK(apply_and_reload(2, [](wire::Change::Builder change) {
    change.setPath(std::string(hold_path).c_str());
    change.initCreate().setParentCreates(1);
  }));
}
