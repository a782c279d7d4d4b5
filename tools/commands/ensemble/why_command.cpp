/// `troupe why`: the recent events of nodes, of a session or of slow requests, in one list by time.

#include <CLI/CLI.hpp>
#include <algorithm>
#include <ctime>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "actors/admin/status_json.hpp"
#include "base/printable.hpp"
#include "tools/commands/commands.hpp"
#include "tools/commands/common/ensemble_nodes.hpp"
#include "tools/commands/common/json_output.hpp"
#include "tools/commands/common/network_access.hpp"
#include "tools/commands/ensemble/status_text.hpp"

namespace troupe::tools {
namespace {

struct why_options {
  std::string session;  ///< as clients and logs print it; empty: whatever happened
  bool slow = false;    ///< in its place: requests that were slow
  bool json = false;
  ensemble_options ensemble;
  std::vector<std::string> http_addresses;
};

struct told_event {
  std::int64_t at_ms;
  int node;
  std::string text;
  std::string kind;  ///< "node", "session" or "slow-request"
  std::string session;
};

/// Local time with its offset, because --to-time reads a time without a zone as UTC.
std::string moment_text(std::int64_t at_ms) {
  const std::time_t seconds = at_ms / 1000;
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  const auto format = "%Y-%m-%d %H:%M:%S." + std::to_string(1000 + at_ms % 1000).substr(1) + "%z";
  char text[48];
  return {text, std::strftime(text, sizeof text, format.c_str(), &parts)};
}

/// What is wrong, or nothing.
std::string ask_why(const http_port& node, const std::string& question, std::vector<told_event>& events) {
  nlohmann::json told;
  if (auto wrong = get_json(node, "/why?" + question, {}, "events", told); !wrong.empty()) return wrong;
  for (const auto& one : told["events"])
    events.push_back({one["at_ms"], told["node"], one["text"], one["kind"], one["session"]});
  return {};
}

/// As clients and logs print it: 0x... or decimal, which Java has with a sign.
bool is_session(const std::string& text) {
  const bool hexadecimal = text.starts_with("0x");
  const auto digits = text.substr(hexadecimal ? 2 : text.starts_with('-') ? 1 : 0);
  return !digits.empty() &&
         digits.find_first_not_of(hexadecimal ? "0123456789abcdefABCDEF" : "0123456789") == digits.npos;
}

std::string question_of(const why_options& options) {
  if (options.session.empty()) return options.slow ? "slow" : "lately";
  if (options.slow)
    throw usage_error("give a session or --slow, not both; the events of a session include its slow requests");
  if (!is_session(options.session))
    throw usage_error("'" + options.session +
                      "' is not a session id: write it as clients and logs print it, such as 0x1000a2b3c4d0001");
  return "session=" + options.session;
}

const char* nothing_known(const why_options& options) {
  if (options.slow) return "No request was slow";
  return options.session.empty() ? "There were no events" : "No node has events of this session";
}

/// The status as the best informed node sees it. It is empty if no node reports a status.
status::ensemble_status current_status(const std::vector<http_port>& ports) try {
  operations::named_ensemble named;
  for (const auto& port : ports) named.nodes.push_back({.http = port});
  network_access access;
  return operations::survey(named, access).now;
} catch (const operations::unknown_state&) {
  // Earlier releases have events but no findings, and a node that has not answered is reported already.
  return {};
}

void print_events(const std::vector<told_event>& events, bool names_sessions) {
  for (const auto& one : events) {
    const bool is_of_node = one.kind == "node";
    std::cout << moment_text(one.at_ms) << "  node " << one.node << (is_of_node ? " " : ": ");
    if (!is_of_node && names_sessions) std::cout << "session " << one.session << " ";
    std::cout << printable(one.text) << "\n";
  }
}

json_value why_events_json(const std::vector<told_event>& events) {
  auto list = json_value::array();
  for (const auto& one : events) {
    list.push_back({{"at_ms", one.at_ms},
                    {"node", one.node},
                    {"kind", one.kind},
                    {"session", one.kind == "node" ? json_value() : json_value(one.session)},
                    {"text", one.text}});
  }
  return list;
}

/// Exit code 1: nothing is known, or a node did not answer.
int why_command(const why_options& options) {
  const auto question = question_of(options);
  std::vector<told_event> events;
  std::vector<http_port> answering;
  std::vector<std::string> errors;
  for (const auto& where : find_http_ports(options.ensemble, options.http_addresses)) {
    const auto wrong = ask_why(where, question, events);
    if (wrong.empty()) {
      answering.push_back(where);
      continue;
    }
    complain(wrong);
    errors.push_back(wrong);
  }
  // An expiry ends the connection, at another node and often within the same millisecond: the cause stands first.
  const auto place = [](const told_event& one) { return std::pair(one.at_ms, !one.text.starts_with("expired")); };
  std::stable_sort(events.begin(), events.end(), [&](auto& a, auto& b) { return place(a) < place(b); });
  const bool is_overview = question == "lately";
  const auto now = is_overview ? current_status(answering) : status::ensemble_status{};
  if (options.json) {
    print_json({{"events", why_events_json(events)}, {"findings", admin::findings_json(now)}, {"errors", errors}});
  } else {
    print_events(events, is_overview);
    if (events.empty() && errors.empty()) std::cout << nothing_known(options) << " in the last 15 minutes.\n";
    std::cout << findings_text(now.findings, now.view.now_ms);
  }
  return std::cout.flush() && errors.empty() && !events.empty() ? 0 : 1;
}

}  // namespace

run_command add_why(CLI::App& app) {
  auto options = std::make_shared<why_options>();
  auto* command = app.add_subcommand("why",
                                     "Prints the events of the last 15 minutes for a session, or for slow requests.\n"
                                     "Without either: the events of the nodes, the sessions that expired or were\n"
                                     "disconnected, and the current findings.");
  command->add_option("session", options->session, "a session id, such as 0x1000a2b3c4d0001")->type_name("SESSION");
  command->add_flag("--slow", options->slow, "requests that took longer than slow-request, and where the time went");
  add_json_flag(*command, options->json);
  options->ensemble.add_to(*command);
  add_http_port_option(*command, options->http_addresses);
  return [options] { return why_command(*options); };
}

}  // namespace troupe::tools
