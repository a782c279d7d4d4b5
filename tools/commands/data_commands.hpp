#pragma once
/// The subcommands that read and write data, and those that change an ensemble: import, export, log, tree, diff, check, backup,
/// restore, certs, member, lead. Each has its own file; here is how they join the command line.

#include <CLI/CLI.hpp>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "actors/zkclient/client.hpp"
#include "schema/ids.hpp"

namespace troupe::tools {

/// Adds a subcommand with its options. What is returned runs it, once the command line has been read; its result is the
/// exit code.
using run_command = std::function<int()>;
run_command add_import(CLI::App&);
run_command add_export(CLI::App&);
run_command add_log(CLI::App&);
run_command add_tree(CLI::App&);
run_command add_diff(CLI::App&);
run_command add_check(CLI::App&);
run_command add_backup(CLI::App&);
run_command add_restore(CLI::App&);
run_command add_recover(CLI::App&);
run_command add_certs(CLI::App&);
run_command add_member(CLI::App&);
run_command add_lead(CLI::App&);

class data_commands {
 public:
  explicit data_commands(CLI::App& app);
  /// Runs the one that was asked for; nothing if it was none of these.
  std::optional<int> run() const;

 private:
  CLI::App& app_;
  std::vector<std::pair<std::string, run_command>> commands_;
};

/// --data=DATA-DIR, which must be there.
void add_data_option(CLI::App&, std::filesystem::path&);

/// --path=PATH, which is that of a znode.
CLI::Option* add_path_option(CLI::App&, std::string&, const std::string& says);

/// A running ensemble, and who one is there.
struct server_options {
  std::string servers;
  std::vector<std::string> identities;
  client_options::tls_files tls;
};
void add_server_options(CLI::App&, server_options&);

/// "0x100000001", as everything here prints them. Throws usage_error.
zxid_t parse_zxid(const std::string&);

/// Milliseconds since 1970 as "2026-01-31T23:59:59.999Z".
std::string utc_text(std::int64_t ms);

/// "1 znode", "2 znodes".
std::string counted(std::size_t n, const std::string& what);

}  // namespace troupe::tools
