#include "tools/shell/arguments.hpp"

#include <doctest/doctest.h>

#include <random>

#include "base/text.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/script.hpp"

using namespace troupe::tools::cli;

namespace {

std::vector<words> commands_in(const std::string& line) {
  return commands_of(line, [](const std::string& word) { return find_command(word) != nullptr; });
}

}  // namespace

TEST_CASE("a command without arguments may stand between two others") {
  CHECK(commands_in("set /a x; whoami; get /a") == std::vector<words>{{"set", "/a", "x"}, {"whoami"}, {"get", "/a"}});
  CHECK(commands_in("set /a x; whoami; y").size() == 1);
}

TEST_CASE("a line is taken apart as zkCli does it") {
  CHECK(commands_in("create /a \"two words\" 'one \"q\"'") ==
        std::vector<words>{{"create", "/a", "two words", "one \"q\""}});
  CHECK(commands_in("set /a it's \"\" end\"") == std::vector<words>{{"set", "/a", "it's", "", "end\""}});
  CHECK(commands_in("set /a \"never closed") == std::vector<words>{{"set", "/a", "never", "closed"}});
  CHECK(commands_in("  \t ").empty());
}

TEST_CASE("a semicolon ends a command only in front of another one: data have semicolons, too") {
  CHECK(commands_in("ls /; get /a ;stat /b") == std::vector<words>{{"ls", "/"}, {"get", "/a", ";stat", "/b"}});
  CHECK(commands_in("create /a x=1;y=2; ls /") == std::vector<words>{{"create", "/a", "x=1;y=2"}, {"ls", "/"}});
  CHECK(commands_in("create /a x; y") == std::vector<words>{{"create", "/a", "x;", "y"}});
  CHECK(commands_in("create /a 'x;' ls") == std::vector<words>{{"create", "/a", "x;", "ls"}});
  CHECK(commands_in("ls / ;") == std::vector<words>{{"ls", "/"}});
  CHECK(commands_in("set /a x;") == std::vector<words>{{"set", "/a", "x;"}});
}

TEST_CASE("options stand anywhere, together, and with their values") {
  const arguments given({"get", "/a", "-sw", "-v", "3", "--", "-x"}, "s w x v:");
  CHECK(given.all() == words{"/a", "-x"});
  CHECK(given.has("s"));
  CHECK(given.has("w"));
  CHECK_FALSE(given.has("x"));
  CHECK(given.version() == 3);
  CHECK(arguments({"set", "-v7", "/a", "-5"}, "v: s").version() == 7);
  CHECK(arguments({"reconfig", "-members=server.1=a:1:2;3"}, "members: m").value("members") == "server.1=a:1:2;3");
  CHECK(arguments({"set", "/a", "-5"}, "v: s")[1] == "-5");
}

TEST_CASE("what is wrong with options is named") {
  CHECK_THROWS_WITH_AS(arguments({"get", "-q"}, "s w"), "Unrecognized option: -q", command_error);
  CHECK_THROWS_WITH_AS(arguments({"get", "-v"}, "s v:"), "Missing argument for option: v", command_error);
  CHECK_THROWS_WITH_AS(arguments({"get", "-v", "x"}, "s v:").version(), "-v needs a number, not 'x'", command_error);
  CHECK_THROWS_WITH_AS(arguments({"a", "-n", "0"}, "n:").number("n", 1, 1), "-n must be 1 or more, not 0",
                       command_error);
}

TEST_CASE("a line of a script is read as people save it") {
  command_lines lines;
  CHECK(lines.add("\xEF\xBB\xBFls /") == "ls /");
  CHECK_FALSE(lines.add("  # a 'comment"));
  CHECK_FALSE(lines.add(""));
  CHECK(lines.add("create /a #1") == "create /a #1");
  CHECK(lines.add("create /a it's") == "create /a it's");
  CHECK_THROWS_WITH(command_lines().add(std::string("l\0s\0", 4)), doctest::Contains("UTF-16"));
}

TEST_CASE("a script keeps every quoted value whole") {
  constexpr unsigned seed = 140;
  std::mt19937 random(seed);
  for (int round = 0; round < 2'000; ++round) {
    const auto [quote, other] = round % 2 == 0 ? std::pair('"', '\'') : std::pair('\'', '"');
    const auto letters = std::string("a \n\n#;") + other;
    std::string value;
    for (auto size = random() % 12; size > 0; --size) value += letters[random() % letters.size()];
    CAPTURE(value);
    command_lines lines;
    std::vector<words> found;
    for (const auto& line : troupe::split("set /a " + (quote + value + quote) + "\nls /", '\n'))
      if (const auto command = lines.add(line)) found.push_back(commands_in(*command).at(0));
    lines.finish();
    REQUIRE(found == std::vector<words>{{"set", "/a", value}, {"ls", "/"}});
  }
}

TEST_CASE("every command has its help, and its name once") {
  for (const auto& one : commands()) {
    CHECK(*one.help != 0);
    const bool found = find_command(one.name) == &one;
    CHECK(found);
  }
}
