#pragma once
/// Configuration files as people save them, on whatever machine: made UTF-8 with lines that end in '\n' only, so that those who read
/// them know one form. Lines keep their numbers.

#include <optional>
#include <string>
#include <string_view>

namespace troupe {

/// Takes away a byte-order mark, turns UTF-16 into UTF-8, and ends every line with '\n' alone (or with nothing, the last one).
std::string plain_text(std::string_view bytes);

bool is_utf8(std::string_view text);

/// Where text is neither ASCII nor UTF-8, and what it probably is instead: "3: ...", to stand behind the name of the file. What was
/// saved in a code page of Windows would become a name that nobody has typed.
std::optional<std::string> foreign_encoding(std::string_view text);

/// For CAF's parser: without comments, which begin with ';' or '#' and may stand behind a value, with plain blanks for those of word
/// processors, and with true and false in small letters. What is in quotes stays.
std::string plain_syntax(std::string_view text);

}  // namespace troupe
