#include "base/ini_syntax.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <format>
#include <map>
#include <stdexcept>

#include "base/nesting.hpp"
#include "base/text.hpp"

namespace troupe {
namespace {

constexpr std::string_view ini_digits = "0123456789";
constexpr std::string_view ini_name_letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-";
constexpr const char* separator_advice = "write a number without commas or other separators, as in 20000";

bool consists_of(std::string_view text, std::string_view letters) {
  return !text.empty() && text.find_first_not_of(letters) == std::string_view::npos;
}

bool is_unquoted_value(const std::string& word) {
  if (word == "true" || word == "false") return true;
  const auto number = word.substr(word.starts_with('-') || word.starts_with('+') ? 1 : 0);
  const auto end_of_digits = std::min(number.find_first_not_of(ini_digits), number.size());
  if (end_of_digits == 0 && !number.starts_with('.')) return false;
  for (const auto* unit : {"ns", "us", "ms", "s", "min", "h"})
    if (number.substr(end_of_digits) == unit) return true;
  if (number.starts_with("0x")) return consists_of(lower_case(number.substr(2)), "0123456789abcdef");
  double ignored = 0;
  const char* end = number.data() + number.size();
  return std::from_chars(number.data(), end, ignored).ptr == end;
}

/// Such as 'debug'. CAF takes no other text in single quotes.
bool is_ini_atom(const std::string& word) {
  constexpr std::size_t longest_atom = 10;
  if (word.size() < 2 || word.size() > longest_atom + 2 || word.front() != '\'' || word.back() != '\'') return false;
  return std::all_of(word.begin() + 1, word.end() - 1,
                     [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == ' '; });
}

/// Such as "1min30s", "1.5h" and "5 seconds".
bool resembles_duration(const std::string& word) {
  const auto unit = word.find_first_not_of("0123456789. ");
  if (unit == 0 || unit == std::string::npos) return false;
  const auto name = word.substr(unit, word.find_first_of("0123456789 ", unit) - unit);
  for (const auto* known : {"ms", "s", "sec", "second", "m", "min", "minute", "h", "hour", "d", "day", "w", "week"})
    if (name == known || name == std::string(known) + "s") return true;
  return false;
}

std::string advice_for_unquoted(const std::string& word) {
  if (word.empty()) return "the value is missing";
  if (word.ends_with(',')) return "remove the comma at the end of the line";
  for (const auto* answer : {"yes", "no", "on", "off"})
    if (lower_case(word) == answer) return "write true or false for a switch, and text in double quotes";
  if (consists_of(word, "0123456789,_' ")) return separator_advice;
  if (resembles_duration(word))
    return "write a duration as one whole number with one of the units ms, s, min, h, d and w, as in 90s";
  return R"(text and sizes need double quotes, as in "text" and "64MiB")";
}

/// Follows the grammar of CAF's read_ini. The methods throw std::invalid_argument.
class ini_checker {
 public:
  explicit ini_checker(std::string_view text) : rest_(text) {}

  void read_file() {
    std::string group;
    while (skip_lines()) {
      if (take('[')) {
        group = read_group_name();
        continue;
      }
      const auto key = read_entry(group, "\n");
      if (skip_blanks() && !rest_.starts_with('\n'))
        fail(std::format("text follows the value of '{}': write one key per line, and a quote in text as \\\"", key));
    }
  }

 private:
  [[noreturn]] void fail(std::string_view cause) const {
    const bool is_at_comment = rest_.starts_with("//") || rest_.starts_with("/*");
    fail_at(line_, is_at_comment ? "a comment begins with ; or #, and not with a slash" : cause);
  }
  [[noreturn]] static void fail_at(int line, std::string_view cause) {
    throw std::invalid_argument(std::format("{}: syntax error: {}", line, cause));
  }

  std::string_view take_first(std::size_t count) {
    const auto taken = rest_.substr(0, count);
    rest_.remove_prefix(taken.size());
    line_ += static_cast<int>(std::ranges::count(taken, '\n'));
    return taken;
  }
  bool take(char sign) { return rest_.starts_with(sign) && !take_first(1).empty(); }
  std::string take_name() { return std::string(take_first(rest_.find_first_not_of(ini_name_letters))); }

  // These two return whether any text is left.
  bool skip_blanks() {
    take_first(rest_.find_first_not_of(" \t"));
    return !rest_.empty();
  }
  bool skip_lines() {
    take_first(rest_.find_first_not_of(" \t\n"));
    return !rest_.empty();
  }

  void record_key(const std::string& path) {
    const auto [first, is_new] = first_lines_.emplace(path, line_);
    if (!is_new)
      throw std::invalid_argument(std::format("{}: '{}' is set twice; first on line {}", line_, path, first->second));
  }

