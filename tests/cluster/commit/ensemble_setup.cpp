#include "cluster/commit/ensemble_setup.hpp"

#include <doctest/doctest.h>

#include "cluster/commit/client_warnings.hpp"

namespace troupe::commit {
namespace {

/// Node 1 of three, whose release supports level 9.
setup_settings first_of_three() { return {.self = 1, .release = {9}, .members = {1, 2, 3}, .has_peer_port = true}; }

zab::membership only_node(node_id id) {
  zab::membership out;
  out.members.emplace_back().id = id;
  return out;
}

TEST_CASE("a new ensemble begins at the level that the connected members allow, and at least at the base level") {
  ensemble_setup setup(first_of_three());
  setup.on_peer(2, true, {9});
  CHECK(setup.allowed_level() == 9);
  setup.on_peer(3, true, {9, 8});  // max-feature-level = 8
  CHECK(setup.allowed_level() == base_level);
  setup.on_peer(3, true, {7});
  CHECK(setup.allowed_level() == base_level);
}

TEST_CASE("each level of the tree is announced once, and an unsupported one stops the node") {
  using change = ensemble_setup::level_change;
  ensemble_setup setup(first_of_three());
  CHECK(setup.on_level(5) == change::adopted);
  CHECK(setup.on_level(5) == change::none);
  CHECK(setup.on_level(9) == change::raised);
  CHECK(setup.on_level(10) == change::unsupported);
  CHECK(setup.on_level(8) == change::adopted);
}

TEST_CASE("a request that needs a higher level names the members in the way, once in ten seconds") {
  ensemble_setup setup(first_of_three());
  setup.on_peer(2, true, {9});
  CHECK(setup.on_refused_request(4, 1, 0).value_or("").ends_with("the ensemble is at 1: node 3 is not connected"));
  CHECK_FALSE(setup.on_refused_request(4, 1, 9'999));
  setup.on_peer(3, true, {9});
  CHECK(setup.on_refused_request(4, 1, 10'000).value_or("").ends_with("run `troupe raise-feature-level`"));
}

TEST_CASE("only an ensemble with a peer port and without an id needs an identity") {
  auto settings = first_of_three();
  auto members = only_node(1);
  ensemble_setup setup(settings);
  setup.on_members(members, 0);
  CHECK(setup.is_standalone());
  REQUIRE(setup.needs_identity());
  CHECK(setup.identity(0, 0).id != 0);

  members.identity.id = 5;
  members.version = 3;
  setup.on_members(members, 77);
  CHECK_FALSE(setup.needs_identity());
  CHECK(setup.is_current(3));
  CHECK_FALSE(setup.is_current(0));

  settings.has_peer_port = false;
  ensemble_setup without_port(settings);
  without_port.on_members(only_node(2), 77);
  CHECK_FALSE(without_port.needs_identity());
  CHECK_FALSE(without_port.is_standalone());
}

TEST_CASE(
    "an identity is automatic for unmarked empty nodes and for a lone clone, and inherits the history of its data") {
  const auto identity = [](bool marked_new, bool is_lone_clone, zxid_t applied) {
    auto settings = first_of_three();
    settings.marked_new = marked_new;
    settings.is_lone_clone = is_lone_clone;
    ensemble_setup setup(settings);
    setup.on_members(only_node(1), 77);
    setup.inherit({.id = 11}, 3);
    return setup.identity(applied, 1234);
  };
  CHECK(identity(false, false, 0).automatic);
  CHECK_FALSE(identity(true, false, 0).automatic);
  CHECK(identity(false, true, 40).automatic);
  CHECK(identity(false, false, 0).ancestors.empty());

  const auto restored = identity(false, false, 40);
  CHECK_FALSE(restored.automatic);
  CHECK(restored.history() == zab::history_identity{77, {{11, 40}}});
  CHECK(restored.created_ms == 1234);
  CHECK(restored.wanted_voters == 3);
}

TEST_CASE("warnings about clients become one line a second, which counts the others") {
  client_warnings log;
  const auto add = [&](std::vector<std::string> lines) { log.add(lines); };
  add({"first"});
  CHECK(log.take_line(0).value_or("") == "first");
  add({"second", "third"});
  add({"fourth"});
  CHECK_FALSE(log.take_line(999));
  CHECK(log.take_line(1'000).value_or("") == "second (and 2 more warnings about clients)");
  CHECK_FALSE(log.take_line(5'000));
}

}  // namespace
}  // namespace troupe::commit
