#pragma once
/// Checks a configuration file before CAF parses it. CAF drops a whole group if the file ends within a value, keeps one of two values of
/// a key, and names its errors by the states of its parser.

#include <optional>
#include <string>
#include <string_view>

namespace troupe {

/// The first error as "LINE: cause and remedy", to follow the name of the file. It has no value, because that may be a password.
/// `text` is as plain_syntax() makes it.
std::optional<std::string> ini_syntax_error(std::string_view text);

}  // namespace troupe
