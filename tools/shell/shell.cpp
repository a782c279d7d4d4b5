#include "tools/shell/shell.hpp"

#include <poll.h>
#include <unistd.h>

#include <chrono>
#include <iostream>
#include <nlohmann/json.hpp>

#include "base/hex.hpp"
#include "base/printable.hpp"
#include "tools/shell/advice.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/formats.hpp"
#include "tools/shell/interruption.hpp"
#include "tools/shell/terminal.hpp"

namespace troupe::tools::cli {

namespace {

struct seen_enough {};

std::string zkcli_usage() {
  std::string text = "ZooKeeper -server host:port -client-configuration properties-file cmd args";
  for (const auto& one : commands()) text += std::string("\n\t") + one.name + " " + one.usage;
  return text;
}

/// JSON has no bytes: what is no text is said to be so.
std::string to_line(const nlohmann::ordered_json& value) {
  return printable_json(value.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

}  // namespace

shell::shell(shell_options options)
    : options_(std::move(options)),
      session_(options_.session,
               {[this](const watch_event& event) { on_event(event); },
                [this](const std::string& state, const std::string& what) { on_state(state, what); }, was_interrupted}),
      nodes_(session_),
      json_(options_.json) {}

void shell::connect() try { session_.connection(); } catch (const connection_lost& e) {
  fail(e);
}

void shell::run_line(const std::string& line) {
  typed.emplace_back();
  run_again(line);
}

void shell::run_again(const std::string& line) {
  typed.back() = line;
  try {
    check_quotes(line);
  } catch (const command_error& e) {
    json_ = options_.json;
    return fail(e);
  }
  words one;
  for (const auto& piece : split(line)) one.push_back(piece.text);
  const auto is_command = [](const std::string& word) { return find_command(word) != nullptr; };
  for (const auto& command : options_.like_zkcli ? std::vector<words>{one} : commands_of(line, is_command)) {
    run(command);
    if (done_ || exit_code_ != 0) return;  // The rest of a list may rely on the command that has failed.
  }
}

void shell::run(const words& given) {
  const auto end_of_options = std::find(given.begin(), given.end(), "--");
  words command(given.begin(), end_of_options);
  json_ = std::erase(command, "--json") > 0 || options_.json;
  command.insert(command.end(), end_of_options, given.end());
  lines_on_screen_ = 0;
  all_wanted_ = false;
  if (command.empty()) return;
  const int before = exit_code_;
  exit_code_ = 0;
  try {
    const auto* found = find_command(command[0]);
    if (options_.like_zkcli && (found == nullptr || found->run == help)) warn(zkcli_usage());
    if (found == nullptr) throw command_error("Command not found: " + command[0], "help lists all commands", 127);
    if (found->run == quit) exit_code_ = before;  // of the command before
    arguments with(command, found->options);
    const bool only_reads = found->kind == command_kind::reads;
    if (only_reads && !options_.like_zkcli) with.forgive_slash();
    if (!only_reads || !options_.like_zkcli) with.require_at_most(found->most);  // zkCli ignores further words.
    if (with.count() < found->least) throw command_error(std::string(found->name) + " " + found->usage);
    if (found->run != help || !options_.like_zkcli) found->run(*this, with);
  } catch (const seen_enough&) {
  } catch (const interrupted&) {
    forget_interruption();
    std::cout << std::endl;
    exit_code_ = 130;
  } catch (const refusal& e) {
    fail(e);
  } catch (const command_error& e) {
    fail(e);
  } catch (const connection_lost& e) {
    fail(e);
  } catch (const std::exception& e) {
    fail(command_error(e.what()));
  }
  std::cout << std::flush;
}

void shell::fail(const refusal& refused) {
  const auto advice = options_.like_zkcli ? "" : advice_for(refused, nodes_);
  if (!json_) return fail(command_error(refused.what(), advice));
  exit_code_ = 1;
  nlohmann::ordered_json error{
      {"error", refused.what()}, {"code", static_cast<int>(refused.code)}, {"path", refused.path}};
  if (!advice.empty()) error["advice"] = advice;
  warn(to_line(error));
}

void shell::fail(const connection_lost& lost) {
  const std::string text = lost.what();
  fail(command_error(dynamic_cast<const not_connected*>(&lost) != nullptr ? text : "ConnectionLoss: " + text,
                     advice_for(lost)));
}

void shell::fail(const command_error& error) {
  exit_code_ = error.code;
  if (json_) return warn(to_line({{"error", error.what()}, {"advice", error.advice}}));
  warn(error.what());
  if (!error.advice.empty()) advise(error.advice);
}

void shell::warn(const std::string& line) {
  std::cout << std::flush;
  std::cerr << printable_lines(line) << std::endl;
}

void shell::advise(const std::string& line) {
  if (!options_.like_zkcli) warn("  " + line);
}

void shell::say(const std::string& text) {
  // Standard output may be a terminal while the commands come from a pipe. A file or a pipe gets a znode's data unchanged.
  static const bool to_terminal = ::isatty(STDOUT_FILENO) == 1;
  const auto lines = to_terminal ? printable_lines(text) : text;
  if (!options_.terminal || all_wanted_) {
    std::cout << lines << '\n';
    return;
  }
  const auto screen = screen_size();
  for (std::size_t at = 0; at <= lines.size();) {
    const auto end = std::min(lines.find('\n', at), lines.size());
    // A line that is longer than the screen comes in pieces.
    const auto line = first_letters(std::string_view(lines).substr(at, end - at), (screen.rows - 1) * screen.columns);
    const auto begin = at;
    at += line.size();
    if (at == end) ++at;
    const auto rows = rows_of(line, screen.columns);
    if (lines_on_screen_ > 0 && lines_on_screen_ + rows >= screen.rows) {
      const char key = ask_for_key("-- Enter: more, a: all, q: enough --", [this] { wait_for_input(); });
      forget_interruption();
      if (key == 'a') {
        all_wanted_ = true;
        return say(lines.substr(begin));
      }
      if (key != '\n' && key != '\r' && key != ' ') throw seen_enough();
      lines_on_screen_ = 0;
    }
    lines_on_screen_ += rows;
    std::cout << line << '\n';
  }
}

void shell::say_json(const nlohmann::ordered_json& value) { std::cout << to_line(value) << '\n'; }

void shell::report(const nlohmann::ordered_json& value) {
  if (json_) say_json(value);
}

bool shell::confirm(const std::string& question) {
  if (!options_.terminal) return false;
  std::cout << question << " [y/N] " << std::flush;
  std::string answer;
  wait_for_input();
  if (was_interrupted()) throw interrupted();
  std::getline(std::cin, answer);
  return answer == "y" || answer == "Y" || answer == "yes";
}

void shell::wait_for_input() {
  while (!was_interrupted()) try {
      if (session_.idle(std::chrono::hours(1), STDIN_FILENO)) return;
    } catch (const connection_lost&) {  // looks for a server once a second
      pollfd input{STDIN_FILENO, POLLIN, 0};
      if (::poll(&input, 1, 1'000) > 0) return;
    }
}

void shell::on_event(const watch_event& event) {
  if (take_events) return take_events(event);
  if (!print_watches) return;
  if (json_) {
    say_json({{"event", event_name(event.type)}, {"path", event.path}, {"zxid", to_hex(event.zxid)}});
  } else {
    std::cout << "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:" << event_name(event.type)
              << " path:" << printable(event.path) << "\n";
  }
  std::cout << std::flush;
  if (after_telling) after_telling();
}

void shell::on_state(const std::string& state, const std::string& what) {
  if (options_.like_zkcli && print_watches)
    std::cout << "\nWATCHER::\n\nWatchedEvent state:" << state << " type:None path:null" << std::endl;
  if (options_.like_zkcli || what.empty()) return;
  if (after_telling) std::cout << std::endl;  // behind what is being typed
  warn(what);
  if (after_telling) after_telling();
}

}  // namespace troupe::tools::cli
