#include <doctest/doctest.h>

#include "migration/operations/advice.hpp"

namespace troupe::migration {

namespace {

bool has_line_with(const std::vector<std::string>& lines, const char* text) {
  return std::ranges::any_of(lines, [&](const auto& line) { return line.find(text) != std::string::npos; });
}

ensemble_survey surveyed(const char* version = "3.8.0", const char* mode = "leader") {
  ensemble_survey out;
  out.servers = {{"a:2181", "", version, mode}};
  out.reconfig = reconfig_state::allowed;
  return out;
}

struct ports_without_session : zookeeper_ports {
  std::vector<std::string> addresses() const override { return {"a:2181", "b:2181"}; }
  std::string ask_word(const std::string& address, std::string_view) override {
    if (address == "b:2181") throw unreachable("b:2181 is down");
    return "Zookeeper version: 3.8.0-abc, built\nConnections: 3\nZxid: 0x1f\nMode: leader\nNode count: 5\n";
  }
  zkclient::znode_client& session() override { throw unreachable("login failed"); }
  anonymous_access try_anonymous_client() override { return anonymous_access::unknown; }
  zk::err reconfig(const std::string&, std::int64_t) override { throw unreachable("login failed"); }
};

struct partly_locked_tree : zkclient::znode_source {
  void get_data(const std::string&, zkclient::on_reply<zkclient::znode_data>) override { FAIL("data was read"); }
  void get_acl(const std::string& path, zkclient::on_reply<zk::acl_list> done) override {
    zk::acl_list acl(1);
    acl[0].perms = zk::perm::all;
    acl[0].who = {path == "/locked" ? "custom" : "world", "anyone"};
    done(zk::err::ok, acl);
  }
  void get_children(const std::string& path, zkclient::on_reply<zkclient::znode_children> done) override {
    if (path == "/locked") return done(zk::err::no_auth, {});
    if (path == "/gone") return done(zk::err::no_node, {});
    zkclient::znode_children found{};
    if (path == "/") found.names = {"gone", "large", "locked", "zookeeper"};
    if (path == "/large") found.stat.data_length = 1 << 20;
    done(zk::err::ok, found);
  }
  void wait() override {}
};

}  // namespace

TEST_CASE("A member list is read in each form of Java's properties") {
  for (const std::string text : {"server.1=a:1:2\nserver.2=b:1:2:observer\nversion=1f",
                                 "\xEF\xBB\xBFserver.1=a:1:2\r\nserver.2=b:1:2:observer\r\nversion=1f\r\n",
                                 "# server.3=c:1:2\n  server.1: a:1:2 \n\nserver.2 b:1:2:observer\nversion = 1f",
                                 "server.+1=\\u0061\\:1\\:2\nserver.0x2=b:1:2:\\\n  observer\nversion=1f"}) {
    CAPTURE(text);
    const auto members = parse_member_list(text);
    REQUIRE(members.servers.size() == 2);
    CHECK(members.voters() == 1);
    CHECK(members.servers.at(1).address.text() == "a:1");
    CHECK(members.servers.at(1).election_port == 2);
    CHECK(members.version == 0x1f);
  }
  CHECK(parse_member_list("# caf\xE9\nserver.1=?").voters() == 1);
  CHECK_THROWS_WITH(parse_member_list("server.x=a:1:2"), doctest::Contains("invalid key server.x"));
}

TEST_CASE("A node should delete unused containers if its ZooKeeper does") {
  const auto* key = "unused-container-timeout";
  CHECK(has_line_with(advise(surveyed("3.10.0")).settings, key));
  CHECK_FALSE(has_line_with(advise(surveyed("3.9.7")).settings, key));
  CHECK_FALSE(has_line_with(
      advise(surveyed("3.10.0"), node_settings{.limits = {}, .deletes_unused_containers = true}).settings, key));
}

TEST_CASE("Only an ensemble with a quorum and a supported version can be mirrored") {
  for (const auto* version : {"3.4.13", "3.5.4", "3.9.9", "3.10.0", "3.11.0", "4.0.0"})
    CHECK(advise(surveyed(version)).obstacles.empty());
  for (const auto* version : {"3.4.12", "3.5.3"})
    CHECK(has_line_with(advise(surveyed(version)).obstacles, "Upgrade it"));
  for (const auto* version : {"", "v25.3"})
    CHECK(has_line_with(advise(surveyed(version)).obstacles, "not one of ZooKeeper's"));
  CHECK(advise(surveyed("3.10.9")).warnings.empty());
  CHECK(has_line_with(advise(surveyed("3.11.0")).warnings, "tested only up to ZooKeeper 3.10"));
  CHECK(has_line_with(advise(surveyed("3.8.0", "standalone")).obstacles, "is standalone"));
  CHECK(has_line_with(advise(surveyed("3.8.0", "read-only")).obstacles, "no quorum"));
  auto survey = surveyed();
  survey.servers[0].is_troupe = true;
  CHECK(has_line_with(advise(survey).obstacles, "is a Troupe node"));
}

TEST_CASE("The advice names the voters to mirror, and ids that are free") {
  auto survey = surveyed();
  CHECK(has_line_with(advise(survey).settings, "does not report its members"));
  survey.members = parse_member_list("server.1=0.0.0.0:1:2\nserver.2=b:1:2\nserver.3=?\nserver.1001=c:1:2:observer");
  for (const auto* text : {"\"0.0.0.0:1,b:1\"", "replace 0.0.0.0", "could not be parsed", "mirror-id-base = 1001"})
    CHECK(has_line_with(advise(survey).settings, text));
}

TEST_CASE("Without a session the advice makes no claim about members or reconfig") {
  ports_without_session ports;
  const auto found = advise(survey_ensemble(ports, true, [](auto, auto) {}));
  CHECK(found.facts == std::vector<std::string>{"a:2181: ZooKeeper 3.8.0, leader, zxid 0x1f, 5 znodes, 2 connections"});
  CHECK(found.settings.empty());
  CHECK(has_line_with(found.obstacles, "b:2181 is down"));
  CHECK(has_line_with(found.obstacles, "login failed"));
}

TEST_CASE("The survey finds large znodes, unreadable znodes and unknown schemes without reading data") {
  partly_locked_tree tree;
  auto survey = surveyed();
  survey.tree = survey_tree(tree, [](auto, auto) {});
  const auto found = advise(survey);
  CHECK(has_line_with(found.facts, "tree: 4 znodes"));
  CHECK(has_line_with(found.facts, "ACL schemes: custom, world"));
  CHECK(has_line_with(found.settings, "/large is larger"));
  CHECK(has_line_with(found.settings, "1 znodes and their subtrees"));
  CHECK(has_line_with(found.obstacles, "/locked has the scheme custom"));
}

TEST_CASE("The advice compares settings and memory, and warns of local sessions and of the server id 255") {
  auto survey = surveyed();
  CHECK(has_line_with(advise(survey).settings, "settings are unknown"));
  CHECK(has_line_with(advise(survey).settings, "look for localSessionsEnabled"));
  survey.limits = client_limits{4'000, 90'000, 60};
  survey.has_local_sessions = true;
  survey.members = parse_member_list("server.255=a:1:2");
  survey.tree.emplace().znodes = 1'000'000;
  const auto found = advise(survey, node_settings{{4'000, 40'000, 60}, 256 << 20, 1 << 20});
  CHECK(has_line_with(found.settings, "max-session-timeout = 90000ms, as in ZooKeeper; the node has 40000ms"));
  CHECK(!has_line_with(found.settings, "min-session-timeout"));
  CHECK(has_line_with(found.settings, "has local sessions"));
  CHECK(has_line_with(found.obstacles, "raise `memory`"));
  CHECK(has_line_with(found.obstacles, "server id 255"));
}

TEST_CASE("The advice warns of unreadable znodes if ZooKeeper does not check the ACL in exists") {
  partly_locked_tree tree;
  for (const auto& [version, warns] : std::map<std::string, bool>{
           {"3.4.14", true}, {"3.8.3", true}, {"3.8.4", false}, {"3.9.1", true}, {"3.9.2", false}}) {
    auto survey = surveyed(version.c_str());
    survey.tree = survey_tree(tree, persistence::no_progress);
    CHECK(has_line_with(advise(survey).warnings, "may read /locked") == warns);
  }
}

}  // namespace troupe::migration
