// Watches of every kind against a model that looks at each of them for each change, over reconnects.

#include <random>
#include <set>

#include "tests/cluster/watch/watching.hpp"

namespace troupe::test {

namespace {

struct model {
  std::set<std::string> data, child, persistent, recursive;  ///< paths
  std::set<std::string> tree;

  static std::string parent_of(const std::string& path) {
    return path.rfind('/') == 0 ? "/" : path.substr(0, path.rfind('/'));
  }
  bool below_a_recursive_one(std::string path) const {
    for (;; path = parent_of(path)) {
      if (recursive.count(path)) return true;
      if (path == "/") return false;
    }
  }
  /// What the watching client is told, in order.
  void happens(const std::string& what, const std::string& path, lines& told) {
    bool hit = data.erase(path) > 0;
    if (what == "deleted") hit = child.erase(path) > 0 || hit;
    if (hit || persistent.count(path) || below_a_recursive_one(path)) told.push_back(what + " " + path);
    if (what == "changed") return;
    auto parent = parent_of(path);
    hit = child.erase(parent) > 0;
    if (hit || persistent.count(parent)) told.push_back("children " + parent);
  }
};

struct run : watching {
  std::mt19937 random;
  model expected;

  explicit run(unsigned seed) : random(seed) {}

  unsigned pick(unsigned n) { return random() % n; }
  std::string any_path() {
    static const char* names[] = {"/a", "/a/b", "/a/b/c", "/a/d", "/ab", "/e"};
    return names[pick(6)];
  }

  void write_something(lines& told) {
    auto path = any_path();
    auto& tree = expected.tree;
    if (!tree.count(path)) {
      auto parent = model::parent_of(path);
      if (parent != "/" && !tree.count(parent)) path = parent;  // "/a" or "/a/b": its own parent may be missing
      if (path == "/a/b" && !tree.count("/a")) path = "/a";
      if (tree.count(path)) return;
      tree.insert(path);
      writer.send(op::create, create_body(path));
      expected.happens("created", path, told);
    } else if (auto next = tree.upper_bound(path + "/"); next != tree.end() && next->starts_with(path + "/")) {
      writer.send(op::set_data, set_body(path, "x"));
      expected.happens("changed", path, told);
    } else {
      tree.erase(path);
      writer.send(op::del, path_version(path));
      expected.happens("deleted", path, told);
    }
    e.commit();
  }

  void watch_something(client& reader) {
    auto path = any_path();
    switch (pick(6)) {
      case 0:
        reader.send(op::exists, path_watch(path, true));
        expected.data.insert(path);
        break;
      case 1:
        reader.send(op::get_children, path_watch(path, true));
        if (expected.tree.count(path)) expected.child.insert(path);
        break;
      case 2:
        reader.send(op::add_watch, path_version(path, persistent));
        expected.persistent.insert(path);
        break;
      case 3:
        reader.send(op::add_watch, path_version(path, recursive));
        expected.recursive.insert(path);
        break;
      case 4:
        reader.send(op::remove_watches, path_version(path, of_persistent));
        expected.persistent.erase(path);
        break;
      default:
        reader.send(op::remove_watches, path_version(path, of_any));
        for (auto* table : {&expected.data, &expected.child, &expected.persistent, &expected.recursive})
          table->erase(path);
        break;
    }
    e.commit();
    got[reader.conn()].clear();
  }
};

}  // namespace

TEST_CASE("every change reaches whoever watches for it, once and in order, also while its client is away") {
  for (unsigned seed = 1; seed <= 60; ++seed) {
    CAPTURE(seed);
    run r(seed);
    auto reader = std::make_unique<client>(r.e);
    reader->connect();
    r.got.clear();
    for (int step = 0; step < 150; ++step) {
      if (r.pick(4) == 0) r.watch_something(*reader);
      auto away = r.pick(10) == 0;
      auto since = r.e.db().zxid();
      if (away) {
        reader->lost();
        r.expected.data.clear();
        r.expected.child.clear();
      }
      lines told;
      for (auto n = away ? r.pick(8) : 1; n; --n) r.write_something(told);
      if (away) {
        reader = std::make_unique<client>(r.e);
        reader->connect();
        r.got.clear();
        auto list = [](const std::set<std::string>& s) { return std::vector<std::string>(s.begin(), s.end()); };
        body b;
        b.i64(since).paths({}).paths({}).paths({}).paths(list(r.expected.persistent)).paths(list(r.expected.recursive));
        reader->send(op::set_watches2, b);
        told.emplace_back("ok");
      }
      REQUIRE(r.take(*reader) == told);
    }
  }
}

}  // namespace troupe::test
