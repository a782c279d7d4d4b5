#include "server/config/zookeeper_unit.hpp"

#include <algorithm>
#include <array>
#include <sstream>
#include <utility>

#include "base/java_properties.hpp"
#include "server/config/configuration_source.hpp"
#include "server/config/zoo_cfg_keys.hpp"

namespace troupe {
namespace {

constexpr auto usual_unit = "zookeeper.service";

/// Without comments and indentation. A line that ends with a backslash is joined with the next one.
std::vector<std::string> logical_lines(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream all(text);
  bool continues = false;
  for (std::string line; std::getline(all >> std::ws, line);) {
    if (line.starts_with('#') || line.starts_with(';')) continue;
    if (!continues) lines.emplace_back();
    line.erase(line.find_last_not_of(" \t\r") + 1);
    continues = line.ends_with('\\');
    if (continues) line.back() = ' ';
    lines.back() += line;
  }
  return lines;
}

std::vector<std::string> blank_separated(const std::string& text) {
  std::vector<std::string> words;
  std::istringstream all(text);
  for (std::string word; all >> word;) words.push_back(word);
  return words;
}

/// The words of all lines of a unit that set this key.
std::vector<std::string> unit_values(const std::string& text, const std::string& key) {
  std::vector<std::string> values;
  for (const auto& line : logical_lines(text)) {
    const auto equals = line.find('=');
    if (equals == std::string::npos || blank_separated(line.substr(0, equals)) != std::vector{key}) continue;
    for (auto& word : blank_separated(line.substr(equals + 1))) values.push_back(std::move(word));
  }
  return values;
}

/// The absolute paths in a unit. Relative arguments of its command begin at its working directory.
std::vector<std::filesystem::path> paths_in_unit(std::string text) {
  std::vector<std::filesystem::path> paths;
  for (const auto& directory : unit_values(text, "WorkingDirectory"))
    for (const auto& word : unit_values(text, "ExecStart")) paths.push_back(std::filesystem::path(directory) / word);
  const auto is_separator = [](char letter) { return letter == '=' || letter == '"' || letter == '\''; };
  std::ranges::replace_if(text, is_separator, ' ');
  for (const auto& word : blank_separated(text))
    if (word.starts_with('/')) paths.emplace_back(word);
  return paths;
}

std::vector<std::filesystem::path> sorted_entries(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> entries;
  std::error_code failed;
  for (std::filesystem::directory_iterator at(folder, failed), end; !failed && at != end; at.increment(failed))
    entries.push_back(at->path());
  std::ranges::sort(entries);
  return entries;
}

constexpr std::string_view white_space_of_file = " \t\r\n\f";

/// Appends the meaning of an escape in an argument file of the JVM. `at` is after the backslash. Returns where the escape ends.
std::size_t add_escape(const std::string& text, std::size_t at, std::string& word) {
  const char letter = text[at];
  if (letter == '\n' || letter == '\r')  // The word continues after the indentation of the next line.
    return std::min(text.find_first_not_of(white_space_of_file, at), text.size()) - 1;
  const auto control = std::string_view("nrtf").find(letter);
  word += control == std::string_view::npos ? letter : "\n\r\t\f"[control];
  return at;
}

}  // namespace

void jvm_flags::add_argument(const std::string& argument) {
  constexpr std::string_view agent = "-javaagent:";
  if (argument.starts_with(agent)) agents.insert(argument.substr(agent.size(), argument.find('=') - agent.size()));
  if (!argument.starts_with("-D")) return;
  const auto property = split_definition(argument.substr(2));
  properties[property.key] = property.value;
}

std::vector<std::string> split_jvm_arguments(const std::string& text, bool is_argument_file) {
  const std::string_view white_space = is_argument_file ? white_space_of_file : " \t\r\n\f\v";
  std::vector<std::string> words;
  std::string word;
  char quote = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    // In a file, the end of a line closes a quote.
    if (is_argument_file && (letter == '\n' || letter == '\r')) quote = 0;
    if (quote != 0 && is_argument_file && letter == '\\' && at + 1 < text.size()) {
      at = add_escape(text, at + 1, word);
    } else if (quote != 0 && letter == quote) {
      quote = 0;
    } else if (quote == 0 && (letter == '"' || letter == '\'')) {
      quote = letter;
    } else if (quote == 0 && is_argument_file && letter == '#') {
      word.clear();  // The JVM drops a word in which a comment begins.
      at = std::min(text.find_first_of("\r\n", at), text.size());
    } else if (quote == 0 && white_space.find(letter) != std::string_view::npos) {
      words.push_back(std::exchange(word, {}));
    } else {
      word += letter;
    }
  }
  words.push_back(word);
  std::erase(words, "");
  return words;
}

