#include "tools/shell/arguments.hpp"

#include <algorithm>
#include <charconv>
#include <format>
#include <optional>

namespace troupe::tools::cli {

namespace {

constexpr std::string_view white_space = " \t\r\n\f\v";

bool is_number(const std::string& text) {
  return text.size() > 1 && std::all_of(text.begin() + 1, text.end(), [](unsigned char c) { return std::isdigit(c); });
}

command_error unrecognized_option(const std::string& word) {
  std::string advice = "Put -- before data that begins with -";
  if (word.starts_with("--") || word == "-server")
    advice =
        "`help COMMAND` lists the options. Those of troupe cli cannot be part of a quoted line or a script. " + advice;
  return command_error("Unrecognized option: " + word, advice);
}

}  // namespace

std::optional<bool> takes_value(std::string_view known, std::string_view option) {
  for (std::size_t at = 0; at < known.size();) {
    const auto end = std::min(known.find(' ', at), known.size());
    auto name = known.substr(at, end - at);
    const bool value = name.ends_with(':');
    if (value) name.remove_suffix(1);
    if (!option.empty() && name == option) return value;
    at = end + 1;
  }
  return {};
}

std::vector<piece> split(std::string_view line) {
  std::vector<piece> found;
  for (std::size_t at = 0; (at = line.find_first_not_of(white_space, at)) != std::string_view::npos;) {
    const char first = line[at];
    if (first != '"' && first != '\'') {
      const auto end = std::min(line.find_first_of(white_space, at), line.size());
      found.push_back({std::string(line.substr(at, end - at)), false, at});
      at = end;
      continue;
    }
    const auto end = line.find(first, at + 1);
    if (end == std::string_view::npos) {
      ++at;  // a quote that nothing closes is left out
      continue;
    }
    found.push_back({std::string(line.substr(at + 1, end - at - 1)), true, at});
    at = end + 1;
  }
  return found;
}

std::optional<char> unclosed_quote(std::string_view line) {
  for (std::size_t at = 0; (at = line.find_first_not_of(white_space, at)) != std::string_view::npos;) {
    const char first = line[at];
    if (first != '"' && first != '\'') {
      at = line.find_first_of(white_space, at);
      continue;
    }
    const auto end = line.find(first, at + 1);
    if (end == std::string_view::npos) return first;
    at = end + 1;
  }
  return {};
}

void check_quotes(std::string_view line) {
  if (const auto quote = unclosed_quote(line))
    throw command_error(std::format("the quote {} is never closed", *quote),
                        "Close the quote, or put the data into the other kind of quotes");
  for (const auto& [text, quoted, begin] : split(line)) {
    if (!quoted) continue;
    auto rest = line.substr(begin + text.size() + 2);
    if (rest.starts_with(';')) rest.remove_prefix(1);
    if (!rest.empty() && !white_space.contains(rest.front()))
      throw command_error(std::format("text follows the closing quote {} without a space", line[begin]),
                          "Put the whole word in quotes. Data that contains quotes needs the other kind around it");
  }
}

std::vector<words> commands_of(std::string_view line, const std::function<bool(const std::string&)>& is_command) {
  std::vector<words> found(1);
  const auto pieces = split(line);
  // A command without arguments carries the next ';' itself.
  const auto begins_command = [&](std::size_t at) {
    for (; at + 1 < pieces.size() && !pieces[at].quoted && pieces[at].text.ends_with(';'); ++at)
      if (!is_command(pieces[at].text.substr(0, pieces[at].text.size() - 1))) return false;
    return is_command(pieces[at].text);
  };
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const auto& [text, quoted, begin] = pieces[i];
    const bool may_end = !quoted && text.ends_with(';');
    if (!may_end || (i + 1 < pieces.size() ? !begins_command(i + 1) : text != ";")) {
      found.back().push_back(text);
      continue;
    }
    if (text.size() > 1) found.back().push_back(text.substr(0, text.size() - 1));
    found.emplace_back();
  }
  std::erase_if(found, [](const words& command) { return command.empty(); });
  return found;
}

