// The nodes get this release one by one. The release before is this code with the base level as its highest.

#include "tests/simulator/scripts/procedures.hpp"

namespace {

void install_release(troupe::sim::script& s, troupe::node_id id, troupe::level_t release) {
  s.stop(id);
  s.at(id).installed_release = release;
  s.start(id);
  s.expect_in_sync({1, 2, 3});
}

}  // namespace

SCRIPT("the feature level rises only when asked, and only if all members are there and know it", .is_upgraded = true) {
  using troupe::base_level;
  using troupe::known_level;
  const auto all_are_at = [&](troupe::level_t level) {
    return std::ranges::all_of(s.running(), [&](auto id) { return s.at(id).processor->database().level() == level; });
  };
  const auto expect_base_level = [&] { s.expect_always("the level stays", [&] { return all_are_at(base_level); }); };
  for (const troupe::node_id id : {1, 2, 3}) s.at(id).installed_release = base_level;
  start_with_data(s, {1, 2, 3});
  for (const troupe::node_id id : {1, 2}) install_release(s, id, known_level);
  s.transfer_leadership(1);
  s.expect_in_sync({1, 2, 3});
  s.request_feature_level();
  expect_base_level();

  install_release(s, 3, known_level);
  s.expect_finding(1, "feature-level-not-raised", "the ensemble is at level 8");
  s.stop(3);
  s.wipe(3);
  s.pass(100);
  s.request_feature_level();
  expect_base_level();
  s.start(3);
  s.expect_in_sync({1, 2, 3});
  expect_base_level();
  install_release(s, 3, base_level);
  install_release(s, 3, known_level);

  s.request_feature_level();
  s.expect("the level has risen", [&] { return all_are_at(known_level); });
  s.expect_to_survive(1);
}
