#include "tools/commands/ensemble/cli_command.hpp"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <clocale>
#include <cstdlib>
#include <iostream>

#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/client_login.hpp"
#include "tools/commands/common/ensemble_options.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/common/progress_bar.hpp"
#include "tools/commands/node/ensemble_directory.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/interruption.hpp"
#include "tools/shell/line_editor.hpp"
#include "tools/shell/script.hpp"

namespace troupe::tools::cli {

namespace {

/// Without its dashes. Empty if the word is not an option.
std::string option_text(const std::string& word) {
  return word.starts_with('-') ? word.substr(word.starts_with("--") ? 2 : 1) : "";
}

void add_actor_port(const node_config& config, bool uses_tls, std::string& servers) {
  const auto port = uses_tls ? config.secure_actor_port : config.actor_port;
  if (port == 0) return;
  const auto local = on_this_machine({config.actor_address, port});
  // Certificates usually name the machine, and not loopback.
  if (const auto name = port_of(config).tls.configured.back().member_host;
      uses_tls && !name.empty() && name != local.host)
    append_item(servers, ",", endpoint{name, port}.text());
  append_item(servers, ",", local.text());
}

std::string actor_ports_of(const ensemble_options& named, bool uses_tls) {
  std::string servers;
  if (named.directory.empty()) {
    add_actor_port(config_of(named.node), uses_tls, servers);
  } else {
    for (const auto& node : read_ensemble(named.directory)) add_actor_port(node.config, uses_tls, servers);
  }
  return servers;
}

/// Separates the options of `troupe cli` from the command, which begins at the first word without a minus.
class command_line_options {
 public:
  command_line_options(const words& given, bool like_zkcli) : given_(given) {
    shell.like_zkcli = like_zkcli;
    ensemble_parser_.set_help_flag();
    ensemble_.add_to(ensemble_parser_);
    if (like_zkcli) properties_ = client_flags();
    while (at_ < given_.size() && given_[at_].size() > 1 && given_[at_][0] == '-') {
      const auto& word = given_[at_++];
      if (!read(word) && !like_zkcli) throw command_error("unknown option " + word + " (`troupe cli --help`)");
    }
    if (!like_zkcli) read_command();
    command.insert(command.end(), given_.begin() + static_cast<std::ptrdiff_t>(at_), given_.end());
    apply_ensemble_options();
    read_java_files();
  }
  shell_options shell;
  words command;

 private:
  /// Up to "--". Options of one letter belong to the command, and so do the values of the command's options.
  void read_command() {
    const auto* known = at_ < given_.size() ? find_command(given_[at_]) : nullptr;
    while (at_ < given_.size() && given_[at_] != "--") {
      const auto& word = given_[at_++];
      const auto option = option_text(word);
      const bool is_long = option.size() > 1 && option[1] != '=' && !word.starts_with("-D");
      if (is_long && read(word)) continue;
      command.push_back(word);
      const bool has_value = known != nullptr && cli::takes_value(known->options, option).value_or(false);
      if (has_value && at_ < given_.size()) command.push_back(given_[at_++]);
    }
  }

  /// Takes this machine's node only if nothing listens at the default server, which may be a ZooKeeper that the node mirrors.
  /// -waitforconnection waits for the default server to start.
  bool choose_local_node() {
    constexpr int timeout_ms = 1000;
    auto local = ensemble_;
    if (shell.like_zkcli || shell.session.patient || !local.default_to_local_node()) return false;
    if (zkclient::accepts_connections(parse_servers(shell.session.servers).front(), timeout_ms)) return false;
    ensemble_.node = std::move(local.node);
    shell.session.is_tls_implicit = !ensemble_.wants_tls();
    return true;
  }

  void apply_ensemble_options() {
    try {
      ensemble_parser_.parse(words{});
    } catch (const CLI::ParseError& e) {
      throw command_error(e.what());
    }
    const bool is_named = ensemble_.is_named();
    if (!is_named && !choose_local_node()) ensemble_.servers = shell.session.servers;
    // A shell without options is an ordinary client, whichever server it finds.
    const auto connection = is_named ? ensemble_.connection() : ensemble_.connection_without_peer_secret();
    shell.session.servers = connection.servers;
    shell.session.identities = connection.identities;
    shell.session.sasl = connection.sasl;
    shell.session.tls = connection.tls;
    if (!ensemble_.servers.empty()) return;
    shell.actor_ports = [named = ensemble_, uses_tls = connection.tls.is_used()] {
      return actor_ports_of(named, uses_tls);
    };
  }

  void read_java_files() {
    try {
      if (!client_configuration_.empty()) read_client_configuration(client_configuration_, properties_);
      apply_jaas_login(properties_, shell.session.sasl);
      if (names_jaas_file_) require_jaas_login(properties_["java.security.auth.login.config"], shell.session.sasl);
    } catch (const std::runtime_error& unreadable) {
      throw command_error(unreadable.what());
    }
  }

