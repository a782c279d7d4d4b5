/// The files and the reports of a machine.

#include <caf/actor_system_config.hpp>
#include <map>
#include <sstream>

#include "base/plain_text.hpp"
#include "server/config/zookeeper_folders.hpp"
#include "tests/parsers/random_input.hpp"
#include "tools/deployment/directory/settings_text.hpp"
#include "tools/migration/machine/systemd.hpp"

namespace troupe::testing {
namespace {

namespace deployment = tools::deployment;

/// A file as an operator writes it, with comments, values of several lines, and values that look like keys or headers.
std::string random_settings(random_input& random) {
  std::string text;
  for (const std::string group : {"scheduler", "troupe"}) {
    if (random.one_in(4)) continue;
    text += random.one_of({"", "\n", "; [x]\n"}) + "[" + group + "]" + random.one_of({"\n", " # a = 1\n"});
    for (const std::string key : {"a", "a-b", "c"}) {
      if (random.one_in(2)) continue;
      text += random.one_of({"", "\n", "  ", "# c = 2\n"}) + key + random.one_of({" = ", "="});
      text += random.one_of({"1", "2s", "\"[x] ; c = 3\"", "[1, 2]", "[\n  \"]\", ; one\n\n  \"c = 4\"\n]", "{c = 5}",
                             "{\n  a = 6,\n  ; two\n  c = [\n7]\n}", "[\n  {a = 8},\n  {a = 9}]"});
      text += random.one_of({"\n", " ; it's\n"});
    }
  }
  if (!text.empty() && random.one_in(4)) text.pop_back();
  return text;
}

/// As CAF's parser reads them, by GROUP.KEY.
std::map<std::string, std::string> values_in(const std::string& text) {
  CAPTURE(text);
  std::istringstream input(plain_syntax(text) + "\n");
  const auto groups = caf::actor_system_config::parse_config(input);
  REQUIRE(static_cast<bool>(groups));
  std::map<std::string, std::string> values;
  for (const auto& [group, entries] : *groups)
    for (const auto& [key, value] : caf::get<caf::settings>(entries)) values[group + "." + key] = to_string(value);
  return values;
}

std::string in_mount_table(const std::string& path) {
  const std::map<char, std::string> escapes{{' ', "\\040"}, {'\t', "\\011"}, {'\n', "\\012"}, {'\\', "\\134"}};
  std::string text;
  for (const char letter : path) text += escapes.contains(letter) ? escapes.at(letter) : std::string(1, letter);
  return text;
}

}  // namespace

TEST_CASE("configuration files that are combined as text have the values of both, and those of the second win") {
  for_each_seed([](random_input& random) {
    const auto base = random_settings(random);
    const auto own = random_settings(random);
    CAPTURE(base);
    CAPTURE(own);
    auto expected = values_in(own);
    REQUIRE(values_in(deployment::settings_text(deployment::settings_in(own))) == expected);
    expected.merge(values_in(base));
    REQUIRE(values_in(deployment::overridden(base, own)) == expected);
  });
}

TEST_CASE("the paths in the table of mounts read back, whatever characters they have") {
  for_each_seed([](random_input& random) {
    // The kernel escapes only a blank, a tab, a newline and a backslash.
    const auto root = "/" + random.text("a01 \t\n\\\r", 0, 8);
    const auto at = "/" + random.text("a01 \t\n\\\r", 0, 8);
    const auto mode = random.one_of({"ro", "rw"});
    const auto text = "36 35 98:0 " + in_mount_table(root) + " " + in_mount_table(at) + " " + mode +
                      ",noatime master:1 - ext4 /dev/sda1 rw\n";
    CAPTURE(text);
    std::istringstream table(text + text);
    const auto mounts = parse_mounts(table);
    REQUIRE(mounts.size() == 2);
    REQUIRE(mounts[1].root.string() == root);
    REQUIRE(mounts[1].at.string() == at);
    REQUIRE(mounts[1].is_read_only == (mode == "ro"));
    std::istringstream mutated(random.mutated(text));
    REQUIRE_NOTHROW(parse_mounts(mutated));
  });
}

TEST_CASE("the properties of units read back") {
  using units = std::vector<unit_properties>;
  const auto print = [](const units& all) {
    std::string text;
    for (const auto& unit : all) {
      if (!text.empty()) text += "\n";
      for (const auto& [name, value] : unit) text += name + "=" + value + "\n";
    }
    return text;
  };
  const auto parse = [](const std::string& text) { return std::optional(parse_unit_properties(text)); };
  for_each_seed([&](random_input& random) {
    units all(random.below(4));
    for (auto& unit : all)
      for (auto count = 1 + random.below(3); count > 0; --count)
        unit.emplace(random.text("Ab", 1, 3), random.text("a= {;", 0, 8));
    check_round_trip(random, all, print, parse);
  });
}

}  // namespace troupe::testing
