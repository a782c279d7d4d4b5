/// Who belongs to the ensemble.

#include <format>
#include <sstream>

#include "base/java_properties.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "tools/shell/command.hpp"
#include "tools/shell/files.hpp"
#include "tools/shell/json_forms.hpp"

namespace troupe::tools::cli {

namespace {

/// "100000000 host:2181,host:2181", of lines such as server.1=host:2888:3888:participant;0.0.0.0:2181
std::string connect_string(const std::string& configuration) {
  std::istringstream lines(configuration);
  std::string version;
  std::string servers;
  for (std::string line; std::getline(lines, line);) {
    const auto equals = line.find('=');
    if (line.starts_with("version=")) version = line.substr(equals + 1);
    if (!line.starts_with("server.") || equals == std::string::npos) continue;
    if (!servers.empty()) servers += ",";
    const auto client = line.find(';', equals);
    if (client == std::string::npos) continue;
    const auto address = line.substr(client + 1);
    servers += address.find(':') == std::string::npos ? "0.0.0.0:" + address : address;
  }
  return version + " " + servers;
}

/// The servers of a file, as -members takes them. A line that was skipped would remove its server from the ensemble.
std::string members_of(const std::string& file) {
  const auto text = plain_text(read_file(file));
  if (const auto refusal = zero_byte_refusal(text)) throw command_error(file + " " + *refusal);
  const std::string advice = "Write one line for each server: server.1=HOST:2888:3888;2181";
  std::string members;
  for (const auto& line : java_properties(text)) {
    if (line.key == "version") continue;  // The output of `config` has it.
    if (!line.key.starts_with("server.") && !line.key.starts_with("group.") && !line.key.starts_with("weight."))
      throw command_error(std::format("{}:{}: {} is not a server, group or weight", file, line.line, line.key), advice);
    append_item(members, ",", line.key + "=" + line.value);
  }
  if (members.empty()) throw command_error(file + " names no servers", advice);
  return members;
}

}  // namespace

void config(shell& in, const arguments& given) {
  const auto found = in.nodes().configuration(given.has("w"));
  if (in.json()) return in.say_json({{"configuration", found.data}, {"stat", to_json(found.stat)}});
  in.say(given.has("c") ? connect_string(found.data) : found.data);
  if (given.has("s")) in.say(stat_text(found.stat));
}

void reconfig(shell& in, const arguments& given) {
  const bool whole = given.has("file") || given.has("members");
  const bool changes = given.has("add") || given.has("remove");
  if (!whole && !changes) throw command_error("reconfig " + std::string(find_command("reconfig")->usage));
  if (whole && changes)
    throw command_error(
        "Can't use -file or -members together with -add or -remove (mixing incremental and non-incremental modes is "
        "not allowed)");
  if (given.has("file") && given.has("members"))
    throw command_error("Can't use -file and -members together (conflicting non-incremental modes)");
  std::int64_t version = -1;
  if (given.has("v")) {
    std::istringstream text(given.value("v"));
    if (!(text >> std::hex >> version) || !text.eof())
      throw command_error("-v must be followed by a long (configuration version)");
  }
  const auto members = given.has("file") ? members_of(given.value("file")) : given.value("members");
  const auto now = in.nodes().reconfigure(lower_case(given.value("add")), lower_case(given.value("remove")),
                                          lower_case(members), version);
  if (in.json()) return in.say_json({{"configuration", now.data}, {"stat", to_json(now.stat)}});
  in.say("Committed new configuration:\n" + now.data);
  if (given.has("s")) in.say(stat_text(now.stat));
}

}  // namespace troupe::tools::cli
