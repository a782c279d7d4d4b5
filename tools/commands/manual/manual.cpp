#include "tools/commands/manual/manual.hpp"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <system_error>

#include "base/secret_file.hpp"
#include "server/config/key_reference.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {
namespace {

bool write(const std::filesystem::path& file, const std::string& text) {
  std::error_code failed;
  std::filesystem::create_directories(file.parent_path(), failed);
  std::ofstream out(file, std::ios::trunc);
  out << text << std::flush;
  if (!out) complain("cannot write " + file.string() + ": " + std::generic_category().message(errno));
  return static_cast<bool>(out);
}

std::string command_row(const std::string& name, std::string description) {
  std::replace(description.begin(), description.end(), '\n', ' ');
  return "| `" + name + "` | " + description + " |\n";
}

/// A Markdown table for each task. Subcommands without a group are for programs, and are left out.
std::string command_tables(const CLI::App& app) {
  const auto is_listed = [](const CLI::App* one) { return !one->get_group().empty(); };
  std::string text;
  std::string task;
  for (const auto* command : app.get_subcommands(is_listed)) {
    if (command->get_group() != task) {
      task = command->get_group();
      text += "\n## " + task + "\n\n| subcommand | description |\n|---|---|\n";
    }
    text += command_row(command->get_name(), command->get_description());
    for (const auto* part : command->get_subcommands(is_listed))
      text += command_row(command->get_name() + " " + part->get_name(), part->get_description());
  }
  return text + "\n";
}

std::string with_current_tables(const CLI::App& app, std::string page) {
  const std::string begin_mark = "<!-- generated from tools/main.cpp -->\n";
  const auto begin = page.find(begin_mark);
  if (begin == std::string::npos) return keys::update_reference(std::move(page));
  const std::string end_mark = "<!-- end of generated table -->";
  const auto end = page.find(end_mark, begin);
  if (end == std::string::npos) throw std::runtime_error("the page lacks this line: " + end_mark);
  return page.replace(begin, end - begin, begin_mark + command_tables(app));
}

}  // namespace

int write_manual(const CLI::App& app, const std::filesystem::path& directory) {
  const auto man1 = directory / "man" / "man1";
  bool good = write(man1 / "troupe.1", manual_page(app));
  for (const auto* one : app.get_subcommands([](const CLI::App*) { return true; }))
    good = good && write(man1 / ("troupe-" + one->get_name() + ".1"), manual_page(app, *one));
  good = good && write(directory / "man" / "man5" / "troupe-node.conf.5", configuration_page());
  good = good && write(directory / "bash-completion" / "completions" / "troupe", bash_completion(app));
  good = good && write(directory / "zsh" / "vendor-completions" / "_troupe", zsh_completion(app));
  return good ? 0 : 1;
}

int update_reference(const CLI::App& app, const std::filesystem::path& page) {
  return write(page, with_current_tables(app, read_text_file(page))) ? 0 : 1;
}

}  // namespace troupe::tools
