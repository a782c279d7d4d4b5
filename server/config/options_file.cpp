#include "server/config/options_file.hpp"

#include <algorithm>
#include <utility>

namespace troupe {

namespace {

class options_file_reader {
 public:
  explicit options_file_reader(std::string_view text) : text_(text) {}

  std::vector<service_variable> read() {
    std::vector<service_variable> variables;
    while (at_ < text_.size()) {
      const auto begin = at_;
      skip_blanks();
      const bool is_comment = is_at_one_of("#;");
      const auto key = take_until(is_comment ? "\r\n" : "=\r\n");
      if (!is_at_one_of("=")) {
        skip_line_end();
        continue;
      }
      ++at_;
      auto value = take_value();
      skip_line_end();
      variables.push_back({std::string(without_last_blanks(key)), std::move(value), begin, at_ - begin});
    }
    return variables;
  }

 private:
  static std::string_view without_last_blanks(std::string_view text) {
    return text.substr(0, text.find_last_not_of(" \t") + 1);
  }

  bool is_at_one_of(std::string_view letters) const { return at_ < text_.size() && letters.contains(text_[at_]); }

  void skip_blanks() {
    while (is_at_one_of(" \t")) ++at_;
  }

  void skip_line_end() {
    if (is_at_one_of("\r")) ++at_;
    if (is_at_one_of("\n")) ++at_;
  }

  /// Returns an empty text at the end of the file.
  std::string_view take_letter() {
    const auto letter = text_.substr(at_, 1);
    at_ += letter.size();
    return letter;
  }

  std::string_view take_until(std::string_view letters) {
    const auto begin = std::exchange(at_, std::min(text_.find_first_of(letters, at_), text_.size()));
    return text_.substr(begin, at_ - begin);
  }

  /// A quote counts only at the start of the value, or after another quoted part.
  std::string take_value() {
    std::string value;
    for (skip_blanks(); is_at_one_of("'\""); skip_blanks()) {
      value += take_letter() == "'" ? std::string(take_until("'")) : take_double_quoted();
      take_letter();
    }
    while (true) {
      const auto part = take_until("\\\r\n");
      if (!is_at_one_of("\\")) return value.append(without_last_blanks(part));
      ++at_;
      value += part;
      if (const auto escaped = take_letter(); escaped != "\n" && escaped != "\r") value += escaped;
    }
  }

  std::string take_double_quoted() {
    std::string value(take_until("\"\\"));
    while (is_at_one_of("\\")) {
      ++at_;
      if (!is_at_one_of("\"\\`$\n")) value += '\\';
      if (const auto escaped = take_letter(); escaped != "\n") value += escaped;
      value += take_until("\"\\");
    }
    return value;
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace

std::vector<service_variable> service_variables(std::string_view text) { return options_file_reader(text).read(); }

}  // namespace troupe
