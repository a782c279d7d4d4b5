#include <map>
#include <set>
#include <sstream>

#include "base/text.hpp"
#include "tools/commands/manual/manual.hpp"

namespace troupe::tools {
namespace {

/// Those without a group are for programs.
std::vector<const CLI::App*> subcommands(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* one) { return !one->get_group().empty(); });
}

bool takes_value(const CLI::Option& option) { return option.get_expected_max() != 0; }

/// Of one line, within single quotes of a shell.
std::string in_quotes(const std::string& text) {
  std::string result;
  for (const char c : text) {
    if (c == '\'') {
      result += "'\\''";
    } else {
      result += c == '\n' ? ' ' : c;
    }
  }
  return result;
}

/// `text` with a backslash before each of `special`.
std::string escaped(const std::string& text, const std::string& special) {
  std::string result;
  for (const char c : text) {
    if (special.find(c) != std::string::npos) result += '\\';
    result += c;
  }
  return result;
}

std::string zsh_action(const std::string& type) {
  if (type == "FILE") return "_files";
  return type == "DIR" ? "_files -/" : " ";
}

/// FILE, DIR or "" -> the options that take one.
using options_by_type = std::map<std::string, std::set<std::string>>;

std::string bash_options(const CLI::App& command, options_by_type& by_type) {
  std::string result;
  for (const auto* option : command.get_options()) {
    for (const auto& name : option->get_lnames()) {
      result += "--" + name + (takes_value(*option) ? "= " : " ");
      if (!takes_value(*option)) continue;
      const std::string type = option->get_type_name();
      by_type[type == "FILE" || type == "DIR" ? type : ""].insert("--" + name);
    }
  }
  return result;
}

std::string zsh_options(const CLI::App& command) {
  std::ostringstream out;
  for (const auto* option : command.get_options()) {
    for (const auto& name : option->get_lnames()) {
      const std::string repeats = option->get_expected_max() > 1 ? "*" : "";
      const std::string about = in_quotes(escaped(option->get_description(), "[]:\\"));
      out << " \\\n        '" << repeats << "--" << name << (takes_value(*option) ? "=" : "") << "[" << about << "]";
      const std::string type = option->get_type_name();
      if (takes_value(*option)) out << ":" << in_quotes(escaped(type, ":\\")) << ":" << zsh_action(type);
      out << "'";
    }
  }
  return out.str();
}

}  // namespace

std::string bash_completion(const CLI::App& app) {
  std::ostringstream options_of;
  std::string names;
  options_by_type by_type;
  for (const auto* one : subcommands(app)) {
    names += one->get_name() + " ";
    std::string words = bash_options(*one, by_type);
    for (const auto* part : subcommands(*one)) {
      words += part->get_name() + " ";
      options_of << "    '" << one->get_name() << " " << part->get_name() << " '*) options=\""
                 << bash_options(*part, by_type) << "\" ;;\n";
    }
    options_of << "    '" << one->get_name() << " '*) options=\"" << words << "\" ;;\n";
  }
  std::ostringstream out;
  out << "# bash completion for troupe\n"
         "_troupe() {\n"
         "  local cur prev words cword split options\n"
         "  _init_completion -s || return\n"
         "  if [ \"$cword\" -eq 1 ]; then\n"
         "    COMPREPLY=($(compgen -W \""
      << names
      << "--help --version\" -- \"$cur\"))\n"
         "    return\n"
         "  fi\n"
         "  case $prev in\n";
  for (const auto& [type, options] : by_type) {
    const auto pattern = joined(options, "|");
    const char* action = type == "FILE" ? "_filedir; return" : type == "DIR" ? "_filedir -d; return" : "return";
    out << "    " << pattern << ") " << action << " ;;\n";
  }
  out << "  esac\n"
         "  case ${words[*]:1:cword} in\n"
      << options_of.str()
      << "  esac\n"
         "  COMPREPLY=($(compgen -W \"$options\" -- \"$cur\"))\n"
         "  [[ ${COMPREPLY-} != *= ]] || compopt -o nospace\n"
         "} && complete -F _troupe troupe\n";
  return out.str();
}

std::string zsh_completion(const CLI::App& app) {
  std::ostringstream names;
  std::ostringstream options_of;
  for (const auto* one : subcommands(app)) {
    names << "    '" << one->get_name() << ":" << in_quotes(escaped(one->get_description(), ":\\")) << "'\n";
    std::string parts;
    for (const auto* part : subcommands(*one)) {
      parts += part->get_name() + " ";
      options_of << "    '" << one->get_name() << " " << part->get_name()
                 << " '*)\n      shift words\n      (( CURRENT-- ))\n      _arguments" << zsh_options(*part)
                 << "\n      ;;\n";
    }
    options_of << "    '" << one->get_name() << " '*)\n      _arguments" << zsh_options(*one);
    if (!parts.empty()) options_of << " \\\n        '1:command:(" << parts << ")'";
    options_of << "\n      ;;\n";
  }
  std::ostringstream out;
  out << "#compdef troupe\n"
         "local -a subcommands=(\n"
      << names.str()
      << ")\n"
         "if (( CURRENT == 2 )); then\n"
         "  _describe 'subcommand' subcommands\n"
         "else\n"
         "  shift words\n"
         "  (( CURRENT-- ))\n"
         "  case \"${words[1,CURRENT]}\" in\n"
      << options_of.str()
      << "  esac\n"
         "fi\n";
  return out.str();
}

}  // namespace troupe::tools
