#include "tools/shell/completion.hpp"

#include <algorithm>

#include "tools/shell/command.hpp"
#include "tools/shell/paths.hpp"

namespace troupe::tools::cli {

namespace {

/// Where the last word begins, and whether a quote opens it that nothing has closed yet.
std::pair<std::size_t, bool> last_word(const std::string& line) {
  std::size_t begin = 0;
  char quote = 0;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const char c = line[i];
    if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == ' ' || c == '\t') {
      begin = i + 1;
    } else if ((c == '"' || c == '\'') && i == begin) {
      quote = c;
    }
  }
  return {begin, quote != 0};
}

std::vector<std::string> options_of(const command& of) {
  std::vector<std::string> found{"--json"};
  const std::string all = of.options;
  for (std::size_t at = 0; at < all.size();) {
    const auto end = std::min(all.find(' ', at), all.size());
    found.push_back("-" + all.substr(at, end - at - (all[end - 1] == ':' ? 1 : 0)));
    at = end + 1;
  }
  return found;
}

std::string common_beginning(const std::vector<std::string>& choices) {
  std::string common = choices.front();
  for (const auto& one : choices) {
    const auto differ = std::mismatch(common.begin(), common.end(), one.begin(), one.end());
    common.erase(differ.first, common.end());
  }
  // Not in the middle of a letter.
  while (common.size() < choices.front().size() && !common.empty() &&
         (static_cast<unsigned char>(choices.front()[common.size()]) & 0xC0) == 0x80)
    common.pop_back();
  return common;
}

}  // namespace

std::string with_quote_closed(const std::string& line) {
  const auto [begin, open_quote] = last_word(line);
  return open_quote && line.compare(begin + 1, 1, "/") == 0 ? line + line[begin] : line;
}

completion complete(const std::string& line,
                    const std::function<std::vector<std::string>(const std::string& path)>& children) {
  const auto [begin, open_quote] = last_word(line);
  completion result;
  result.begin = begin;
  const auto word = line.substr(begin + (open_quote ? 1 : 0));
  const auto before = commands_of(line.substr(0, begin), [](const std::string&) { return true; });
  const bool ends_one =
      split(line.substr(0, begin)).empty() || line.substr(0, begin).find_last_not_of(" \t") == line.rfind(';', begin);
  std::vector<std::string> all;
  if (word.starts_with('/')) {
    const auto parent = parent_of(word);
    for (const auto& name : children(parent)) all.push_back(child_of(parent, name));
  } else if (ends_one || find_command(before.back().front()) == find_command("help")) {
    for (const auto& command : commands()) all.emplace_back(command.name);
  } else if (const auto* command = find_command(before.back().front()); command != nullptr && word.starts_with('-')) {
    all = options_of(*command);
  }
  std::sort(all.begin(), all.end());
  for (const auto& one : all)
    if (one.starts_with(word)) result.choices.push_back(one);
  if (result.choices.empty()) return result;

  result.common = common_beginning(result.choices);
  const bool path = word.starts_with('/');
  const bool whole = result.choices.size() == 1;
  if (path && whole && result.common == word && !children(word).empty()) result.common += '/';  // and on below it
  if (open_quote || result.common.find(' ') != std::string::npos)
    result.common.insert(0, 1, open_quote ? line[begin] : '"');
  if (whole && !path) result.common += ' ';
  return result;
}

}  // namespace troupe::tools::cli
