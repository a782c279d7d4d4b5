/// The executable `troupe`: reads the command line, hands over to a subcommand, turns what it throws into exit codes.

#include <lmdb.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "base/did_you_mean.hpp"
#include "base/text.hpp"
#include "base/thread_limit.hpp"
#include "server/check/service_check.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/hidden_passwords.hpp"
#include "tools/commands/common/host_tls_settings.hpp"
#include "tools/commands/ensemble/cli_command.hpp"
#include "tools/commands/manual/examples.hpp"
#include "tools/commands/manual/manual.hpp"

/// The table of subcommands, in the order of the help. ROW(NAME, TASK) stands for the function
/// `run_command add_NAME(CLI::App&)` in tools/commands, which adds one subcommand with its description and options.
/// TASK is the heading under which the help and the manual list the subcommand.
#define TROUPE_SUBCOMMANDS(ROW)                         \
  ROW(cli, "Everyday use")                              \
  ROW(status, "Everyday use")                           \
  ROW(why, "Everyday use")                              \
  ROW(top, "Everyday use")                              \
  ROW(init, "Run nodes")                                \
  ROW(deploy, "Run nodes")                              \
  ROW(apply, "Run nodes")                               \
  ROW(up, "Run nodes")                                  \
  ROW(down, "Run nodes")                                \
  ROW(node, "Run nodes")                                \
  ROW(certs, "Run nodes")                               \
  ROW(member, "Change a running ensemble")              \
  ROW(transfer_leader, "Change a running ensemble")     \
  ROW(raise_feature_level, "Change a running ensemble") \
  ROW(limit, "Change a running ensemble")               \
  ROW(backup, "Back up and recover")                    \
  ROW(restore, "Back up and recover")                   \
  ROW(undelete, "Back up and recover")                  \
  ROW(recover, "Back up and recover")                   \
  ROW(migrate, "Migrate, import and export")            \
  ROW(import, "Migrate, import and export")             \
  ROW(export, "Migrate, import and export")             \
  ROW(log, "Inspect stopped nodes and backups")         \
  ROW(tree, "Inspect stopped nodes and backups")        \
  ROW(diff, "Inspect stopped nodes and backups")        \
  ROW(check, "Inspect stopped nodes and backups")       \
  ROW(simulate, "Test Troupe")

namespace troupe::tools {
#define TROUPE_DECLARE(name, task) run_command add_##name(CLI::App&);
TROUPE_SUBCOMMANDS(TROUPE_DECLARE)
}  // namespace troupe::tools

namespace {

namespace tools = troupe::tools;

class help_formatter final : public CLI::Formatter {
  /// The --help of a command that has --help-all lists only the first group of options.
  std::string make_help(const CLI::App* command, std::string name, CLI::AppFormatMode mode) const override {
    if (command->get_help_all_ptr() == nullptr || mode != CLI::AppFormatMode::Normal)
      return Formatter::make_help(command, name, mode);
    const auto is_usual = [](const CLI::Option* one) { return one->nonpositional() && one->get_group() == "Options"; };
    return make_description(command) + make_usage(command, name) + make_positionals(command) +
           make_group("Options", false, command->get_options(is_usual)) + "\n" + make_footer(command);
  }

