#include "server/config/key_reference.hpp"

#include <filesystem>
#include <stdexcept>

#include "server/config/key.hpp"
#include "server/config/zoo_cfg_keys.hpp"

namespace troupe::keys {
namespace {

template <class Config>
std::vector<key_help> help_of(const table<Config>& rows) {
  const Config defaults;
  std::vector<key_help> result;
  for (const auto& row : rows) {
    const bool is_fixed = row.set_default && !row.derive;
    result.push_back({row.name, is_fixed ? row.print(defaults) : "", without_markdown(row.default_text),
                      without_markdown(row.description)});
  }
  return result;
}

std::string table_cell(const std::string& text) {
  std::string cell;
  for (const char letter : text) {
    if (letter == '|') cell += '\\';
    cell += letter;
  }
  return cell;
}

std::string begin_mark_of(const std::string& source) { return "<!-- generated from " + source + " -->\n"; }

void replace_generated(std::string& page, const std::string& source, const std::string& text) {
  const auto begin_mark = begin_mark_of(source);
  const std::string end_mark = "<!-- end of generated table -->\n";
  const auto begin = page.find(begin_mark);
  const auto end = page.find(end_mark, begin);
  if (end == std::string::npos) throw std::runtime_error("the page lacks these lines:\n" + begin_mark + end_mark);
  page.replace(begin, end - begin, begin_mark + "\n" + text + "\n");
}

std::string applied_text(applied_by how) {
  switch (how) {
    case applied_by::reload:
      return "no";
    case applied_by::reload_while_set:
      return "to add or remove";
    case applied_by::restart_to_enable:
      return "to turn on";
    case applied_by::restart:
      break;
  }
  return "yes";
}

template <class Config>
void replace_table(std::string& page, const std::string& source, const table<Config>& rows) {
  std::string text = "| key | default | restart | description |\n|---|---|---|---|\n";
  for (const auto& row : rows)
    text += "| `" + row.name + "` | " + table_cell(row.default_text) + " | " + applied_text(row.applied) + " | " +
            table_cell(row.description) + " |\n";
  replace_generated(page, source, text);
}

}  // namespace

std::vector<key_help> node_key_help() { return help_of(node_keys()); }
std::vector<key_help> backup_key_help() { return help_of(backup_keys()); }

std::string without_markdown(const std::string& description) {
  auto text = description;
  std::erase(text, '`');
  for (auto middle = text.find("]("); middle != std::string::npos; middle = text.find("](")) {
    const auto open = text.rfind('[', middle);
    const auto close = text.find(')', middle);
    if (open == std::string::npos || close == std::string::npos) break;
    const auto label = text.substr(open + 1, middle - open - 1);
    const auto target = text.substr(middle + 2, close - middle - 2);
    const auto page = (std::filesystem::path("docs") / target.substr(0, target.find('#'))).lexically_normal();
    text.replace(open, close + 1 - open, label + " (" + page.string() + ")");
  }
  return text;
}

std::string update_reference(std::string page) {
  const std::string zoo_cfg_source = "server/config/zoo_cfg_keys.cpp";
  if (page.find(begin_mark_of(zoo_cfg_source)) != std::string::npos) {
    replace_generated(page, zoo_cfg_source, zoo::key_tables());
    return page;
  }
  replace_table(page, "server/config/node_keys.cpp", node_keys());
  replace_table(page, "server/config/backup_keys.cpp", backup_keys());
  return page;
}

}  // namespace troupe::keys
