/// ClickHouse Keeper's extensions, against a model and at their limits.

#include <algorithm>
#include <random>
#include <set>

#include "cluster/commit/transaction_builder.hpp"
#include "harness.hpp"

using namespace troupe;
using namespace troupe::test;

namespace {

commit::settings as_keeper() {
  commit::settings s;
  s.clickhouse_keeper = true;
  return s;
}

/// The client is connected to a follower.
struct keeper_ensemble {
  keeper_ensemble() : e(2, as_keeper()), c(e, 2) {
    e.allow_level(known_level);
    c.connect();
  }
  err code(op o, std::string_view request) { return c.call(o, request).error(); }
  void create(std::string_view path, int flags = 0, const zk::acl_list& acl = open_acl) {
    REQUIRE(code(op::create, create_body(path, path, flags, acl)) == err::ok);
  }
  std::string data_of(std::string_view path) {
    return std::string(c.call(op::get_data, path_watch(path)).rest().buffer());
  }

  ensemble e;
  client c;
};

using name_set = std::set<std::string>;

name_set read_name_set(jute::reader& in) {
  name_set names;
  for (auto n = in.count(4); n != 0; --n) names.emplace(in.ustring());
  return names;
}

std::string filtered(std::string_view path, char filter, bool watch = false) {
  return path_watch(path, watch) + filter;
}

zk::stat any_stat() { return {-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1}; }

std::string stat_check(std::string_view path, const zk::stat& stat, int version = -1) {
  body request;
  zk::write(request.str(path).i32(version).w, stat);
  return request;
}

zk::acl_list everybody_may(std::int32_t permissions) { return {{permissions, {"world", "anyone"}}}; }

/// What the writes do to a tree without ACLs, one after the other.
struct keeper_model {
  struct write {
    op what;
    std::string path;
    int number;  ///< the version; of RemoveRecursive the limit; of CheckStat the number of children
  };

  int count_below(const std::string& path, bool only_children) const {
    return static_cast<int>(std::count_if(versions.begin(), versions.end(), [&](const auto& one) {
      return one.first.starts_with(path + "/") && (!only_children || one.first.find('/', path.size() + 1) == path.npos);
    }));
  }

  err run(const write& w) {
    const auto found = versions.find(w.path);
    const bool exists = found != versions.end();
    const bool has_version = exists && (w.number == -1 || w.number == found->second);
    const auto parent = w.path.substr(0, w.path.rfind('/'));
    switch (w.what) {
      case op::create_if_not_exists:
        if (!parent.empty() && !versions.contains(parent)) return err::no_node;
        versions.try_emplace(w.path, 0);
        return err::ok;
      case op::check_not_exists:
        return has_version ? err::node_exists : err::ok;
      case op::check_stat:
        if (!exists) return err::no_node;
        return w.number == -1 || w.number == count_below(w.path, true) ? err::ok : err::bad_version;
      case op::try_remove:
        if (has_version && count_below(w.path, false) == 0) versions.erase(found);
        return err::ok;
      case op::remove_recursive:
        if (exists && w.number != -1 && count_below(w.path, false) + 1 > w.number) return err::not_empty;
        std::erase_if(versions, [&](const auto& one) { return (one.first + "/").starts_with(w.path + "/"); });
        return err::ok;
      default:
        if (!exists) return err::no_node;
        if (!has_version) return err::bad_version;
        ++found->second;
        return err::ok;
    }
  }

  static std::string request_of(const write& w) {
    if (w.what == op::create_if_not_exists) return create_body(w.path);
    if (w.what == op::set_data) return set_body(w.path, "", w.number);
    if (w.what != op::check_stat) return path_version(w.path, w.number);
    auto stat = any_stat();
    stat.num_children = w.number;
    return stat_check(w.path, stat);
  }

