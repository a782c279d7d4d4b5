#pragma once
/// The two ways in which Java programs get properties.
///
/// Files (java.util.Properties) have lines of `key=value`, `key: value` or `key value`. '#' and '!' begin a comment, but
/// only at the start of a line. A backslash at the end joins the next line. Flags have the form `-Dkey=value`.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe {

struct java_property {
  std::string key;
  std::string value;          ///< UTF-8, without the blanks around it, as ZooKeeper reads it
  int line = 0;               ///< on which it begins, from 1; 0 for a flag
  bool is_malformed = false;  ///< it has a \u without four hexadecimal digits
};

/// `text` as plain_text() makes it. In the order of the file; a key may be repeated, and the last value applies.
/// A line that is not UTF-8 is read as ISO 8859-1, which is Java's encoding for these files.
std::vector<java_property> java_properties(std::string_view text);

/// Decimal, or hexadecimal after "0x".
std::optional<std::int64_t> parse_java_number(const std::string& text);

/// "key=value", or "key" for an empty value.
java_property split_definition(const std::string&);

/// The "key=value" of each -D in these environment variables, in order. Like ZooKeeper's scripts, it splits at blanks
/// and gives quotes no meaning, except in the JVM's own variables (*_OPTIONS).
std::vector<std::string> definitions_in_environment(const std::vector<const char*>& variables);

std::string latin1_to_utf8(std::string_view);

}  // namespace troupe