  /// A group may be opened several times. [a.b] is the value of the key b in the group a.
  std::string read_group_name() {
    skip_blanks();
    auto name = take_name();
    const bool is_nested = rest_.starts_with('.');
    while (take('.')) name += "." + take_name();
    skip_blanks();
    if (name.empty() || !take(']')) fail("write the name of a group as in [troupe]");
    if (is_nested) record_key(name);
    return name;
  }

  /// Returns the key. `ends` are the characters that end a value without quotes.
  std::string read_entry(const std::string& parent, std::string_view ends) {
    const auto key = take_name();
    if (key.empty()) fail("a key is expected here, as in KEY = VALUE");
    skip_blanks();
    if (!take('=') && !rest_.starts_with('{'))
      fail(consists_of(key, ini_digits) ? separator_advice : std::format("'=' must follow the key '{}'", key));
    const auto path = parent.empty() ? key : parent + "." + key;
    record_key(path);
    skip_blanks();
    read_value(key, path, ends);
    return key;
  }

  void read_value(const std::string& key, const std::string& path, std::string_view ends) {
    if (take('"')) return read_string(key);
    const bool is_list = take('[');
    if (is_list || take('{')) {
      if (++depth_ > max_nesting) fail(std::format("'{}' {}", key, nesting_refusal));
      is_list ? read_list(key, path) : read_map(key, path);
      --depth_;
      return;
    }
    const auto word = peek_unquoted(ends);
    const bool is_uri = word.starts_with('<') && word.ends_with('>');
    if (!is_ini_atom(word) && !is_uri && !is_unquoted_value(word))
      fail(std::format("'{}': {}", key, advice_for_unquoted(word)));
    take_first(word.size());
  }

  /// It ends before a comment of another language, and before the next key if the comma is missing.
  std::string peek_unquoted(std::string_view ends) const {
    auto word = rest_.substr(0, rest_.find_first_of(ends));
    for (const auto* comment : {" //", "\t//", " /*"}) word = word.substr(0, word.find(comment));
    if (word.find('=') != std::string_view::npos) word = word.substr(0, word.find_first_of(" \t"));
    return std::string(word.substr(0, word.find_last_not_of(" \t") + 1));
  }

  void read_string(const std::string& key) {
    for (;;) {
      take_first(rest_.find_first_of("\"\\\n"));
      if (take('"')) return;
      if (!take('\\')) fail_at(line_, std::format("the value of '{}' lacks its closing quote", key));
      if (!consists_of(take_first(1), "nrt\\\""))
        fail_at(line_, std::format(R"(the value of '{}' has a single backslash: write it as \\)", key));
    }
  }

  /// Whether a line KEY = VALUE or [GROUP] comes next.
  bool is_at_entry_or_group() const {
    if (rest_.starts_with('[')) return rest_.size() > 1 && std::isalpha(static_cast<unsigned char>(rest_[1])) != 0;
    const auto after_name = rest_.find_first_not_of(" \t", rest_.find_first_not_of(ini_name_letters));
    return after_name != std::string_view::npos && after_name != 0 && rest_[after_name] == '=';
  }

  void read_list(const std::string& key, const std::string& path) {
    const int first_line = line_;
    bool may_have_entry = true;
    for (int index = 1;; ++index) {
      if (!skip_lines() || is_at_entry_or_group())
        fail_at(first_line, std::format("the list of '{}' is never closed: add ] after its last entry", key));
      if (take(']')) return;
      if (!may_have_entry) fail(std::format("a comma is missing between two entries of '{}'", key));
      read_value(key, std::format("{}[{}]", path, index), ",]\n");
      skip_lines();
      may_have_entry = take(',');
    }
  }

  void read_map(const std::string& key, const std::string& path) {
    const int first_line = line_;
    bool may_have_entry = true;
    for (;;) {
      if (!skip_lines() || consists_of(rest_.substr(0, 1), "[]{"))
        fail_at(first_line, std::format("a map of '{}' is never closed: add }} after its last entry", key));
      if (take('}')) return;
      if (!may_have_entry) fail(std::format("a comma is missing between two entries of '{}'", key));
      read_entry(path, ",}]\n");
      const int last_line = line_;
      skip_lines();
      may_have_entry = take(',') || line_ != last_line;
    }
  }

  std::string_view rest_;
  int line_ = 1;
  int depth_ = 0;
  std::map<std::string, int> first_lines_;  ///< by the path of a key, such as "troupe.members[1].id"
};

}  // namespace

std::optional<std::string> ini_syntax_error(std::string_view text) try {
  ini_checker(text).read_file();
  return std::nullopt;
} catch (const std::invalid_argument& e) {
  return e.what();
}

}  // namespace troupe
