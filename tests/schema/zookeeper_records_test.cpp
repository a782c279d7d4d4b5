#include "schema/zookeeper_records.hpp"

#include <doctest/doctest.h>

using namespace troupe;

TEST_CASE("a Stat is read field by field as it is written") {
  std::string written;
  jute::writer out(written);
  zk::write(out, zk::stat{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11});
  jute::reader in(written);
  std::string again;
  jute::writer out_again(again);
  zk::write(out_again, zk::read_stat(in));
  CHECK(in.done());
  CHECK(again == written);
}

TEST_CASE("a ConnectRequest is read with or without its readOnly byte") {
  for (const bool has_byte : {false, true}) {
    std::string frame;
    jute::writer out(frame);
    zk::write(out, zk::connect_request{7, 4000, 9, "secret", has_byte, true});
    jute::reader in(frame);
    const auto request = zk::read_connect_request(in);
    CHECK(in.done());
    CHECK(request.last_zxid_seen == 7);
    CHECK(request.timeout_ms == 4000);
    CHECK(request.session == 9);
    CHECK(std::string(request.password) == "secret");
    CHECK(request.has_read_only == has_byte);
    CHECK(request.read_only == has_byte);
  }
}

TEST_CASE("permissions have zkCli's letters") {
  CHECK(zk::permissions_text(zk::perm::all) == "cdrwa");
  CHECK(zk::permissions_text(zk::perm::admin | zk::perm::read) == "ra");
  CHECK(zk::parse_permission('d') == zk::perm::del);
  CHECK_FALSE(zk::parse_permission('x'));
}
