/// The session and the shell itself.

#include "base/printable.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/json_forms.hpp"

namespace troupe::tools::cli {

void connect(shell& in, const arguments& given) {
  in.current_session().open(given.count() > 0 ? given[0] : in.current_session().servers());
  in.current_session().connection();
  in.report({{"connected", in.current_session().connection().server()}});
}

void close(shell& in, const arguments&) { in.current_session().close(); }

void add_auth(shell& in, const arguments& given) {
  const std::string credentials = given.count() > 1 ? given[1] : "";
  // Any client can take the empty identity, so an ACL of the scheme auth would then protect nothing.
  if (given[0] == "digest" && credentials.empty())
    throw command_error("addauth digest needs USER:PASSWORD", "A variable may be empty");
  in.current_session().add_identity({given[0], credentials});
  in.report({{"added", given[0]}});
}

void who_am_i(shell& in, const arguments&) {
  const auto found = in.nodes().who_am_i();
  if (in.json()) {
    auto list = nlohmann::ordered_json::array();
    for (const auto& [scheme, user] : found) list.push_back({{"scheme", scheme}, {"user", user}});
    return in.say_json({{"identities", list}});
  }
  in.say("Auth scheme: User");
  for (const auto& [scheme, user] : found) in.say(scheme + ": " + printable(user));
}

void version(shell& in, const arguments&) {
  in.json() ? in.say_json({{"version", TROUPE_VERSION}})
            : in.say("ZooKeeper CLI version: 3.9, by Troupe " TROUPE_VERSION);
}

void history(shell& in, const arguments&) {
  constexpr std::size_t most = 11;
  for (std::size_t i = in.typed.size() > most ? in.typed.size() - most : 0; i < in.typed.size(); ++i)
    in.say(std::to_string(i) + " - " + in.typed[i]);
}

void redo(shell& in, const arguments& given) {
  const auto number = to_number(given[0], "redo");
  if (number < 0 || number >= static_cast<std::int64_t>(in.typed.size()) - 1)
    throw command_error("Command index out of range", "history shows the last numbers");
  const auto line = in.typed[static_cast<std::size_t>(number)];
  const auto first = split(line).front().text;
  if (find_command(first) == find_command("redo")) throw command_error("No redoing redos");
  in.run_again(line);
}

void quit(shell& in, const arguments&) {
  in.current_session().close();
  in.finish();
}

void help(shell& in, const arguments& given) {
  if (given.count() > 0) {
    const auto* found = find_command(given[0]);
    if (found == nullptr) throw command_error("Command not found: " + given[0], "help lists all commands", 127);
    in.say(std::string(found->name) + " " + found->usage + "\n  " + found->help);
    return;
  }
  for (const auto& command : commands())
    in.say(std::string(command.name) + " " + command.usage + "\n    " + command.help);
}

}  // namespace troupe::tools::cli
