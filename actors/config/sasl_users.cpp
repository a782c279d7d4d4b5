#include "actors/config/sasl_users.hpp"

#include <utility>
#include <vector>

#include "actors/config/configuration_source.hpp"
#include "base/plain_text.hpp"

namespace troupe {
namespace {

struct jaas_token {
  enum class kind { word, string, sign } what;
  std::string text;
};

/// Comments are those of Java, and lines' ends behind '#'.
std::vector<jaas_token> jaas_tokens(std::string_view text) {
  constexpr std::string_view signs = "{}=;";
  std::vector<jaas_token> out;
  std::size_t at = 0;
  const auto skip_to_end_of = [&](std::string_view mark) {
    const auto end = text.find(mark, at);
    at = end == text.npos ? text.size() : end + mark.size();
  };
  while (at < text.size()) {
    const auto rest = text.substr(at);
    if (rest.starts_with("/*")) {
      skip_to_end_of("*/");
    } else if (rest.starts_with("//") || rest.front() == '#') {
      skip_to_end_of("\n");
    } else if (rest.front() == '"') {
      std::string value;
      for (++at; at < text.size() && text[at] != '"'; ++at) {
        if (text[at] == '\\' && at + 1 < text.size()) ++at;
        value += text[at];
      }
      ++at;
      out.push_back({jaas_token::kind::string, std::move(value)});
    } else if (signs.find(rest.front()) != signs.npos) {
      out.push_back({jaas_token::kind::sign, std::string(1, rest.front())});
      ++at;
    } else if (static_cast<unsigned char>(rest.front()) <= ' ') {
      ++at;
    } else {
      const auto end = rest.find_first_of("{}=;\" \t\n");
      out.push_back({jaas_token::kind::word, std::string(rest.substr(0, end))});
      at = end == rest.npos ? text.size() : at + end;
    }
  }
  return out;
}

}  // namespace

sasl_users_result parse_sasl_users(std::string_view text, const std::string& name) {
  constexpr std::string_view prefix = "user_";
  sasl_users_result result;
  std::string section;
  const auto tokens = jaas_tokens(text);
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const auto& [what, word] = tokens[i];
    const auto next_is = [&](std::string_view sign) { return i + 1 < tokens.size() && tokens[i + 1].text == sign; };
    if (what == jaas_token::kind::sign && word == "}") section.clear();
    if (what != jaas_token::kind::word) continue;
    if (next_is("{")) section = word;
    if (section != "Server" || !word.starts_with(prefix) || !next_is("=") || i + 2 >= tokens.size()) continue;
    const auto user = word.substr(prefix.size());
    if (user.empty()) continue;
    if (!result.users.emplace(user, tokens[i + 2].text).second) {
      result.error = name + " names the user " + user + " twice";
      return result;
    }
  }
  if (result.users.empty())
    result.error = name + " names no user: its section Server { ... } needs lines such as user_ann=\"her password\"";
  return result;
}

sasl_users_result read_sasl_users(const std::filesystem::path& file) {
  const auto source = read_configuration_file(file);
  if (!source.error.empty()) return {{}, source.error};
  return parse_sasl_users(plain_text(source.text), file.string());
}

}  // namespace troupe
