// A memory_tree and a real node get the same generated calls and questions, with the plug-in of scripted.cpp.

#include <doctest/doctest.h>

#include <array>
#include <format>
#include <sstream>
#include <troupe/async.hpp>
#include <troupe/plugin_testing.hpp>
#include <troupe/testing.hpp>
#include <troupe/view.hpp>

#include "tests/parsers/random_input.hpp"

namespace troupe::testing {
namespace {

const zk::acl_list open_to_all = extension::open_acl();
constexpr std::array users{"app", "other", "admin"};

using view_options = std::map<std::string, std::string>;
const std::map<std::string, view_options> views{{"open", {{"top", "/app"}, {"callers", "world:anyone"}}},
                                                {"named", {{"top", "/app"}, {"callers", "x509:CN=other"}}},
                                                {"strict", {{"top", "/app/a/b"}}},
                                                {"rooted", {{"top", "/"}, {"callers-chroot", "/app/b"}}}};

ensemble_options node_with_views() {
  const char* plugin = std::getenv("SCRIPTED_PLUGIN");
  REQUIRE(plugin != nullptr);
  std::string entries;
  for (const auto& [name, options] : views) {
    entries += std::format(R"({}{{name="{}", type="script.view")", entries.empty() ? "" : ", ", name);
    for (const auto& [key, value] : options) entries += std::format(R"(, {}="{}")", key, value);
    entries += "}";
  }
  return {.plugins = {plugin}, .settings = {"actors=[" + entries + "]"}, .secure = true};
}

template <class Request>
std::string result_of(const Request& request) try {
  return request().bytes;
} catch (const client::failure& error) {
  return std::format("{} {}", error.name(), error.what());
}

std::string random_script(random_input& random) {
  std::string script;
  for (auto lines = 1 + random.below(4); lines > 0; --lines) {
    std::string path = "/app";
    for (auto depth = 1 + random.below(3); depth > 0; --depth) path += random.one_of({"/a", "/b"});
    const auto operation = random.one_in(40)
                               ? "fail"
                               : random.one_of({"create", "create", "folder", "folder", "get", "children", "some",
                                                "any", "any", "set", "set", "acl", "remove", "remove", "clear"});
    const bool is_near_limit = operation == "set" && random.one_in(10);
    script += std::format("{} {} {}\n", operation, path,
                          is_near_limit ? 1'000'000 + random.below(400'000) : random.below(28));
  }
  return script;
}

class node_and_tree {
 public:
  node_and_tree() {
    tree_.create("/app", "");
    for (std::size_t user = 0; user < users.size(); ++user) open_session(user);
    clients_.back()->set_acl("/app", open_to_all).get();
    for (const auto& [name, options] : views) reload(name);
  }

  std::string call(std::size_t user, const client::call& what) {
    CAPTURE(what.request);
    return compare(user, [&] { return clients_[user]->call(what).get(); }, [&] { return tree_.call(what); });
  }
  std::string ask(std::size_t user, const std::string& view) {
    CAPTURE(view);
    return compare(user, [&] { return clients_[user]->ask(view, "").get(); }, [&] { return tree_.ask(view, ""); });
  }
  /// The node's views are never reloaded, so this also compares a loaded view with one that has followed every change.
  void reload(const std::string& view) { tree_.start_view(view, "script.view", views.at(view)); }

  void replace_session(std::size_t user) {
    clients_[user]->close().get();
    tree_.close_session(sessions_[user]);
    open_session(user);
  }

 private:
  void open_session(std::size_t user) {
    const std::string name = users[user];
    clients_[user] = std::make_unique<async::client>(node_.client_options(name));
    tree::credentials identities{{"x509", "CN=" + name}};
    if (name == "admin") identities.insert(identities.begin(), {"super", ""});
    sessions_[user] = tree_.open_session(identities);
  }

  std::string compare(std::size_t user, const auto& on_node, const auto& in_memory) {
    tree_.use_session(sessions_[user]);
    auto expected = result_of(on_node);
    REQUIRE(result_of(in_memory) == expected);
    return expected;
  }

  ensemble node_{node_with_views()};
  memory_tree tree_{troupe_plugin};
  std::array<std::unique_ptr<async::client>, users.size()> clients_;
  std::array<session_id, users.size()> sessions_{};
};

/// Whether each znode that a superuser finds in the view gives its data to this user.
bool may_read_all(node_and_tree& both, std::size_t user, const std::string& report) {
  std::istringstream lines(report);
  for (std::string line; std::getline(lines, line);) {
    const auto get = std::format("get {} 0", line.substr(0, line.find(' ')));
    if (both.call(user, {"script.read", get}).contains("permission denied")) return false;
  }
  return true;
}

}  // namespace

TEST_CASE(
    "a memory_tree answers generated calls and questions as a node does, and a view gives only what a read would") {
  const std::uint64_t seed = repeats(1, std::random_device()());
  CAPTURE(seed);
  random_input random(seed);
  node_and_tree both;
  std::map<bool, int> questions_by_access;
  for (std::uint64_t step = 0; step < repeats(1000, 20'000); ++step) {
    CAPTURE(step);
    const auto user = random.below(users.size());
    both.call(user, {random.one_in(4) ? "script.read" : "script.write", random_script(random)});
    if (random.one_in(60)) both.replace_session(user);
    if (random.one_in(10)) both.reload(random.one_of({"open", "strict", "rooted"}));
    both.ask(user, random.one_of({"open", "open", "named", "strict", "rooted/app/b", "rooted", "open/app"}));

    const auto everything = both.ask(users.size() - 1, "strict");
    if (everything.empty()) continue;
    const bool is_answered = !both.ask(0, "strict").starts_with("NOAUTH");
    REQUIRE(is_answered == may_read_all(both, 0, everything));
    ++questions_by_access[is_answered];
  }
  CHECK(questions_by_access.size() == 2);
}

TEST_CASE("a view that has thrown in apply fails the questions of a unit test until it is started again") {
  struct throwing final : view {
    throwing() : view("/a") {}
    void load(const znode&) override {}
    void apply(const feed::transaction&) override { throw std::runtime_error("a fault"); }
    std::string answer(const asked&) override { return "fine"; }
  };
  memory_tree tree([](plugin_registry& registry) { add_view<throwing>(registry, "throwing"); });
  CHECK_THROWS_WITH(tree.ask("it", ""), doctest::Contains("call start_view first"));
  CHECK_THROWS_AS(tree.start_view("it", "unknown"), std::invalid_argument);
  tree.start_view("it", "throwing");
  tree.create("/a", "");
  CHECK_THROWS_WITH(tree.ask("it", ""), "view 'it' has thrown in apply: a fault");
  tree.start_view("it", "throwing");
  CHECK(tree.ask("it", "").bytes == "fine");
}

}  // namespace troupe::testing
