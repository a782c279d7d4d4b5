#pragma once
/// Valid files as lists of tokens, and the slips that people make in them.

#include <unistd.h>

#include <filesystem>
#include <format>
#include <fstream>
#include <vector>

#include "base/text.hpp"
#include "tests/parsers/random_input.hpp"

namespace troupe::testing {

/// Each token brings the white space that follows it. A comment is one token.
using token_list = std::vector<std::string>;

inline void append_tokens(token_list& to, std::initializer_list<std::string> more) { to.insert(to.end(), more); }

/// One token is dropped, repeated or added, or the file ends early.
inline token_list with_slip(random_input& random, token_list tokens, const token_list& strays) {
  const auto place = tokens.begin() + static_cast<std::ptrdiff_t>(random.below(tokens.size()));
  if (random.one_in(2))
    tokens.insert(place, random.one_in(4) ? std::string(*place) : strays[random.below(strays.size())]);
  else
    tokens.erase(place, random.one_in(4) ? tokens.end() : place + 1);
  return tokens;
}

inline const token_list jaas_strays{"; ", "= ",  "{ ",    "} ", ", ",        "# ",
                                    "' ", "\" ", "word ", "7 ", "\"text\" ", "user_x= "};

inline token_list random_jaas(random_input& random) {
  token_list tokens{"Server ", "{\n", "a.DigestLoginModule ", random.one_of({"required\n", "OPTIONAL "})};
  for (auto user = 1 + random.below(3); user > 0; --user) {
    if (random.one_in(2))
      tokens.push_back(random.one_of({"// user_old=\"a\"\n", "/ user_old=\"a\";\n", "/* ; \n**/ "}));
    const auto name = "user_" + std::to_string(user);
    const auto password =
        random.one_of({"", "a b", R"(\"\\\t\101\q)", "/*;=#'", "${p}${/}", "${{a}}b", "${", "\xc3\xbc"});
    append_tokens(tokens, {random.one_in(2) ? name + " " : "\"" + name + "@x\" ", "= ",
                           random.one_in(4) ? "w" + random.text("a7.-_$*", 0, 4) + " " : "\"" + password + "\"\n"});
  }
  append_tokens(tokens, {";\n", "} ", ";\n"});
  return tokens;
}

inline const token_list zoo_cfg_strays{"x",           "7", ":", ";", "\\", "\"", " # note", "sever.9=127.0.0.1:9:10\n",
                                       "ticktime=9\n"};

/// The file `myid` of `data` must have the id 1.
inline token_list random_zoo_cfg(random_input& random, const std::filesystem::path& data) {
  token_list tokens{"dataDir=" + data.string() + "\n"};
  const auto add = [&](const std::string& key, const token_list& value) {
    if (random.one_in(4)) tokens.push_back(random.one_of({"# a=1\n", "! b\n"}));
    append_tokens(tokens, {key, random.one_of({"=", " = ", ": ", " "})});
    tokens.insert(tokens.end(), value.begin(), value.end());
    tokens.emplace_back("\n");
  };
  add("clientPort", {"2181"});
  add("tickTime", {std::to_string(1000 + random.below(999))});
  add("initLimit", {std::to_string(11 + random.below(9))});
  add("syncLimit", {std::to_string(11 + random.below(9))});
  add("reconfigEnabled", {random.one_of({"true", "TRUE"})});
  for (int id = 1; id <= 3; ++id) {
    token_list line{std::format("127.0.0.{}", id), ":", "2888", ":", "3888"};
    if (id == 3 && random.one_in(2)) append_tokens(line, {":", "observer"});
    add(std::format("server.{}", id), line);
  }
  return tokens;
}

class scratch_folder {
 public:
  scratch_folder() {
    std::string name = (std::filesystem::temp_directory_path() / "troupe-XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path = name;
  }
  scratch_folder(const scratch_folder&) = delete;
  scratch_folder& operator=(const scratch_folder&) = delete;
  ~scratch_folder() { std::filesystem::remove_all(path); }

  std::filesystem::path write(const std::string& name, const std::string& text) const {
    std::ofstream(path / name) << text;
    return path / name;
  }

  std::filesystem::path path;
};

}  // namespace troupe::testing