  std::string make_footer(const CLI::App* command) const override {
    const auto examples = tools::examples_of(*command);
    return Formatter::make_footer(command) + (examples.empty() ? "" : "Examples:\n" + examples);
  }
};

std::map<std::string, tools::run_command> add_subcommands(CLI::App& app) {
  std::map<std::string, tools::run_command> by_name;
  const auto add = [&](tools::run_command (*add_to)(CLI::App&), const char* task) {
    const auto run = add_to(app);
    auto* added = app.get_subcommands([](CLI::App*) { return true; }).back();
    added->group(task);
    by_name[added->get_name()] = run;
  };
#define TROUPE_ADD(name, task) add(tools::add_##name, task);
  TROUPE_SUBCOMMANDS(TROUPE_ADD)
  return by_name;
}

/// Returns the words for CLI11, with `help` in the place of a subcommand turned into `--help`. Throws usage_error at a
/// missing or unknown subcommand, for which CLI11 would not list the choices.
std::vector<std::string> resolve_subcommands(const CLI::App& program, std::vector<std::string> words) {
  const auto* command = &program;
  auto typed = program.get_name();
  for (std::ptrdiff_t depth = 0; command->get_require_subcommand_min() > 0; ++depth) {
    std::vector<std::string> names;
    for (const auto* shown : command->get_subcommands([](const CLI::App* one) { return !one->get_group().empty(); }))
      names.push_back(shown->get_name());
    const auto advice = "use one of " + troupe::joined(names, ", ") + " (`" + typed + " --help`)";
    const auto word = words.begin() + depth;
    if (word == words.end()) throw tools::usage_error("a subcommand is required: " + advice);
    if (*word == "help") {
      *word = "--help";
      std::rotate(word, word + 1, words.end());
    }
    if (word->starts_with('-') && command->get_option_no_throw(*word) != nullptr) break;
    if (word->starts_with('-')) throw tools::usage_error("a subcommand is required before any option: " + advice);
    const auto chosen = command->get_subcommands([&](const CLI::App* one) { return one->check_name(*word); });
    if (chosen.empty())
      throw tools::usage_error("unknown subcommand '" + *word + "': " + advice +
                               troupe::did_you_mean(*word, {names.begin(), names.end()}));
    command = chosen.front();
    typed += " " + *word;
  }
  return words;
}

/// CLI11 reads the environment for all subcommands, also for those that are not run. Subcommands share their option variables, so the
/// environment would overwrite an option of the command line. Therefore only a subcommand that is run gets its environment variables.
void defer_environment_variables(CLI::App& parent) {
  for (auto* command : parent.get_subcommands([](CLI::App*) { return true; })) {
    std::map<CLI::Option*, std::string> variables;
    for (auto* option : command->get_options()) {
      variables[option] = option->get_envname();
      option->envname("");
    }
    command->preparse_callback([variables](std::size_t) {
      for (const auto& [option, name] : variables) option->envname(name);
    });
    defer_environment_variables(*command);
  }
}

/// CLI11 would read a number with a leading zero as octal. An option is a number if the help shows one of these names for its value.
void read_numbers_as_decimal(CLI::App& parent) {
  const std::set<std::string> numbers{"N", "ID", "DAYS", "SECONDS", "MS", "M", "P", "PORT", "INT", "UINT"};
  for (auto* command : parent.get_subcommands([](CLI::App*) { return true; })) {
    for (auto* option : command->get_options()) {
      const auto type = option->get_type_name();
      if (!numbers.contains(type.substr(0, type.find(':')))) continue;
      option->transform([](std::string text) {
        while (text.size() > 1 && text[0] == '0' && text[1] >= '0' && text[1] <= '9') text.erase(0, 1);
        return text;
      });
    }
    read_numbers_as_decimal(*command);
  }
}

/// Another major release of LMDB reports intact files as invalid, so a node would set its data aside as corrupt. The build checks the
/// release too (cmake/lmdb.cmake), but the shared library can be replaced afterwards.
void require_supported_lmdb() {
  int major = 0;
  int minor = 0;
  int patch = 0;
  mdb_version(&major, &minor, &patch);
  if (major == MDB_VERSION_MAJOR && minor == MDB_VERSION_MINOR) return;
  const auto needed = std::to_string(MDB_VERSION_MAJOR) + "." + std::to_string(MDB_VERSION_MINOR);
  const auto loaded = std::to_string(major) + "." + std::to_string(minor) + "." + std::to_string(patch);
  throw tools::usage_error("Troupe needs LMDB " + needed + ", but the system has loaded LMDB " + loaded +
                           ", which has another file format. No data was changed. Install LMDB " + needed +
                           ", or name the directory of its liblmdb.so in LD_LIBRARY_PATH");
}

int parse_and_run(const std::vector<std::string>& given) {
  CLI::App app{
      "Troupe: a coordination service for ZooKeeper's clients.\n"
      "Exit codes: 0 success, 1 the operation failed, 2 invalid arguments or configuration."};
  app.name("troupe");
  app.formatter(std::make_shared<help_formatter>());
  app.set_version_flag("--version", "troupe " TROUPE_VERSION);
  app.require_subcommand(1);

  const auto subcommands = add_subcommands(app);

  const std::string first = given.empty() ? "" : given.front();
  // These options serve the build, the developer and other commands, so the help omits them.
  const auto value = first.substr(first.find('=') + 1);
  if (first.starts_with("--write-manual=")) return tools::write_manual(app, value);
  if (first.starts_with("--update-reference=")) return tools::update_reference(app, value);
  if (first == troupe::actors::check_request_option) return troupe::actors::answer_check_request();
  auto words = resolve_subcommands(app, given);
  std::ranges::reverse(words);  // CLI11 takes the words from the end.
  defer_environment_variables(app);
  read_numbers_as_decimal(app);
  try {
    app.parse(words);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? 0 : 2;
  }
  require_supported_lmdb();
  return subcommands.at(app.get_subcommands().front()->get_name())();
}

/// Before anything else is made ready: a shell that many scripts start must start at once.
std::optional<int> run_shell(const char* program, const std::vector<std::string>& words) {
  if (tools::cli::is_zkcli(program)) return tools::cli::cli_command(words, true);
  if (words.empty() || words[0] != "cli" || (words.size() > 1 && (words[1] == "--help" || words[1] == "-h"))) return {};
  return tools::cli::cli_command({words.begin() + 1, words.end()}, false);
}

/// The kernel drops the signals for which a container's first process has no handler, so a command that waits could not be stopped.
void exit_at_stop_signals() {
  constexpr int signal_exit_base = 128;
  for (const int number : {SIGINT, SIGTERM})
    static_cast<void>(std::signal(number, [](int received) { std::_Exit(signal_exit_base + received); }));
}

/// A signal that does not stop the node and arrives during the start waits until the node runs.
void hold_harmless_signals() {
  sigset_t held;
  sigemptyset(&held);
  sigaddset(&held, SIGHUP);
  sigaddset(&held, SIGQUIT);
  pthread_sigmask(SIG_BLOCK, &held, nullptr);
}

}  // namespace

int main(int argc, char** argv) {
  const bool is_node = argc > 1 && std::string_view(argv[1]) == "node";
  if (is_node) hold_harmless_signals();
  if (::getpid() == 1) exit_at_stop_signals();
  try {
    const std::vector<std::string> words(argv + 1, argv + argc);
    tools::hide_passwords({argv + 1, argv + argc});
    // Only a node reports the problems. They may be normal for the host, and would accompany every command.
    for (const auto& problem : tools::apply_host_tls_settings())
      if (is_node)
        tools::complain(tools::host_openssl_file + (": " + problem) +
                        ". Correct it, or name another file in OPENSSL_CONF");
    if (const auto code = run_shell(argv[0], words)) return *code;
    return parse_and_run(words);
  } catch (const std::exception& e) {
    tools::complain(std::string(troupe::failure_text(e)));
    return tools::exit_code_of(e);
  }
}
