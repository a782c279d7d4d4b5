#include "client/named/message_inspection.hpp"

#include <doctest/doctest.h>

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/optional.hpp>
#include <caf/variant.hpp>
#include <set>

namespace troupe::named {
namespace {

template <class... Fields>
struct record_of {
  std::tuple<Fields...> fields{};

  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& visit, record_of& one) {
    return visit(one.fields);
  }
};

struct tree_of_numbers {
  int value = 0;
  std::vector<tree_of_numbers> children{};
};

template <class Inspector>
typename Inspector::result_type inspect(Inspector& visit, tree_of_numbers& one) {
  return visit(one.value, one.children);
}

TEST_CASE("a field changes the fingerprint of its type, however it is nested") {
  using one = record_of<int>;
  using two = record_of<int, int>;
  caf::actor_system_config config;
  config.add_message_type<one>("one").add_message_type<two>("two");
  config.add_message_type<record_of<std::vector<one>, caf::optional<one>, caf::actor, caf::variant<int, one>>>("old");
  config.add_message_type<record_of<std::vector<two>, caf::optional<one>, caf::actor, caf::variant<int, one>>>("item");
  config.add_message_type<record_of<std::vector<one>, caf::optional<two>, caf::actor, caf::variant<int, one>>>("maybe");
  config.add_message_type<record_of<std::vector<one>, caf::optional<one>, caf::actor, caf::variant<int, two>>>("case");
  config.add_message_type<tree_of_numbers>("tree");
  caf::actor_system system{config};
  const auto layouts = layouts_of(system);
  std::set<std::string> fingerprints;
  for (const auto& [name, fingerprint] : layouts) fingerprints.insert(fingerprint);
  CHECK(layouts.size() == 7);
  CHECK(fingerprints.size() == 7);
  // Programs of all releases compare these numbers, so the way in which they are computed must not change.
  CHECK(layouts.at("old") == "c421b6aef0f7f8de");

  const announcement entry{.address = {"host", 1}, .actor = "a", .layouts = layouts};
  CHECK(parse_announcement(to_text(entry)) == entry);
  CHECK_FALSE(parse_announcement("address=host:1\nactor=a\n").has_value());
}

}  // namespace
}  // namespace troupe::named
