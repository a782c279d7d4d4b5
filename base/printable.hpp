#pragma once
/// Makes bytes that a client chose safe to print: they cannot control a terminal or forge a line of output.

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe {

/// The length of the UTF-8 character at the start of the text, or 0 if no valid character starts there.
std::size_t utf8_length(std::string_view text);

/// Writes control characters (C0, DEL and C1) and invalid UTF-8 as \xNN, except for the ASCII characters in `keep`.
std::string printable(std::string_view text, std::string_view keep = {});

/// The same for text of several lines: keeps tabs and line ends, including CR LF.
std::string printable_lines(std::string_view text);

/// JSON encoders leave DEL and the C1 controls in strings. This writes them as \u00NN, which has the same value.
std::string printable_json(std::string json);

}  // namespace troupe
