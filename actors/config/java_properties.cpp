#include "actors/config/java_properties.hpp"

#include <sstream>

namespace troupe {
namespace {

constexpr std::string_view blanks = " \t\f";

std::string trimmed(const std::string& text) {
  const auto first = text.find_first_not_of(blanks);
  if (first == std::string::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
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

std::string without_escapes(const std::string& text) {
  std::string result;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool escaped = text[i] == '\\' && i + 1 < text.size();
    result += escaped ? unescaped(text[++i]) : text[i];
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
  std::string value = trimmed(line.substr(end));
  if (!value.empty() && (value.front() == '=' || value.front() == ':')) value = trimmed(value.substr(1));
  return {without_escapes(line.substr(0, end)), without_escapes(value), number};
}

}  // namespace

std::vector<java_property> java_properties(std::string_view text) {
  std::vector<java_property> result;
  std::istringstream lines{std::string(text)};
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    const int begins_on = ++number;
    line = trimmed(line);
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    for (std::string next; goes_on(line) && std::getline(lines, next); ++number) {
      line.pop_back();
      line += trimmed(next);
    }
    result.push_back(parse(line, begins_on));
  }
  return result;
}

}  // namespace troupe
