#include "tools/deployment/directory/settings_text.hpp"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

#include "base/nesting.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "server/config/configuration.hpp"
#include "server/config/configuration_source.hpp"
#include "tools/common/complaint.hpp"

namespace troupe::tools::deployment {

namespace {

std::vector<std::string> settings_lines(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream input(text);
  for (std::string line; std::getline(input, line);) lines.push_back(line + "\n");
  return lines;
}

/// Zero for a line without content.
char first_character(const std::string& line) {
  const auto at = line.find_first_not_of(" \t\n");
  return at == std::string::npos ? '\0' : line[at];
}

}  // namespace

void check_syntax(const std::string& text, const std::filesystem::path& file) {
  const auto plain = plain_syntax(text);
  std::istringstream input(plain);
  if (foreign_encoding(plain) || is_nested_too_deeply(plain) || !caf::actor_system_config::parse_config(input)) {
    node_actor_config caf;
    throw usage_error(joined(parse_configuration(text, file.string(), file.parent_path(), caf).errors, "\n"));
  }
  const auto keys = find_keys(plain);
  for (const auto& [key, lines] : keys.lines) {
    if (lines.size() < 2) continue;
    throw usage_error(keys.place(file.string(), key) + ": '" + key + "' is set twice; first on line " +
                      std::to_string(lines.front()));
  }
}

std::vector<settings_entry> settings_in(const std::string& text) {
  const auto plain = plain_syntax(text);
  const auto lines = settings_lines(text);
  auto content = settings_lines(plain);
  content.resize(lines.size());
  std::map<std::size_t, std::string> keys;  // by the index of the first line
  for (const auto& [key, places] : find_keys(plain).lines)
    keys[static_cast<std::size_t>(places.front()) - 1] = key.find('.') == std::string::npos ? "troupe." + key : key;

  std::vector<settings_entry> entries;
  std::string comments;
  for (std::size_t index = 0; index < lines.size(); ++index) {
    const char first = first_character(content[index]);
    if (keys.contains(index)) {
      entries.push_back({keys.at(index), comments, lines[index], static_cast<int>(index + 1)});
    } else if (first == '\0') {
      comments += lines[index];
      continue;
    } else if (first != '[' && !entries.empty()) {
      // No key takes a list of lists, so only the header of a group begins with a bracket.
      entries.back().text += comments + lines[index];
    }
    comments.clear();
  }
  return entries;
}

std::string settings_text(const std::vector<settings_entry>& entries) {
  std::map<std::string, std::string> groups;
  for (const auto& entry : entries) groups[entry.key.substr(0, entry.key.find('.'))] += entry.comments + entry.text;
  std::string text;
  for (const auto& [group, lines] : groups)
    if (group != "troupe") text += "[" + group + "]\n" + lines + "\n";
  return text + "[troupe]\n" + groups["troupe"];
}

std::string without_keys(const std::string& text, const std::set<std::string>& keys) {
  auto lines = settings_lines(text);
  for (const auto& entry : settings_in(text)) {
    if (!keys.contains(entry.key)) continue;
    std::fill_n(lines.begin() + entry.line - 1, std::ranges::count(entry.text, '\n'), "");
  }
  return joined(lines, "");
}

std::string with_entries(std::string text, const std::vector<settings_entry>& entries) {
  std::string header;
  for (const auto& line : settings_lines(plain_syntax(text)))
    if (first_character(line) == '[') header = line.substr(line.find('['), line.find(']') + 1 - line.find('['));
  for (const auto& entry : entries) {
    const auto needed = "[" + entry.key.substr(0, entry.key.find('.')) + "]";
    if (std::exchange(header, needed) != needed) text += needed + "\n";
    text += entry.comments + entry.text;
  }
  return text;
}

std::string overridden(const std::string& base, const std::string& own) {
  const auto entries = settings_in(own);
  std::set<std::string> keys;
  for (const auto& entry : entries) keys.insert(entry.key);
  return with_entries(without_keys(base, keys), entries);
}

}  // namespace troupe::tools::deployment
