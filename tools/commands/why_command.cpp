/// `troupe why`: what nodes remember of themselves, of a session, or of requests that were slow, in one list by time.

#include <httplib.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "tools/commands/commands.hpp"
#include "tools/commands/ensemble_directory.hpp"

namespace troupe::tools {
namespace {

struct why_options {
  std::string session;              ///< as clients and logs print it; empty: whatever happened
  bool slow = false;                ///< in its place: requests that were slow
  std::filesystem::path directory;  ///< of `troupe up`; empty: only `nodes`
  std::vector<std::string> nodes;   ///< HOST:PORT, their HTTP ports; with https:// in front, those with TLS
  std::string authorities;          ///< PEM file: who signs their certificates; empty: those whom this machine trusts
};

constexpr int why_patience_s = 5;

struct told_event {
  std::int64_t at_ms;
  int node;
  std::string text;
  bool of_node;
  std::string session;
};

std::string moment_text(std::int64_t at_ms) {
  const std::time_t seconds = at_ms / 1000;
  std::tm parts{};
  ::localtime_r(&seconds, &parts);
  char text[32];
  const auto size = std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &parts);
  char all[48];
  std::snprintf(all, sizeof all, "%.*s.%03d", static_cast<int>(size), text, static_cast<int>(at_ms % 1000));
  return all;
}

struct asked_node {
  endpoint where;
  bool tls = false;
};

/// HOST:PORT, also of an address as a browser shows it.
std::string authority_of(std::string address) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (address.starts_with(scheme)) address.erase(0, scheme.size());
  }
  return address.substr(0, address.find('/'));
}

std::vector<asked_node> nodes_of(const why_options& options) {
  std::vector<asked_node> found;
  if (!options.directory.empty()) {
    for (const auto& n : read_ensemble(options.directory)) {
      if (n.config.http_port == 0)
        throw usage_error(n.name() + " has no HTTP port: give it an http-port in " + n.config_file().string());
      found.push_back({{n.config.http_address, n.config.http_port}, n.config.http_tls});
    }
  }
  for (const auto& text : options.nodes) {
    const bool tls = text.starts_with("https://");
    const auto where = parse_endpoint(authority_of(text));
    if (!where) throw usage_error("--node=" + text + " is not HOST:PORT, the HTTP port of a node");
    found.push_back({*where, tls});
  }
  if (found.empty()) throw usage_error("say which nodes to ask: --dir=DIR of `troupe up`, or --node=HOST:PORT");
  return found;
}

std::string cause_of(httplib::Error error) {
  switch (error) {
    case httplib::Error::Connection:
    case httplib::Error::ConnectionTimeout:
      return "the node is down, or this is not its http-port";
    case httplib::Error::SSLConnection:
      return "it speaks no TLS; leave https:// out";
    case httplib::Error::SSLServerVerification:
      return "its certificate is not for this name, or not of an authority in --tls-authorities=FILE";
    case httplib::Error::Read:
      return "the node hangs, or this is not its http-port, or it wants https:// in front";
    default:
      return httplib::to_string(error);
  }
}

/// What is wrong, or nothing.
std::string ask_why(const asked_node& node, const std::string& authorities, const std::string& question,
                    std::vector<told_event>& events) {
  const auto& where = node.where;
  httplib::Client client((node.tls ? "https://" : "http://") + where.text());
  if (!authorities.empty()) client.set_ca_cert_path(authorities.c_str());
  client.set_connection_timeout(why_patience_s);
  client.set_read_timeout(why_patience_s);
  const auto answer = client.Get("/why?" + question);
  if (!answer) return where.text() + " does not answer: " + cause_of(answer.error());
  const auto told = nlohmann::json::parse(answer->body, nullptr, false);
  if (answer->status != 200 || !told.contains("events"))
    return where.text() + ": " + (told.contains("error") ? told["error"].get<std::string>() : "is no node of Troupe");
  for (const auto& one : told["events"])
    events.push_back({one["at_ms"], told["node"], one["text"], one["kind"] == "node", one["session"]});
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
  if (options.slow) throw usage_error("say a session or --slow, not both: a session's slow requests are told with it");
  if (!is_session(options.session))
    throw usage_error("'" + options.session +
                      "' is no session: write it as clients and logs print it, such as 0x1000a2b3c4d0001");
  return "session=" + options.session;
}

const char* nothing_known(const why_options& options) {
  if (options.slow) return "No request was slow";
  return options.session.empty() ? "Nothing happened" : "Nobody knows of this session";
}

/// Exit code 1: nothing is known, or a node did not answer.
int why_command(const why_options& options) {
  const auto question = question_of(options);
  std::vector<told_event> events;
  bool all_answered = true;
  for (const auto& where : nodes_of(options)) {
    const auto wrong = ask_why(where, options.authorities, question, events);
    if (wrong.empty()) continue;
    complain(wrong);
    all_answered = false;
  }
  // An expiry ends the connection, at another node and often within the same millisecond: the cause stands first.
  const auto place = [](const told_event& one) { return std::pair(one.at_ms, !one.text.starts_with("expired")); };
  std::stable_sort(events.begin(), events.end(), [&](auto& a, auto& b) { return place(a) < place(b); });
  for (const auto& one : events) {
    std::cout << moment_text(one.at_ms) << "  node " << one.node << (one.of_node ? " " : ": ");
    if (!one.of_node && question == "lately") std::cout << "session " << one.session << " ";
    std::cout << one.text << "\n";
  }
  if (events.empty() && all_answered) std::cout << nothing_known(options) << " in the last 15 minutes.\n";
  return std::cout.flush() && all_answered && !events.empty() ? 0 : 1;
}

}  // namespace

run_command add_why(CLI::App& app) {
  auto options = std::make_shared<why_options>();
  auto* command =
      app.add_subcommand("why",
                         "Tells what happened to a session, or to requests that were slow, in the last 15\n"
                         "minutes, as far as the nodes that are asked know it. Without either: what happened\n"
                         "to the nodes, and which sessions expired or were cut off.");
  command->add_option("session", options->session, "as clients and logs print it, such as 0x1000a2b3c4d0001")
      ->type_name("SESSION");
  command->add_flag("--slow", options->slow, "requests that took longer than slow-request, and where the time went");
  command->add_option("--dir", options->directory, "asks the nodes of this directory of `troupe up`")->type_name("DIR");
  command
      ->add_option("--node", options->nodes,
                   "asks the node with this HTTP port; https:// in front: with TLS; repeatable")
      ->type_name("HOST:PORT")
      ->allow_extra_args(false);
  command->add_option("--tls-authorities", options->authorities, "of these nodes: who signs their certificates")
      ->type_name("FILE")
      ->envname("TROUPE_TLS_AUTHORITIES");
  return [options] { return why_command(*options); };
}

}  // namespace troupe::tools