  /// False if the option is unknown.
  bool read(const std::string& word) {
    auto name = option_text(word);
    const auto equals = name.find('=');
    const auto value = [&] {
      if (equals != std::string::npos) return word.substr(word.find('=') + 1);
      if (at_ == given_.size()) throw command_error("no argument found for option " + word);
      return given_[at_++];
    };
    const auto flag = [&] {
      if (equals != std::string::npos) throw command_error("the option " + word + " takes no value");
      return true;
    };
    name = name.substr(0, equals);
    if (name == "timeout") {
      shell.session.timeout_ms = static_cast<int>(to_number(value(), "-timeout", 1, 1'000'000'000));
    } else if (name == "r") {
      shell.session.read_only = flag();
    } else if (name == "waitforconnection") {
      shell.session.patient = flag();
    } else if (name == "json") {
      shell.json = flag();
    } else if (name == "stop-at-error" || name == "e") {
      shell.stop_at_error = flag();
    } else if (name == "client-configuration") {
      client_configuration_ = value();
    } else if (name == "jaas") {
      properties_["java.security.auth.login.config"] = value();
      names_jaas_file_ = true;
    } else if (word.starts_with("-D") && !shell.like_zkcli) {
      ensemble_parser_.get_option("-D")->add_result(word == "-D" ? value() : word.substr(2));
    } else if (auto* option = ensemble_parser_.get_option_no_throw("--" + name)) {
      if (option->get_items_expected_max() <= 1) option->clear();  // the last value counts, as in zkCli
      const bool is_bare_flag = option->get_items_expected_max() == 0 && equals == std::string::npos;
      option->add_result(is_bare_flag ? option->get_flag_value(name, "") : value());
    } else {
      return false;
    }
    return true;
  }

  const words& given_;
  std::size_t at_ = 0;
  ensemble_options ensemble_;
  CLI::App ensemble_parser_;  ///< is handed the values, because it cannot parse zkCli's "-server"
  system_properties properties_;
  std::string client_configuration_;
  bool names_jaas_file_ = false;
};

void run_given(shell& in, const words& command) {
  // One word with blanks is a line, which the user has quoted for the calling shell.
  if (command.size() == 1 && command[0].find_first_of(" \t\r\n;") != std::string::npos && !in.options().like_zkcli) {
    command_lines lines;
    for (const auto& one : troupe::split(plain_text(command[0]), '\n')) {
      if (const auto line = lines.add(one)) in.run_line(*line);
      if (in.done() || (in.options().stop_at_error && in.exit_code() != 0)) return;
    }
    lines.finish();
    return;
  }
  in.run(command);
}

void run_typed(shell& in) {
  line_editor editor(in);
  while (const auto line = in.done() ? std::nullopt : editor.read())
    if (!is_blank_or_comment(*line)) in.run_line(*line);
}

void run_script(shell& in) {
  script lines(in);
  while (const auto line = in.done() ? std::nullopt : lines.read()) {
    in.run_line(*line);
    if (in.options().stop_at_error && in.exit_code() != 0) return;
  }
}

}  // namespace

bool is_zkcli(const std::string& program) {
  const auto name = program.substr(program.rfind('/') + 1);
  return name == "zkCli.sh" || name == "zkCli";
}

int cli_command(const words& given, bool like_zkcli) try {
  std::setlocale(LC_CTYPE, "");
  command_line_options options(given, like_zkcli);
  const bool read_by_a_person = ::isatty(STDOUT_FILENO) != 0 && ::isatty(STDIN_FILENO) != 0;
  options.shell.terminal = read_by_a_person;
  if (read_by_a_person) catch_interruptions();
  if (!like_zkcli && ::isatty(STDERR_FILENO) != 0)
    options.shell.show_progress = [](const std::string& what) -> persistence::progress {
      const auto line = std::make_shared<progress_line>(what);
      return [line](std::uint64_t done, std::uint64_t of) { line->tell(done, of); };
    };
  shell in(options.shell);
  if (like_zkcli) std::cout << "Connecting to " << options.shell.session.servers << std::endl;
  if (like_zkcli && options.command.empty())
    std::cout << "Welcome to ZooKeeper!\nJLine support is disabled" << std::endl;
  if (like_zkcli || (read_by_a_person && options.command.empty())) in.connect();
  if (!options.command.empty()) {
    run_given(in, options.command);
  } else if (read_by_a_person) {
    run_typed(in);
  } else {
    run_script(in);
  }
  return in.exit_code();
} catch (const command_error& e) {
  complain(e.what());
  return 2;
}

}  // namespace troupe::tools::cli

namespace troupe::tools {

/// Only for --help, the manual and completions. CLI11 cannot parse zkCli's options, so main() calls cli_command itself.
run_command add_cli(CLI::App& program) {
  static std::string ignored;
  static ensemble_options ensemble;
  static bool flag = false;
  auto* app =
      program.add_subcommand("cli",
                             "A shell for the znodes of a Troupe or ZooKeeper ensemble, with the commands of zkCli.\n"
                             "A command may follow the options; otherwise commands are read from standard input.\n"
                             "The default server is localhost:2181, or else the node of this machine.");
  ensemble.add_to(*app);
  app->add_option("--timeout", ignored, "session timeout (default: 30000)")->type_name("MS");
  app->add_flag("--json", flag, "prints one line of JSON for each command");
  app->add_flag("--stop-at-error", flag, "a script ends at the first command that fails, with its exit code");
  app->add_flag("--waitforconnection", flag, "waits for a server for up to the session timeout");
  app->add_flag("-r", flag, "allows a read-only connection to a server without a quorum");
  std::string text = "Commands:\n";
  for (const auto& one : cli::commands())
    text += std::string("  ") + one.name + " " + one.usage + "\n      " + one.help + "\n";
  text += "A link to this executable with the name zkCli.sh runs scripts that call ZooKeeper's own shell.\n";
  app->footer(text);
  return []() -> int { throw usage_error("`cli` must be the first argument"); };
}

}  // namespace troupe::tools
