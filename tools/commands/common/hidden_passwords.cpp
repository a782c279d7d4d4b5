#include "tools/commands/common/hidden_passwords.hpp"

#include <algorithm>
#include <string_view>

namespace troupe::tools {

namespace {

/// The shell also takes its options with one hyphen.
bool is_password_option(std::string_view name) {
  if (!name.starts_with('-')) return false;
  name.remove_prefix(name.starts_with("--") ? 2 : 1);
  return name == "auth" || name == "sasl" || name == "zookeeper-auth";
}

}  // namespace

void hide_passwords(std::span<char*> arguments) {
  int hidden_words = 0;
  for (char* argument : arguments) {
    const std::string_view word = argument;
    const auto equals = word.find('=');
    auto start = word.size();
    if (hidden_words > 0) {
      --hidden_words;
      start = 0;
    } else if (is_password_option(word)) {
      hidden_words = 1;
    } else if (is_password_option(word.substr(0, equals))) {
      start = equals + 1;
    } else if (word == "addauth") {
      hidden_words = 2;
    } else if (const auto command = word.find("addauth"); command != word.npos) {
      start = std::min(word.find_first_of(" \t\r\n\f\v", command), word.size() - 1) + 1;
    }
    std::fill(argument + start, argument + word.size(), 'x');
  }
}

}  // namespace troupe::tools
