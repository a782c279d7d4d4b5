/// The lines of /etc/default/troupe, and the server lines of ZooKeeper.

#include <format>

#include "base/text.hpp"
#include "cluster/members/server_line.hpp"
#include "server/config/options_file.hpp"
#include "tests/parsers/random_input.hpp"

namespace troupe::testing {

TEST_CASE("each line of the service's options is a variable or a comment, however it is indented and quoted") {
  for_each_seed([](random_input& random) {
    const auto blanks = [&] { return random.text(" \t", 0, 2); };
    std::string text;
    std::vector<service_variable> meant;
    for (auto count = 1 + random.below(4); count > 0; --count) {
      if (random.one_in(2)) text += blanks() + random.one_of({"#TROUPE_OPTIONS=\"a\n", "; A=1\r\n", "\n"});
      const auto name = random.one_of({"TROUPE_OPTIONS", "JVMFLAGS"});
      const auto word = random.text("ab-=/#;", 1, 6);
      const std::vector<std::pair<std::string, std::string>> forms{{word + " 'a b'", word + " 'a b'"},
                                                                   {word + " \\\n  b", word + "   b"},
                                                                   {"'" + word + "\n\\\"'", word + "\n\\\""},
                                                                   {"\"" + word + " \\\"\\a\\\n\"", word + " \"\\a"},
                                                                   {"", ""}};
      const auto& [written, value] = forms[random.below(forms.size())];
      std::string line;
      for (const auto& part : {name, std::string("="), written}) line += blanks() + part;
      line += blanks();
      line += random.one_of({"\n", "\r\n"});
      meant.push_back({name, value, text.size(), line.size()});
      text += line;
    }
    CAPTURE(text);
    const auto described = [](const service_variable& one) {
      return std::format("{}=<{}> {}+{}", one.name, one.value, one.begin, one.size);
    };
    REQUIRE(joined(service_variables(text), "\n", described) == joined(meant, "\n", described));
    const auto mutated = random.mutated(text);
    CAPTURE(mutated);
    for (const auto& one : service_variables(mutated)) REQUIRE(one.begin + one.size <= mutated.size());
  });
}

TEST_CASE("a blank in a server line is refused, unless it stands between two fields") {
  CHECK_FALSE(parse_server_line("zoo 1:2888:3888"));
  for_each_seed([](random_input& random) {
    const auto host = random.one_of({"zoo1.example.org", "10.0.0.1", "[fd00::1]"});
    const std::vector<std::string> tokens{host, ":", "2888", ":", "3888", ":", "observer", ";", host, ":", "2181"};
    std::string line;
    const auto split_token = random.below(2 * tokens.size());
    bool is_split = false;
    for (std::size_t index = 0; index < tokens.size(); ++index) {
      auto token = tokens[index];
      if (index == split_token && token.size() > 1) {
        token.insert(1 + random.below(token.size() - 1), " ");
        is_split = true;
      }
      line += random.text(" \t", 0, 1) + token;
    }
    CAPTURE(line);
    const auto read = parse_server_line(line + random.text(" ", 0, 1));
    REQUIRE(read.has_value() == !is_split);
    if (read) REQUIRE((read->address.text() == host + ":2888" && read->observer && read->client_port == 2181));
  });
}

}  // namespace troupe::testing