  std::map<std::string, int> versions;
};

keeper_model::write random_keeper_write(std::mt19937& random) {
  const op ops[] = {op::check_not_exists, op::check_stat, op::try_remove, op::remove_recursive, op::set_data};
  std::string path;
  for (auto depth = 1 + random() % 3; depth != 0; --depth) path += random() % 2 ? "/a" : "/a-b";
  const auto what = random() % 2 ? op::create_if_not_exists : ops[random() % std::size(ops)];
  return {what, path, static_cast<int>(random() % 6) - 1};
}

/// The first error of a reply to these writes. Checks the form of the reply.
err outcome_of(const seen& reply, const std::vector<keeper_model::write>& writes) {
  if (reply.error() != err::ok) return reply.error();
  auto in = reply.rest();
  for (const auto& w : writes) {
    if (writes.size() > 1) {
      const auto type = static_cast<op>(in.i32());
      in.boolean();
      const auto error = static_cast<err>(in.i32());
      if (error != err::ok) return error;
      if (type == op::error) {
        in.i32();
        continue;
      }
      CHECK(type == w.what);
    }
    if (w.what == op::create_if_not_exists) CHECK(in.ustring() == w.path);
    if (w.what == op::set_data) test::read_stat(in);
  }
  CHECK(in.left() == (writes.size() > 1 ? 9U : 0U));
  return err::ok;
}

}  // namespace

TEST_CASE("Keeper's writes give the results of a model, alone and in multis, whatever is still pending") {
  std::mt19937 random(20261226);
  keeper_ensemble k;
  keeper_model model;
  std::vector<std::pair<std::vector<keeper_model::write>, err>> sent;
  for (int i = 0; i < 3'000; ++i) {
    std::vector<keeper_model::write> writes(random() % 2 ? 1 : 2 + random() % 3);
    std::vector<std::pair<op, std::string>> parts;
    auto next = model;
    auto expected = err::ok;
    for (auto& w : writes) {
      w = random_keeper_write(random);
      parts.emplace_back(w.what, keeper_model::request_of(w));
      if (expected == err::ok) expected = next.run(w);
    }
    if (expected == err::ok) model = next;
    parts.size() == 1 ? k.c.send(parts[0].first, parts[0].second) : k.c.send(op::multi, multi_body(parts));
    sent.emplace_back(std::move(writes), expected);
    if (random() % 8 == 0) k.e.commit(random() % 20);
  }
  k.e.commit();
  std::set<err> outcomes;
  for (const auto& [writes, expected] : sent) {
    const auto reply = k.c.take();
    REQUIRE(reply);
    REQUIRE(outcome_of(*reply, writes) == expected);
    outcomes.insert(expected);
  }
  CHECK(outcomes.size() == 5);
  CHECK(k.e.db(2).node_count() == model.versions.size() + 4);
  for (const auto& [path, version] : model.versions)
    CHECK(k.c.call(op::exists, path_watch(path)).stat().version == version);
  CHECK(k.e.db(1).sum() == k.e.db(2).sum());
}

TEST_CASE("the znodes below /keeper announce the extensions that a node serves") {
  keeper_ensemble k;
  CHECK(k.data_of("/keeper/feature_flags") == "\xfe\x70");
  CHECK(k.data_of("/keeper/api_version") == "3");
}

TEST_CASE_FIXTURE(keeper_ensemble, "the znodes below /keeper can only be read, and only where they are configured") {
  CHECK(code(op::get_data, path_watch("/keeper/availability_zone")) == err::no_node);
  const auto root = c.call(op::get_children, path_watch("/"));
  auto in = root.rest();
  CHECK(read_name_set(in) == name_set{"zookeeper"});
  CHECK(code(op::create, create_body("/keeper")) == err::bad_arguments);
  CHECK(code(op::set_data, set_body("/keeper/api_version", "9")) == err::bad_arguments);
  create("/keepers");

  ensemble plain;
  client other(plain);
  other.connect();
  CHECK(other.call(op::get_data, path_watch("/keeper/feature_flags")).error() == err::no_node);
  CHECK(other.call(op::multi_read, multi_body({{op::exists, path_watch("/")}})).error() == err::marshalling_error);
  CHECK(other.call(op::create, create_body("/keeper")).error() == err::ok);
}

