/// What the JVM and ZooKeeper read or write has the same meaning for Troupe.

#include <cstdlib>
#include <map>
#include <regex>

#include "base/hex.hpp"
#include "base/java_properties.hpp"
#include "migration/operations/member_list.hpp"
#include "migration/operations/survey.hpp"
#include "server/config/zookeeper_unit.hpp"
#include "tests/parsers/random_input.hpp"

namespace troupe::testing {
namespace {

using property_map = std::map<std::string, std::string>;

property_map random_properties(random_input& random) {
  property_map all;
  for (auto count = random.below(4); count > 0; --count) {
    const auto value = random.text("ant=$#\\\"' \t\r\n\f", 0, 8);
    all[random.text("abc.", 1, 4)] = value;
  }
  return all;
}

/// A variable has no escapes, so a quote stands between quotes of the other kind.
std::string flag_in_variable(random_input& random, const std::string& flag) {
  std::string text;
  for (const char letter : flag) {
    const bool needs_quotes = std::string_view("\"' \t\r\n\f").find(letter) != std::string_view::npos;
    const auto quote = letter == '"' ? "'" : letter == '\'' ? "\"" : random.one_of({"'", "\""});
    text += needs_quotes || random.one_in(8) ? quote + letter + quote : std::string(1, letter);
  }
  return text;
}

/// By the section on argument files in the manual of the command `java`.
std::string flag_in_file(random_input& random, const std::string& flag) {
  const auto quote = random.one_of({"'", "\""});
  const std::map<char, std::string> escapes{{'\n', "\\n"}, {'\r', "\\r"},  {'\t', "\\t"},
                                            {'\f', "\\f"}, {'\\', "\\\\"}, {quote[0], "\\" + quote}};
  std::string text = quote;
  for (const char letter : flag) {
    if (letter != ' ' && random.one_in(8)) text += random.one_of({"\\\n", "\\\r\n", "\\\n \t"});
    text += escapes.contains(letter) ? escapes.at(letter) : std::string(1, letter);
  }
  // The end of a line closes an open quote.
  return text + (random.one_in(4) ? "\n" : quote);
}

property_map properties_of_jvm(const std::string& text, bool is_file) {
  jvm_flags flags;
  for (const auto& argument : split_jvm_arguments(text, is_file)) flags.add_argument(argument);
  return flags.properties;
}

property_map properties_of_environment(const std::string& text) {
  constexpr auto variable = "TROUPE_TEST_OPTIONS";
  ::setenv(variable, text.c_str(), 1);
  property_map all;
  for (const auto& definition : definitions_in_environment({variable}))
    all[split_definition(definition).key] = split_definition(definition).value;
  return all;
}

}  // namespace

TEST_CASE("the properties in a variable of the JVM read back, from ZooKeeper's process and from the environment") {
  for_each_seed([](random_input& random) {
    const auto properties = random_properties(random);
    std::string text = random.one_of({"", " ", "-Xmx1g "});
    for (const auto& [name, value] : properties)
      text += flag_in_variable(random, "-D" + name + "=" + value) + random.text(" \t\r\n\f\v", 1, 2);
    CAPTURE(text);
    REQUIRE(properties_of_jvm(text, false) == properties);
    REQUIRE(properties_of_environment(text) == properties);
    const std::string mutated = random.mutated(text).c_str();  // A variable has no zero bytes.
    CAPTURE(mutated);
    REQUIRE(properties_of_jvm(mutated, false) == properties_of_environment(mutated));
  });
}

TEST_CASE("the properties in an argument file of the JVM read back") {
  for_each_seed([](random_input& random) {
    const auto properties = random_properties(random);
    std::string text;
    for (const auto& [name, value] : properties) {
      text += random.one_of({"", "-Xmx1g ", "# it's -Dz=1\n", "#-Dz=1\r", "-Dz=1#drops its word\n"});
      text += flag_in_file(random, "-D" + name + "=" + value) + random.text(" \t\r\n\f", 1, 2);
    }
    CAPTURE(text);
    REQUIRE(properties_of_jvm(text, true) == properties);
    REQUIRE_NOTHROW(properties_of_jvm(random.mutated(text), true));
  });
}

TEST_CASE("a number of Java reads back, and has at most one sign, at its beginning") {
  const std::regex well_formed("[-+]?[0-9]+|0[xX][0-9a-fA-F]+");
  for_each_seed([&](random_input& random) {
    const auto number = static_cast<std::int64_t>(random.number() / 2);
    REQUIRE(parse_java_number(std::to_string(-number)) == -number);
    for (const auto& valid : {std::to_string(number), "+" + std::to_string(number), to_hex(number)}) {
      REQUIRE(parse_java_number(valid) == number);
      const auto mutated = random.mutated(valid);
      CAPTURE(mutated);
      if (parse_java_number(mutated)) REQUIRE(std::regex_match(mutated, well_formed));
    }
  });
}

TEST_CASE("each server of ZooKeeper's member list is read with its ports and its role") {
  for_each_seed([](random_input& random) {
    const auto port = [&] { return static_cast<std::uint16_t>(1 + random.below(65'535)); };
    std::map<std::int64_t, server_line> servers;
    std::string text;
    for (auto count = random.below(6); count > 0; --count) {
      const auto id = static_cast<std::int64_t>(random.below(1000));
      auto& server = servers[id];
      server.address = {random.one_of({"zoo-1.example", "10.0.0.1", "fd00::1"}), port()};
      server.election_port = port();
      server.observer = random.one_in(3);
      server.client_port = port();
      text += "server." + std::to_string(id) + "=" + server.address.text() + ":" +
              std::to_string(server.election_port) + random.one_of({"", "|[::2]:1:2"}) +
              (server.observer ? ":observer" : random.one_of({"", ":participant"})) + ";" +
              random.one_of({"", "0.0.0.0:", "[::]:"}) + std::to_string(server.client_port) + "\n";
    }
    CAPTURE(text);
    const auto list = migration::parse_member_list(text + "version=10000000a");
    REQUIRE(list.version == 0x10000000a);
    REQUIRE(list.servers.size() == servers.size());
    for (const auto& [id, server] : servers) {
      const auto& read = list.servers.at(id);
      REQUIRE(read.address.text() == server.address.text());
      REQUIRE(read.election_port == server.election_port);
      REQUIRE(read.observer == server.observer);
      REQUIRE(read.client_port == server.client_port);
    }
    try {
      migration::parse_member_list(random.mutated(text));
    } catch (const std::runtime_error& refusal) {
      REQUIRE(std::string(refusal.what()).starts_with("ZooKeeper's member list has the invalid key"));
    }
  });
}

TEST_CASE("an answer to srvr gives its numbers, and a mutated one gives a mode or a problem") {
  for_each_seed([](random_input& random) {
    const auto zxid = static_cast<zxid_t>(random.number() / 2);
    const auto znodes = static_cast<std::int64_t>(random.number() / 2);
    const auto version = "3." + std::to_string(random.below(12)) + ".0";
    const auto mode = random.one_of({"leader", "follower", "standalone"});
    const auto text = "Zookeeper version: " + version + "-5a02a05, built on 2022-02-25 08:49 UTC\nConnections: 3\n" +
                      "Zxid: " + to_hex(zxid) + "\nMode: " + mode + "\nNode count: " + std::to_string(znodes) + "\n";
    const auto read = migration::parse_srvr("a:1", text);
    REQUIRE(read.version == version);
    REQUIRE(read.mode == mode);
    REQUIRE(read.zxid == zxid);
    REQUIRE(read.znodes == znodes);
    const auto mutated = migration::parse_srvr("a:1", random.mutated(text));
    REQUIRE(mutated.mode.empty() != mutated.problem.empty());
  });
}

}  // namespace troupe::testing
