#pragma once
/// The manual pages and the completions of shells, made of what `--help` and `--print-config` are made of. `cmake --install` calls it
/// as `troupe --write-manual=DIR`, where DIR is a folder such as /usr/share:
///
///   DIR/man/man1/troupe.1, troupe-SUBCOMMAND.1     DIR/man/man5/troupe-node.conf.5
///   DIR/bash-completion/completions/troupe         DIR/zsh/vendor-completions/_troupe

#include <CLI/App.hpp>
#include <filesystem>
#include <string>

namespace troupe::tools {

/// The exit code; says on stderr what could not be written.
int write_manual(const CLI::App&, const std::filesystem::path& directory);

/// `troupe --update-reference=PAGE`: regenerates the tables of docs/configuration.md, docs/zoo-cfg.md or docs/commands.md.
/// Returns the exit code.
int update_reference(const CLI::App&, const std::filesystem::path& page);

// ---- its parts

std::string manual_page(const CLI::App& app);                              ///< of the program: names its subcommands
std::string manual_page(const CLI::App& app, const CLI::App& subcommand);  ///< of one of them
std::string configuration_page();                                          ///< of node.conf
std::string bash_completion(const CLI::App& app);
std::string zsh_completion(const CLI::App& app);

}  // namespace troupe::tools
