/// Whether the transaction log or the configuration file says where the members are.

#include "cluster/members/addresses.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::zab;

namespace {

membership on_hosts(const std::vector<const char*>& hosts, std::uint16_t port = 1) {
  membership list{{}, {}, 7};
  for (const auto* host : hosts)
    list.members.push_back({.id = static_cast<node_id>(list.members.size() + 1), .address = {host, port}});
  return list;
}

}  // namespace

TEST_CASE("a directory has moved if its file shares no address with the log or with its earlier file") {
  const auto logged = on_hosts({"a", "b", "c"});
  const auto other = on_hosts({"x", "y", "z"});
  CHECK(has_moved(other, logged, logged, false));
  CHECK(has_moved(on_hosts({"a", "b", "c"}, 2), logged, logged, false));
  CHECK_FALSE(has_moved(on_hosts({"x", "y", "c"}), logged, logged, true));
  CHECK_FALSE(has_moved(other, logged, other, true));
  CHECK(has_moved(other, logged, on_hosts({"x", "y", "c"}), false));
  const auto container = on_hosts({"0.0.0.0", "b", "c"});
  CHECK(has_moved(on_hosts({"0.0.0.0", "y", "z"}), container, container, false));
}

TEST_CASE("data of an earlier release has not moved if only the ports in its file are stale") {
  const auto logged = on_hosts({"a", "b"});
  CHECK_FALSE(has_moved(on_hosts({"a", "b"}, 2), logged, std::nullopt, false));
  CHECK(has_moved(on_hosts({"a", "b"}, 2), logged, std::nullopt, true));
  CHECK(has_moved(on_hosts({"x", "y"}), logged, std::nullopt, false));
}

TEST_CASE("a directory that has moved uses no address from before the move") {
  auto file = on_hosts({"x", "y"});
  CHECK(with_usable_addresses(on_hosts({"a", "b", "c"}), file).find(2)->address.host == "b");
  file.moved = true;
  const auto used = with_usable_addresses(on_hosts({"a", "b", "c"}), file);
  CHECK(used.find(2)->address.host == "y");
  CHECK(is_unlisted(*used.find(3)));
  CHECK(with_usable_addresses(on_hosts({"x", "y", "added"}), file).find(3)->address.host == "added");
}

TEST_CASE("a file that is followed gives the addresses that it has, and the log keeps its own") {
  auto file = on_hosts({"private", "b"});
  file.from_file = true;
  const auto used = with_usable_addresses(on_hosts({"a", "b", "c"}), file);
  CHECK(used.members == on_hosts({"private", "b", "c"}).members);
  CHECK(with_recorded_addresses(used).members == on_hosts({"a", "b", "c"}).members);
}
