#include "actors/admin/admin_commands.hpp"

#include <doctest/doctest.h>

#include <nlohmann/json.hpp>

using namespace troupe;

namespace {

using nlohmann::ordered_json;

/// A leader whose actors answer every query with `reported`.
struct command_fixture {
  command_fixture() { stats.role = node_stats::role_is::leading; }

  admin::command_answer run(const std::string& name) {
    return admin::run_command(name, "", {{config, stats}, 1, [this](admin::query) { return reported; }, nullptr});
  }
  ordered_json json(const std::string& name) { return ordered_json::parse(run(name).json); }

  admin::settings config;
  node_stats stats;
  admin::report reported;
};

}  // namespace

TEST_CASE_FIXTURE(command_fixture, "connections are told with ZooKeeper's names, and ids as numbers") {
  reported.connections = {{.address = "127.0.0.1",
                           .port = 42120,
                           .session = 0x100000000000abc,
                           .stats = {.last_op = zk::op::get_data, .last_zxid = 0x300000002}},
                          {.address = "::1", .port = 42121}};
  const auto all = json("cons")["connections"];
  REQUIRE(all.size() == 2);
  CHECK(all[0]["remote_socket_address"] == "127.0.0.1:42120");
  CHECK(all[0]["session_id"] == 0x100000000000abc);
  CHECK(all[0]["last_zxid"] == 0x300000002);
  CHECK(all[0]["last_operation"] == "GETD");
  CHECK(all[1]["remote_socket_address"] == "::1:42121");
  CHECK_FALSE(all[1].contains("session_id"));
}

TEST_CASE_FIXTURE(command_fixture, "a dump lists all sessions that expire in the same second, and who owns what") {
  reported.sessions = {.leading = true, .by_expiry_ms = {{7'100, {1, 2}}, {7'600, {3}}}, .timeouts_ms = {}};
  reported.ephemerals = {{2, {"/a", "/0x3: b"}}};
  const auto dump = json("dump");
  CHECK(dump["expiry_time_to_session_ids"].dump() == R"({"7000":[1,2,3]})");
  CHECK(dump["session_id_to_ephemeral_paths"].dump() == R"({"2":["/a","/0x3: b"]})");
}

TEST_CASE_FIXTURE(command_fixture, "watches are told by session and by path") {
  reported.watches = {{17, "/a"}, {16, "/b"}, {16, "/a"}};
  CHECK(json("wchc")["session_id_to_watched_paths"].dump() == R"({"16":["/a","/b"],"17":["/a"]})");
  CHECK(json("wchp")["path_to_session_ids"].dump() == R"({"/a":[16,17],"/b":[16]})");
}

TEST_CASE_FIXTURE(command_fixture, "the configuration has numbers as numbers, and the groups and weights of members") {
  config.conf.entries = {{"maxClientCnxns", 60}, {"dataDir", "/x"}};
  config.conf.members =
      zab::membership{{{.id = 2, .group = 1}, {.id = 1, .weight = 3, .group = 1}, {.id = 3, .group = 2}}};
  CHECK(json("conf").dump() == R"({"max_client_cnxns":60,"data_dir":"/x","group.1":"1:2","group.2":3,"weight.1":3,)"
                               R"("command":"configuration","error":null})");
}
