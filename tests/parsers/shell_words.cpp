/// The shell finds the words, commands and options that a line was written from, and loses no character in silence.

#include <algorithm>
#include <vector>

#include "base/text.hpp"
#include "cluster/commit/bootstrap_acl.hpp"
#include "tests/parsers/random_input.hpp"
#include "tools/commands/common/hidden_passwords.hpp"
#include "tools/shell/arguments.hpp"
#include "tools/shell/formats.hpp"

namespace troupe::testing {
namespace {

namespace cli = tools::cli;

bool is_test_command(const std::string& word) { return word == "get" || word == "set"; }

/// Appends a random word to the line, in quotes if it needs them, and returns it.
std::string append_word(random_input& random, std::string& line) {
  const auto quote = random.one_of({"", "'", "\""});
  auto word = quote.empty() ? "/" + random.text("a\"'\\#;-", 0, 4) + "z" : random.text("a\"'\\#; \t\n", 0, 6);
  if (!quote.empty()) std::erase(word, quote[0]);
  line += random.text(" \t", 1, 2) + quote + word + quote;
  return word;
}

/// Returns the entry, and appends its text.
zk::acl append_acl_entry(random_input& random, const std::string& scheme, const std::string& id, std::string& text) {
  const auto letters = random.text("rwcda", 0, 5);
  zk::acl entry{0, {scheme, id}};
  for (const char letter : letters) entry.perms |= 1 << std::string_view("rwcda").find(letter);
  text += scheme + ":" + id + ":" + letters;
  return entry;
}

}  // namespace

TEST_CASE("a list of commands reads back with all its words") {
  for_each_seed([](random_input& random) {
    std::vector<cli::words> commands(1 + random.below(3));
    std::string line;
    for (auto& command : commands) {
      if (!line.empty()) line += random.one_of({"; ", " ; "});
      command.push_back(random.one_of({"get", "set"}));
      line += command.back();
      for (auto count = random.below(4); count > 0; --count) command.push_back(append_word(random, line));
    }
    CAPTURE(line);
    REQUIRE_NOTHROW(cli::check_quotes(line));
    REQUIRE(cli::commands_of(line, is_test_command) == commands);
  });
}

TEST_CASE("the words of any line cover it, except for white space and for quotes that are reported as open") {
  for_each_seed([](random_input& random) {
    const auto line = random.text("ab;\"'\\ \t\n", 0, 16);
    CAPTURE(line);
    auto rest = line;
    for (const auto& word : cli::split(line)) {
      const std::string quote(word.quoted ? 1 : 0, line.at(word.begin));
      const auto written = quote + word.text + quote;
      REQUIRE(rest.substr(word.begin, written.size()) == written);
      rest.replace(word.begin, written.size(), written.size(), ' ');
    }
    const auto left = rest.find_first_not_of(" \t\n");
    REQUIRE(cli::unclosed_quote(line).value_or(' ') == (left == rest.npos ? ' ' : rest[left]));
    REQUIRE(rest.find_first_not_of(" \t\n\"'") == rest.npos);
  });
}

TEST_CASE("an option may stand anywhere and in any form, and a mutated one is read or refused") {
  constexpr std::string_view options = "s w v:";
  for_each_seed([&](random_input& random) {
    const auto version = static_cast<std::int32_t>(random.below(1000)) - 1;
    const auto number = std::to_string(version);
    const cli::words given{"/a", random.one_of({"data", "-", "-5", "", "a=b"})};
    const std::vector<cli::words> forms{{"-v", number}, {"-v" + number}, {"--v=" + number}, {"-wv" + number}};
    auto command = given;
    const auto& form = forms[random.below(forms.size())];
    command.insert(command.begin() + random.below(3), form.begin(), form.end());
    const bool has_flag = random.one_in(2);
    if (has_flag) command.push_back(random.one_of({"-s", "--s", "-ws"}));
    command.insert(command.begin(), "set");
    CAPTURE(joined(command, " "));
    const cli::arguments read(command, options);
    REQUIRE(read.all() == given);
    REQUIRE(read.version() == version);
    REQUIRE(read.has("s") == has_flag);

    for (auto& word : command) word = random.one_in(2) ? word : random.mutated(word);
    try {
      const cli::arguments mutated(command, options);
      for (const auto& word : mutated.all()) REQUIRE(std::ranges::count(command, word) > 0);
      mutated.version();
    } catch (const cli::command_error& refusal) {
      REQUIRE_FALSE(std::string(refusal.what()).empty());
    }
  });
}

TEST_CASE("an ACL reads back in the shell, and a mutated one keeps all its entries or is refused") {
  for_each_seed([](random_input& random) {
    zk::acl_list list;
    std::string text;
    for (auto count = 1 + random.below(3); count > 0; --count) {
      if (!text.empty()) text += ",";
      list.push_back(append_acl_entry(random, random.one_of({"ip", "x509"}), random.text("a:=/ ", 0, 6), text));
    }
    REQUIRE((cli::parse_acl(text) == list));
    const auto mutated = random.mutated(text);
    CAPTURE(mutated);
    try {
      const auto read = cli::parse_acl(mutated);
      REQUIRE(read.size() == 1 + static_cast<std::size_t>(std::ranges::count(mutated, ',')));
    } catch (const cli::command_error& refusal) {
      REQUIRE_FALSE(refusal.advice.empty());
    }
  });
}

TEST_CASE("an entry of bootstrap-acls reads back, also if its id has colons and equals signs") {
  for_each_seed([](random_input& random) {
    const auto path = "/" + random.text("abc", 0, 4);
    auto text = path + "=";
    const auto entry = append_acl_entry(random, "x509", "CN=a" + random.text("a:", 0, 4) + ",O=b", text);
    CAPTURE(text);
    const auto read = commit::parse_bootstrap_acl(text);
    REQUIRE(read);
    REQUIRE(read->path == path);
    REQUIRE((read->entry == entry));
    const auto mutated = random.mutated(text);
    if (const auto accepted = commit::parse_bootstrap_acl(mutated))
      REQUIRE(mutated.starts_with(accepted->path + "=" + accepted->entry.who.scheme + ":" + accepted->entry.who.name));
  });
}

TEST_CASE("no password stays among the arguments of a process, however they are written") {
  for_each_seed([](random_input& random) {
    const auto login = "ann" + random.text("=:-", 1, 3) + "SECRET";
    const auto option = random.one_of({"-", "--"}) + random.one_of({"auth", "sasl", "zookeeper-auth"});
    const auto blank = random.text(" \t", 1, 2);
    const auto line = random.one_of({"", "ls /; "}) + "addauth" + blank + "digest" + blank + login;
    const std::vector<cli::words> forms{{option, login}, {option + "=" + login}, {"addauth", "digest", login}, {line}};
    auto words = forms[random.below(forms.size())];
    words.insert(words.begin(), {"troupe", "cli"});
    words.emplace_back("--server=a:1");
    CAPTURE(joined(words, " "));
    std::vector<char*> arguments;
    for (auto& word : words) arguments.push_back(word.data());
    tools::hide_passwords(arguments);
    REQUIRE(joined(words, " ").find("SECRET") == std::string::npos);
    REQUIRE(words.back() == "--server=a:1");
  });
}

}  // namespace troupe::testing
