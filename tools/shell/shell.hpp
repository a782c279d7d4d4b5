#pragma once
/// What all commands share: the session, where their output goes and in which form, what was typed before.

#include <functional>
#include <nlohmann/json_fwd.hpp>
#include <ostream>
#include <string>
#include <vector>

#include "base/progress.hpp"
#include "tools/shell/arguments.hpp"
#include "tools/shell/session.hpp"
#include "tools/shell/znodes.hpp"

namespace troupe::tools::cli {

struct shell_options {
  session_options session;
  bool json = false;           ///< one line of JSON for each command
  bool like_zkcli = false;     ///< also says what zkCli says around the answers, and no more than it
  bool stop_at_error = false;  ///< of a script: it ends with the exit code of the first command that fails
  bool terminal = false;       ///< somebody reads, and answers questions
  /// Shows a progress bar for as long as its result exists. Empty if nobody would see it.
  std::function<persistence::progress(const std::string& what)> show_progress;
  /// Returns the actor ports of the configured nodes, or "" if they are disabled. Empty if the shell has no configuration.
  std::function<std::string()> actor_ports;
};

class shell {
 public:
  explicit shell(shell_options);

  /// Says so if no server can be reached. Commands connect by themselves.
  void connect();
  /// Runs the commands of a line, and says what went wrong.
  void run_line(const std::string& line);
  void run_again(const std::string& line);  ///< as what was typed last
  void run(const words& command);
  int exit_code() const {
    return exit_code_;
  }  ///< of the last command: 0 done, 1 refused or wrong, 127 there is no such command
  bool done() const { return done_; }
  void finish() { done_ = true; }

  // ---- for commands

  session& current_session() { return session_; }
  znodes& nodes() { return nodes_; }
  const shell_options& options() const { return options_; }
  bool json() const { return json_; }

  /// A line or several on stdout. On a terminal, a screen at a time; who has seen enough ends the command.
  void say(const std::string& lines);
  void say_json(const nlohmann::ordered_json&);
  /// A result that is only good for programs: nothing is said unless they want JSON.
  void report(const nlohmann::ordered_json&);
  void warn(const std::string& line);    ///< on stderr
  void advise(const std::string& line);  ///< on stderr, unless zkCli's own output is wanted
  /// A question to a person: false without one.
  bool confirm(const std::string& question);
  /// Until there is something to read on standard input, or an interruption; tells events, and keeps the session alive.
  void wait_for_input();

  bool print_watches = true;
  std::function<void(const watch_event&)> take_events;  ///< instead of telling them
  std::function<void()> after_telling;                  ///< of something that nobody asked for
  std::vector<std::string> typed;                       ///< lines since the start

 private:
  void fail(const command_error&);
  void fail(const connection_lost&);
  void fail(const refusal&);
  void on_event(const watch_event&);
  void on_state(const std::string& state, const std::string& what);

  shell_options options_;
  session session_;
  znodes nodes_;
  bool json_ = false;  ///< of the command that runs
  std::size_t lines_on_screen_ = 0;
  bool all_wanted_ = false;  ///< without pauses
  int exit_code_ = 0;
  bool done_ = false;
};

}  // namespace troupe::tools::cli