TEST_CASE_FIXTURE(keeper_ensemble, "a write that changes nothing costs no transaction") {
  create("/a");
  data_of("/keeper/feature_flags");
  const auto records = e.records.size();
  CHECK(code(op::create_if_not_exists, create_body("/a")) == err::ok);
  CHECK(code(op::create_if_not_exists, create_body("/a", "", 2)) == err::bad_arguments);
  CHECK(code(op::try_remove, path_version("/a", 7)) == err::ok);
  CHECK(code(op::check, path_version("/a", 0)) == err::ok);
  CHECK(e.records.size() == records);
}

TEST_CASE_FIXTURE(keeper_ensemble, "CheckStat compares every field, and sees writes that are pending") {
  create("/a");
  create("/a/child");
  const auto stat = c.call(op::exists, path_watch("/a")).stat();
  const auto whole = stat_check("/a", stat);
  CHECK(code(op::check_stat, whole) == err::ok);
  for (const std::size_t end_of_field : {8, 16, 24, 32, 36, 40, 44, 52, 56, 60, 68}) {
    auto wrong = whole;
    wrong[whole.size() - 68 + end_of_field - 1] ^= 1;
    CHECK(code(op::check_stat, wrong) == err::bad_version);
  }
  // Whether each of czxid, mzxid and pzxid still matches after these writes, which are not committed yet.
  const auto matches_after = [&](const std::vector<std::pair<op, std::string>>& writes) {
    const auto before = c.call(op::exists, path_watch("/a")).stat();
    c.send(op::multi, multi_body(writes));
    for (const auto field : {&zk::stat::czxid, &zk::stat::mzxid, &zk::stat::pzxid}) {
      auto wanted = any_stat();
      wanted.*field = before.*field;
      c.send(op::check_stat, stat_check("/a", wanted));
    }
    e.commit();
    c.take();
    std::string matches;
    while (const auto reply = c.take()) matches += reply->error() == err::ok ? 'y' : 'n';
    return matches;
  };
  CHECK(matches_after({{op::set_data, set_body("/a", "x")}}) == "yny");
  CHECK(matches_after({{op::del, path_version("/a/child")}, {op::create, create_body("/a/child")}}) == "yyn");
  CHECK(matches_after({{op::remove_recursive, path_version("/a", 2)}, {op::create, create_body("/a")}}) == "nnn");
}

TEST_CASE_FIXTURE(keeper_ensemble, "RemoveRecursive deletes all or nothing, children first, and obeys every ACL") {
  create("/a");
  create("/a/b");
  create("/a/b/kept", 1, everybody_may(zk::perm::all & ~zk::perm::del));
  CHECK(code(op::remove_recursive, path_version("/a", 10)) == err::no_auth);
  CHECK(e.db().find("/a/b/kept"));
  REQUIRE(code(op::set_acl, body().str("/a/b/kept").acl(open_acl).i32(-1)) == err::ok);
  CHECK(code(op::remove_recursive, path_version("/a", 2)) == err::not_empty);
  const auto mark = c.mark();
  CHECK(code(op::remove_recursive, path_version("/a", 3)) == err::ok);
  std::vector<std::string> deleted;
  for (const auto& item : c.stream(mark))
    if (item.what == seen::kind::change) deleted.push_back(item.path);
  CHECK(deleted == std::vector<std::string>{"/a/b/kept", "/a/b", "/a"});
  CHECK(e.db().ephemeral_count() == 0);

  create("/locked", 0, everybody_may(zk::perm::create | zk::perm::read));
  create("/locked/open");
  for (const auto o : {op::remove_recursive, op::try_remove})
    CHECK(code(o, path_version("/locked/open")) == err::no_auth);
  for (const auto* path : {"/", "/zookeeper"})
    CHECK(code(op::remove_recursive, path_version(path)) == err::bad_arguments);
}

