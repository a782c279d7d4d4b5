// The queue of what goes by itself, against a search of the whole tree.

#include <doctest/doctest.h>

#include <algorithm>
#include <map>
#include <random>

#include "schema/expiring.hpp"
#include "tests/cluster/tree/transactions.hpp"

using namespace troupe;
using namespace troupe::tree;
using namespace troupe::tree::test;

namespace {

struct expected {
  session_id owner = 0;
  std::int64_t mtime = 0;
  int children = 0, creates = 0;
  std::int32_t version = 0;
  zxid_t emptied = 0;

  bool due(std::int64_t now, std::int64_t unused_timeout_ms, zxid_t emptied_by) const {
    if (children > 0) return false;
    if (is_ttl_owner(owner)) return mtime + ttl_of(owner) < now;
    return creates > 0 ? emptied <= emptied_by : unused_timeout_ms > 0 && mtime + unused_timeout_ms < now;
  }
};

void check(const database& db, const std::map<std::string, expected>& all, std::int64_t now) {
  const auto unused_timeout_ms = now % 3 * 100;
  const auto emptied_by = db.zxid() - now % 50;
  std::vector<std::string> wanted;
  for (auto& [path, one] : all)
    if (one.due(now, unused_timeout_ms, emptied_by)) wanted.push_back(path);
  auto got = db.due(now, SIZE_MAX, unused_timeout_ms, emptied_by);
  std::sort(got.begin(), got.end());
  REQUIRE(got == wanted);
  if (!wanted.empty()) CHECK(db.due(now, 1, unused_timeout_ms, emptied_by).size() == 1);
}

}  // namespace

TEST_CASE("what is due is found after any sequence of changes, and after a checkpoint") {
  std::mt19937 random(7);
  auto pick = [&](int n) { return static_cast<int>(random() % static_cast<unsigned>(n)); };
  database db;
  applier apply(db);
  std::map<std::string, expected> all;
  std::int32_t creates_of_root = 0;
  std::int64_t now = 1'000;
  zxid_t zxid = 0;
  for (int step = 0; step < 3'000; ++step) {
    now += pick(20);
    auto path = "/n" + std::to_string(pick(60));
    auto it = all.find(path);
    if (it == all.end()) {
      auto owner = pick(3) == 0 ? container_owner : ttl_owner(1 + pick(500));
      apply(++zxid, now, {create_node(path, "", ++creates_of_root, owner)});
      all[path] = {owner, now};
    } else if (auto& one = it->second; pick(3) == 0) {
      apply(++zxid, now, {set_data(path, std::string(static_cast<std::size_t>(pick(300)), 'x'), ++one.version)});
      one.mtime = now;
    } else if (one.children == 0 && pick(2) == 0) {
      apply(++zxid, now, {create_node(path + "/child", "", ++one.creates)});
      one.children = 1;
    } else if (one.children == 1) {
      apply(++zxid, now, {delete_node(path + "/child")});
      one.children = 0;
      one.emptied = zxid;
    } else {
      apply(++zxid, now, {delete_node(path)});
      all.erase(it);
    }
    check(db, all, now);
  }
  database copy;
  for (auto& entry : db.take_delta().entries) copy.load(entry);
  copy.loaded(db.zxid());
  for (auto later : {0, 100, 1'000}) check(copy, all, now + later);
}