bool affects_node(const std::string& property) {
  constexpr std::string_view prefix = "zookeeper.";
  const bool has_prefix = property.starts_with(prefix);
  const auto* row = zoo::find_row(has_prefix ? property.substr(prefix.size()) : property);
  if (row == nullptr || row->where == zoo::source::file) return false;
  return has_prefix == (row->where == zoo::source::file_or_flag) &&
         (row->what == zoo::verdict::honoured || row->what == zoo::verdict::refused);
}

unit_files::unit_files(std::vector<std::filesystem::path> folders) : folders_(std::move(folders)) {}

std::vector<std::filesystem::path> unit_files::system_folders() {
  return {"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system",
          "/lib/systemd/system"};
}

/// A unit may consist of drop-ins alone, if systemd generates its file from an init script.
std::set<std::string> unit_files::names() const {
  std::set<std::string> found;
  for (const auto& folder : folders_) {
    for (const auto& entry : sorted_entries(folder)) {
      const auto name = entry.extension() == ".d" ? entry.stem() : entry.filename();
      std::error_code not_a_link;
      const auto target = std::filesystem::read_symlink(entry, not_a_link);
      const bool is_alias = !not_a_link && target.filename() != name;
      if (!is_alias && (name.extension() == ".service" || name.extension() == ".target")) found.insert(name.string());
    }
  }
  return found;
}

std::vector<std::filesystem::path> unit_files::files_of(const std::string& unit) const {
  std::vector<std::filesystem::path> files;
  std::map<std::filesystem::path, std::filesystem::path> drop_ins;
  for (const auto& folder : folders_) {
    // A mask is a link to /dev/null, and hides the file that we need.
    std::error_code ignored;
    if (files.empty() && std::filesystem::is_regular_file(folder / unit, ignored)) files.push_back(folder / unit);
    for (const auto& file : sorted_entries(folder / (unit + ".d")))
      if (file.extension() == ".conf") drop_ins.emplace(file.filename(), file);
  }
  for (const auto& [name, file] : drop_ins) files.push_back(file);
  return files;
}

std::string unit_files::text_of(const std::string& unit) const {
  std::string text;
  for (const auto& file : files_of(unit))
    for (const auto& line : logical_lines(read_configuration_file(file).text)) text += line + "\n";
  return text;
}

std::vector<std::string> unit_files::server_units() const {
  const auto starts_server = [](const std::string& word) {
    constexpr std::array signs{"zkServer", "zookeeper-server",    "QuorumPeerMain", "ZooKeeperServerMain",
                               "zoo.cfg",  "zookeeper.properties"};
    return std::ranges::any_of(signs, [&](const char* sign) { return word.find(sign) != std::string::npos; });
  };
  std::vector<std::string> units;
  const auto starts_node = [](const std::string& word) { return word.ends_with("/troupe"); };
  for (const auto& name : names()) {
    const auto command = unit_values(text_of(name), "ExecStart");
    if (std::ranges::any_of(command, starts_server) && std::ranges::none_of(command, starts_node))
      units.push_back(name);
  }
  return units;
}

std::string unit_files::unit_of(const std::filesystem::path& zoo_cfg) const {
  const auto units = server_units();
  const auto file = std::filesystem::absolute(zoo_cfg);
  for (const auto& wanted : {file, file.parent_path(), file.parent_path().parent_path() / "bin"}) {
    const auto is_wanted = [&](const std::filesystem::path& path) {
      std::error_code missing;
      return equivalent(path, wanted, missing) || equivalent(path.parent_path(), wanted, missing);
    };
    for (const auto& unit : units)
      if (std::ranges::any_of(paths_in_unit(text_of(unit)), is_wanted)) return unit;
  }
  return units.size() == 1 ? units.front() : usual_unit;
}

}  // namespace troupe
