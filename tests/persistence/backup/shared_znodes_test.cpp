#include "persistence/backup/ownership/shared_znodes.hpp"

#include <capnp/message.h>
#include <doctest/doctest.h>

#include "schema/records.capnp.h"

namespace troupe::backup {
namespace {

struct written_tree {
  tree::database tree;
  zxid_t zxid = 0;
  std::int32_t root_creates = 0;
  std::int64_t now_ms = 1'000;

  void write(const char* path, bool creates) {
    capnp::MallocMessageBuilder message;
    auto transaction = message.initRoot<wire::Transaction>();
    transaction.setTimeMs(++now_ms);
    auto change = transaction.initChanges(1)[0];
    change.setPath(path);
    if (creates)
      change.initCreate().setParentCreates(++root_creates);
    else
      change.setDelete();
    std::vector<tree::applied_change> applied;
    tree.apply(++zxid, transaction.asReader(), applied);
  }
  void create(const char* path) { write(path, true); }
  void remove(const char* path) { write(path, false); }
};

struct backup_and_server {
  written_tree archived;
  written_tree server;
  std::string denied;

  backup_and_server() {
    archived.create("/a");
    archived.create("/b");
  }
  kinship compare() const {
    return compare_znodes(archived.tree, archived.now_ms, [this](const std::string& path) -> served_znode {
      const auto* found = server.tree.find(path);
      if (found == nullptr) return {zk::err::no_node};
      if (path == denied) return {zk::err::no_auth};
      return {zk::err::ok, server.tree.stat_of(*found)};
    });
  }
};

TEST_CASE_FIXTURE(backup_and_server, "the ensemble of a backup is never foreign, whatever it has deleted since") {
  server.create("/a");
  server.create("/b");
  server.remove("/a");
  CHECK(compare() == kinship::shared);
  denied = "/b";
  CHECK(compare() == kinship::unknown);
  server.remove("/b");
  CHECK(compare() == kinship::unknown);
  server.create("/a");
  CHECK(compare() == kinship::unknown);
}

TEST_CASE_FIXTURE(backup_and_server, "a server whose znodes cannot follow from the backup is foreign") {
  const auto churn = [this] {
    for (int round = 0; round < 5; ++round) {
      server.create("/other");
      server.remove("/other");
    }
  };
  SUBCASE("it is empty") {}
  SUBCASE("its root has had too few changes") {
    server.zxid = 100;
    server.create("/other");
  }
  SUBCASE("another znode had the same name and zxid") {
    server.now_ms = 2'000;
    server.create("/a");
    churn();
  }
  SUBCASE("another znode had the same name at the time of the backup") {
    server.zxid = 100;
    server.now_ms = 0;
    server.create("/a");
    churn();
  }
  CHECK(compare() == kinship::foreign);
}

}  // namespace
}  // namespace troupe::backup