arguments::arguments(const words& command, std::string_view options) {
  bool may_be_options = true;
  for (std::size_t i = 1; i < command.size(); ++i) {
    const auto& word = command[i];
    if (!may_be_options || word.size() < 2 || word[0] != '-') {
      given_.push_back(word);
      continue;
    }
    if (word == "--") {
      may_be_options = false;
      continue;
    }
    auto name = word.substr(word.starts_with("--") ? 2 : 1);
    std::optional<std::string> value;
    if (const auto equals = name.find('='); equals != std::string::npos && !takes_value(options, name)) {
      value = name.substr(equals + 1);
      name.resize(equals);
    }
    if (const auto takes = takes_value(options, name)) {
      if (!*takes && value) throw command_error(std::format("The option -{} takes no value", name));
      if (*takes && !value) {
        if (++i == command.size()) throw command_error("Missing argument for option: " + name);
        value = command[i];
      }
      if (value)
        set_value(name, *value);
      else
        options_[name] = "";
      continue;
    }
    // Letters that stand together; the last one may have its value behind it.
    if (value) name += "=" + *value;
    std::size_t at = 0;
    while (at < name.size() && takes_value(options, name.substr(at, 1)) == false) ++at;
    const bool last_has_value =
        at < name.size() && at + 1 < name.size() && takes_value(options, name.substr(at, 1)) == true;
    if (at < name.size() && !last_has_value) {
      if (!is_number(word)) throw unrecognized_option(word);
      given_.push_back(word);
      continue;
    }
    for (std::size_t letter = 0; letter < at; ++letter) options_[name.substr(letter, 1)] = "";
    if (last_has_value) set_value(name.substr(at, 1), name.substr(at + 1 + (name[at + 1] == '=' ? 1 : 0)));
  }
}

void arguments::set_value(const std::string& option, const std::string& value) {
  if (!options_.emplace(option, value).second)
    throw command_error(std::format("The option -{} is given twice", option),
                        "Give it once. The entries of a list are separated by commas");
}

std::string arguments::value(const std::string& option, const std::string& otherwise) const {
  const auto found = options_.find(option);
  return found == options_.end() ? otherwise : found->second;
}

std::int64_t arguments::number(const std::string& option, std::int64_t otherwise, std::int64_t least,
                               std::int64_t most) const {
  const auto found = options_.find(option);
  return found == options_.end() ? otherwise : to_number(found->second, "-" + option, least, most);
}

std::int32_t arguments::version() const {
  return static_cast<std::int32_t>(
      number("v", -1, std::numeric_limits<std::int32_t>::min(), std::numeric_limits<std::int32_t>::max()));
}

void arguments::forgive_slash() {
  if (given_.empty()) return;
  auto& path = given_.front();
  if (path.size() > 1 && path.starts_with('/') && path.ends_with('/')) path.pop_back();
}

// The words are not printed, because one may be a part of a password.
void arguments::require_at_most(std::size_t count) const {
  if (given_.size() <= count) return;
  throw command_error(std::format("Too many arguments: the command takes {}, and was given {}", count, given_.size()),
                      "Put a word that contains spaces in quotes. A comment needs a line of its own");
}

void arguments::require_at_most_one_of(const words& options) const {
  words found;
  for (const auto& option : options)
    if (has(option)) found.push_back(option);
  if (found.size() > 1) throw command_error(std::format("-{} cannot be combined with -{}", found[0], found[1]));
}

std::int64_t to_number(const std::string& text, const std::string& what, std::int64_t least, std::int64_t most) {
  std::int64_t number = 0;
  const auto* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, number);
  if (text.empty() || read.ec != std::errc() || read.ptr != end)
    throw command_error(what + " needs a number, not '" + text + "'");
  if (number < least) throw command_error(what + " must be " + std::to_string(least) + " or more, not " + text);
  if (number > most) throw command_error(what + " must be " + std::to_string(most) + " or less, not " + text);
  return number;
}

}  // namespace troupe::tools::cli
