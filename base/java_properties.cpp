#include "base/java_properties.hpp"

#include <kj/encoding.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <sstream>

#include "base/hex.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"

namespace troupe {
namespace {

constexpr std::string_view blanks = " \t\f";

/// As Java's String.trim(), which ZooKeeper applies.
std::string trimmed(const std::string& text) {
  const auto is_visible = [](unsigned char c) { return c > ' '; };
  const auto first = std::find_if(text.begin(), text.end(), is_visible);
  return {first, std::max(first, std::find_if(text.rbegin(), text.rend(), is_visible).base())};
}

std::string without_indentation(const std::string& line) {
  const auto first = line.find_first_not_of(blanks);
  return first == std::string::npos ? "" : line.substr(first);
}

std::string utf16_to_utf8(const std::u16string& units) {
  const auto text = kj::decodeUtf16(kj::arrayPtr(units.data(), units.size()));
  return {text.cStr(), text.size()};
}

/// An odd number of backslashes at the end: the last one is not the second half of "\\".
bool goes_on(const std::string& line) {
  const auto last = line.find_last_not_of('\\');
  const auto backslashes = line.size() - (last == std::string::npos ? 0 : last + 1);
  return backslashes % 2 == 1;
}

/// The character that stands behind a backslash.
char unescaped(char c) {
  switch (c) {
    case 't':
      return '\t';
    case 'n':
      return '\n';
    case 'r':
      return '\r';
    case 'f':
      return '\f';
    default:
      return c;
  }
}

std::string without_escapes(const std::string& text, bool& is_malformed) {
  constexpr std::size_t digits = 4;
  std::string result;
  for (std::size_t i = 0; i < text.size();) {
    std::u16string units;  // two of them may form one character
    for (; text.compare(i, 2, "\\u") == 0; i += 2 + digits) {
      const auto code = parse_hex_digits(text.substr(i + 2, digits));
      if (!code || i + 2 + digits > text.size()) {
        is_malformed = true;
        return text;
      }
      units += static_cast<char16_t>(*code);
    }
    if (!units.empty()) {
      result += utf16_to_utf8(units);
      continue;
    }
    const char letter = text[i++];
    if (letter != '\\')
      result += letter;
    else if (i < text.size())
      result += unescaped(text[i++]);
  }
  return result;
}

/// The first '=', ':' or blank that no backslash protects.
std::size_t end_of_key(const std::string& line) {
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '\\') {
      ++i;
    } else if (line[i] == '=' || line[i] == ':' || blanks.find(line[i]) != std::string_view::npos) {
      return i;
    }
  }
  return line.size();
}

java_property parse(const std::string& line, int number) {
  const auto end = end_of_key(line);
  auto value = without_indentation(line.substr(end));
  if (value.starts_with('=') || value.starts_with(':')) value.erase(0, 1);
  java_property result;
  result.key = trimmed(without_escapes(line.substr(0, end), result.is_malformed));
  result.value = trimmed(without_escapes(value, result.is_malformed));
  result.line = number;
  return result;
}

/// Splits at white space, except between two of the same `quotes`, which are removed.
std::vector<std::string> split_flags(std::string_view text, std::string_view quotes) {
  std::vector<std::string> flags(1);
  char open_quote = 0;
  for (const char letter : text) {
    if (open_quote == letter)
      open_quote = 0;
    else if (open_quote == 0 && quotes.find(letter) != std::string_view::npos)
      open_quote = letter;
    else if (open_quote == 0 && std::isspace(static_cast<unsigned char>(letter)) != 0)
      flags.emplace_back();
    else
      flags.back() += letter;
  }
  return flags;
}

}  // namespace

std::vector<java_property> java_properties(std::string_view text) {
  std::vector<java_property> result;
  std::istringstream lines{std::string(text)};
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    const int begins_on = ++number;
    line = without_indentation(line);
    if (line.empty() || line == "\\" || line.front() == '#' || line.front() == '!') continue;
    for (std::string next; goes_on(line) && std::getline(lines, next); ++number) {
      line.pop_back();
      line += without_indentation(next);
    }
    result.push_back(parse(foreign_encoding(line) ? latin1_to_utf8(line) : line, begins_on));
  }
  return result;
}

std::optional<std::int64_t> parse_java_number(const std::string& text) {
  const bool is_hexadecimal = text.starts_with("0x") || text.starts_with("0X");
  const std::size_t prefix_size = is_hexadecimal ? 2 : text.starts_with('+') ? 1 : 0;
  if (prefix_size != 0 && text[prefix_size] == '-') return std::nullopt;
  return parse_integer<std::int64_t>(text.substr(prefix_size), is_hexadecimal ? 16 : 10);
}

java_property split_definition(const std::string& definition) {
  const auto equals = definition.find('=');
  return {definition.substr(0, equals), equals == std::string::npos ? "" : definition.substr(equals + 1)};
}

std::vector<std::string> definitions_in_environment(const std::vector<const char*>& variables) {
  std::vector<std::string> definitions;
  for (const auto* name : variables) {
    const char* value = std::getenv(name);
    if (value == nullptr) continue;
    const bool is_read_by_jvm = std::string_view(name).ends_with("_OPTIONS");
    for (const auto& flag : split_flags(value, is_read_by_jvm ? "\"'" : ""))
      if (flag.starts_with("-D")) definitions.push_back(flag.substr(2));
  }
  return definitions;
}

std::string latin1_to_utf8(std::string_view bytes) {
  std::u16string units;
  for (const char byte : bytes) units += static_cast<char16_t>(static_cast<unsigned char>(byte));
  return utf16_to_utf8(units);
}

}  // namespace troupe
