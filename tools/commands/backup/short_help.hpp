#pragma once
/// Keeps the rare options of the backup commands out of --help.

#include <CLI/CLI.hpp>
#include <set>
#include <string>

namespace troupe::tools {

/// Call this after the last option is added. --help then lists only the configuration file, the repository and `usual`
/// (help_formatter in tools/main.cpp), while --help-all and the manual page list all options.
inline void shorten_help(CLI::App& command, std::set<std::string> usual) {
  usual.insert({"--help", "--help-all", "--config-file", "--zoo-cfg", "--repository", "--dry-run", "--yes"});
  command.set_help_all_flag("--help-all", "also lists the rare options, such as those for S3, keys and logins");
  for (auto* option : command.get_options()) {
    if (usual.contains(option->get_name()))
      option->group("Options");
    else if (option->get_name().starts_with("--s3-"))
      option->group("A repository in S3");
    else if (option->get_group() == "Options")
      option->group("Rare options");
  }
}

}  // namespace troupe::tools
