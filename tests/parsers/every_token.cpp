/// Each token of a file has an effect, is a comment, or is refused. So no slip leaves the result as it was.

#include <optional>
#include <set>
#include <sstream>

#include "server/config/configuration.hpp"
#include "server/config/jaas.hpp"
#include "server/config/zoo_cfg.hpp"
#include "tests/parsers/token_files.hpp"
#include "tools/operations/data/import_line.hpp"

namespace troupe::testing {
namespace {

/// What a reader makes of a text. Nothing if it refuses the text.
using reading = std::optional<std::string>;

/// Comments begin with one of `comment_signs`. Only slips that change the other tokens are checked.
template <class Read>
void check_every_token_counts(random_input& random, const token_list& tokens, const token_list& strays,
                              std::string_view comment_signs, const Read& read) {
  const auto without_comments = [&](token_list all) {
    std::erase_if(all, [&](const std::string& token) { return comment_signs.contains(token.front()); });
    return joined(all, "");
  };
  const auto text = joined(tokens, "");
  CAPTURE(text);
  const reading meant = read(text);
  REQUIRE(meant);
  REQUIRE(read(without_comments(tokens)) == meant);
  const auto slipped = with_slip(random, tokens, strays);
  const auto slipped_text = joined(slipped, "");
  CAPTURE(slipped_text);
  if (without_comments(slipped) != without_comments(tokens)) REQUIRE(read(slipped_text) != meant);
}

reading printed_unless_refused(const configuration_result& loaded, const node_actor_config& caf) {
  if (!loaded.errors.empty()) return std::nullopt;
  std::ostringstream printed;
  print_configuration(printed, loaded.config, caf);
  return printed.str();
}

/// No value is a default, and no comma is optional.
token_list random_node_conf(random_input& random) {
  token_list tokens{"[troupe]\n", "data-dir ", "= ", "\"d\"\n"};
  const auto maybe = [&](std::initializer_list<std::string> line) {
    if (random.one_in(4)) tokens.push_back(random.one_of({"# id = 7\n", "; [a\n"}));
    if (random.one_in(2)) append_tokens(tokens, line);
  };
  maybe({"tick ", "= ", "3s\n"});
  maybe({"ballast ", "= ", "false\n"});
  maybe({"backup ", "= {", "to ", "= ", "\"b\" ", ", ", "keep ", "= ", "91 ", "}\n"});
  maybe({"members ", "= ", "[ ", "{ ", "id = 1 ", ", ", "address = \"a:1\" ", "} ", ", ", "{ ", "id = 2 ", ", ",
         "address = \"b:1\" ", "} ", "]\n"});
  maybe({"[troupe]\nenforce-auth-schemes ", "= ", "[ ", "\"digest\" ", "]\n"});
  maybe({"[scheduler]\n", "max-threads ", "= ", "917\n"});
  return tokens;
}

}  // namespace

TEST_CASE("each token of a node.conf has an effect, is a comment, or is refused") {
  const token_list strays{"[ ", "] ", "{ ", "} ", "\" ", "word ", "7 ", "// ", "\"text\" ", "id = 3, ", "to = \"c\", "};
  for_each_seed([&](random_input& random) {
    auto tokens = random_node_conf(random);
    // A group may be opened again, so the first token stays out of the slips.
    tokens.erase(tokens.begin());
    tokens.emplace_back("[logger]\nfile-name = \"last\"\n");
    check_every_token_counts(random, tokens, strays, "#;", [](const std::string& text) -> reading {
      node_actor_config caf;
      const auto loaded = parse_configuration("[troupe]\n" + text, "node.conf", "/d", caf);
      const auto printed = printed_unless_refused(loaded, caf);
      return printed ? reading(*printed + caf::get_or(caf, "logger.file-name", "")) : printed;
    });
  });
}

TEST_CASE("each token of a JAAS file has an effect, is a comment, or is refused") {
  for_each_seed([](random_input& random) {
    check_every_token_counts(random, random_jaas(random), jaas_strays, "/", [](const std::string& text) -> reading {
      try {
        return joined(parse_jaas(text, "f", "Server", {{"p", "value"}}).options, "\n",
                      [](const auto& option) { return option.first + "=" + option.second; });
      } catch (const std::runtime_error&) {
        return std::nullopt;
      }
    });
  });
}

TEST_CASE("each token of a zoo.cfg has an effect, is a comment, or is refused or reported") {
  const scratch_folder folder;
  folder.write("myid", "1");
  for_each_seed([&](random_input& random) {
    // Java gives no meaning to a second separator or line end, or to a backslash before a plain letter.
    const auto tokens = random_zoo_cfg(random, folder.path);
    token_list merged;
    for (const auto& token : tokens) {
      if (token.find_first_not_of("=: \n") == std::string::npos)
        merged.back() += token;
      else
        merged.push_back(token);
    }
    merged.front() += "snapCount=77\n";
    const token_list strays{"x", "7", "\"", "y # note", "sever.9=127.0.0.1:9:10\n", "ticktime=9\n"};
    const auto first = merged.front();
    merged.erase(merged.begin());
    check_every_token_counts(random, merged, strays, "#!", [&](const std::string& text) -> reading {
      node_actor_config caf;
      const auto result = load_zoo_cfg(folder.write("zoo.cfg", first + text), caf);
      if (!result.loaded.errors.empty()) return std::nullopt;
      return joined(result.translated, "\n", [](const auto& key) { return key.first + key.second; }) +
             joined(result.remarks, "\n");
    });
  });
}

TEST_CASE("each token of a myid has an effect, is a comment, or is refused") {
  const scratch_folder folder;
  const auto file =
      folder.write("zoo.cfg", std::format("dataDir={}\nserver.1=a:1:2\nserver.2=b:1:2\n", folder.path.string()));
  for_each_seed([&](random_input& random) {
    std::set<std::string> words;
    std::string text;
    for (auto count = 1 + random.below(3); count > 0; --count) {
      text += *words.insert(random.one_of({"1", "2", "x"})).first;
      text += random.one_of({" ", "\n", "\r\n", "\n# was 2\n", " #\n"});
    }
    CAPTURE(text);
    folder.write("myid", text);
    const auto result = load_zoo_cfg_ensemble(file);
    const bool is_one_id = words.size() == 1 && parse_integer<int>(*words.begin());
    REQUIRE(result.loaded.errors.empty() == is_one_id);
    if (is_one_id) REQUIRE(std::to_string(result.loaded.config.id) == *words.begin());
  });
}

TEST_CASE("each token of an import line has an effect or is refused, and no refusal is in the words of the library") {
  const token_list strays{
      ",", ":", "{", "}", "[", "]", "\"", "7", "null", R"("note":1,)", R"("data":"b",)", R"("base64":"",)"};
  for_each_seed([&](random_input& random) {
    token_list tokens{"{", R"("path")", ":", R"("/a")", ",", R"("data")", ":", random.one_of({R"("a:\"")", "null"})};
    if (random.one_in(2)) append_tokens(tokens, {",", random.one_of({R"("ttl":5)", R"("container":true)"})});
    if (random.one_in(2))
      append_tokens(tokens, {",", R"("acl")", ":", "[", "{", R"("scheme":"sasl",)", R"("id":"ann",)", R"("perms")", ":",
                             R"("r")", "}", "]"});
    tokens.emplace_back("}");
    check_every_token_counts(random, tokens, strays, "", [](const std::string& text) -> reading {
      try {
        return zkclient::json_of(subtrees::parse_znode(text));
      } catch (const std::runtime_error& e) {
        REQUIRE_FALSE(std::string_view(e.what()).contains("json.exception"));
        return std::nullopt;
      }
    });
  });
}

}  // namespace troupe::testing