TEST_CASE_FIXTURE(keeper_ensemble, "one transaction removes subtrees up to a limit, whatever the client allows") {
  constexpr std::size_t cost = 4'096;
  constexpr auto fitting = commit::max_removal_cost / cost;
  const auto child = [](std::size_t number) {
    return ("/a/" + std::to_string(number) + std::string(cost, 'x')).substr(0, cost - 64);
  };
  create("/a");
  for (std::size_t i = 0; i <= fitting; ++i) create(child(i));
  CHECK(code(op::remove_recursive, path_version("/a")) == err::not_empty);
  REQUIRE(code(op::del, path_version(child(0))) == err::ok);
  create("/b");
  create("/b/c");
  c.call(op::multi,
         multi_body({{op::remove_recursive, path_version("/b")}, {op::remove_recursive, path_version("/a")}}));
  CHECK(e.db().find("/b/c"));
  CHECK(code(op::remove_recursive, path_version("/a")) == err::ok);
}

TEST_CASE_FIXTURE(keeper_ensemble, "Keeper's lists filter, add Stats and data, descend, and obey every ACL") {
  create("/a");
  create("/a/p");
  create("/a/p/q");
  create("/a/e", 1);
  const auto names = [&](op o, const std::string& request) {
    const auto reply = c.call(o, request);
    auto in = reply.rest();
    return read_name_set(in);
  };
  CHECK(names(op::filtered_list, filtered("/a", 0)) == name_set{"e", "p"});
  CHECK(names(op::filtered_list, filtered("/a", 1)) == name_set{"p"});
  CHECK(names(op::filtered_list, filtered("/a", 2)) == name_set{"e"});
  CHECK(code(op::filtered_list, filtered("/a", 3)) == err::marshalling_error);

  for (const bool with_stats : {false, true}) {
    const auto reply = c.call(op::list_with_stat_and_data, body().raw(filtered("/a", 2)).flag(with_stats).flag(true));
    auto in = reply.rest();
    CHECK(read_name_set(in) == name_set{"e"});
    CHECK(test::read_stat(in).num_children == 2);
    REQUIRE(in.i32() == (with_stats ? 1 : 0));
    if (with_stats) CHECK(test::read_stat(in).ephemeral_owner == c.session);
    CHECK(read_name_set(in) == name_set{"/a/e"});  // its data
    CHECK(in.done());
  }
  CHECK(names(op::list_recursive, path_version("/a", 3)) == name_set{"/a/e", "/a/p", "/a/p/q"});
  CHECK(names(op::list_recursive, path_version("/a", 2)) == name_set{"/a/e", "/a/p"});

  REQUIRE(code(op::set_acl, body().str("/a/p").acl(everybody_may(zk::perm::write)).i32(-1)) == err::ok);
  CHECK(names(op::filtered_list, filtered("/a", 0)) == name_set{"e", "p"});
  CHECK(code(op::filtered_list, filtered("/a", 2)) == err::no_auth);
  CHECK(code(op::list_with_stat_and_data, body().raw(filtered("/a", 0)).flag(false).flag(true)) == err::no_auth);
  CHECK(names(op::list_recursive, path_version("/a", 9)) == name_set{"/a/e"});
  CHECK(code(op::check_not_exists, path_version("/a/p", 7)) == err::no_auth);
  CHECK(code(op::check_stat, stat_check("/a/p", any_stat())) == err::no_auth);
}

TEST_CASE_FIXTURE(keeper_ensemble,
                  "a multiRead leaves watches, and reports a failed part in the form that its client expects") {
  const auto request =
      multi_body({{op::exists, path_watch("/none", true)}, {op::filtered_list, filtered("/", 0, true)}});
  const auto mark = c.mark();
  CHECK(c.call(op::multi_read, request).rest().i32() == static_cast<int>(op::error));
  std::vector<std::string> watched;
  for (const auto& item : c.stream(mark))
    if (item.what == seen::kind::watch) watched.push_back(item.path);
  CHECK(watched == std::vector<std::string>{"/none", "/"});

  data_of("/keeper/feature_flags");
  const auto reply = c.call(op::multi_read, request);
  const std::string expected = body().i32(3).flag(false).i32(static_cast<int>(err::no_node)).i32(500);
  CHECK(reply.rest().rest().starts_with(expected));
}
