#include "tools/migration/plan/server_flags.hpp"

#include <algorithm>

#include "base/java_properties.hpp"
#include "base/text.hpp"

namespace troupe::migration {

namespace {

/// A file may have a line that ZooKeeper never used. So a property that widens access is taken only from the process or from -D.
bool widens_access(const std::string& name, const std::string& value) {
  const auto has = [&](const char* part) { return name.find(part) != std::string::npos; };
  const auto lower = lower_case(value);
  if (!affects_node(name)) return false;
  if (has("superUser") || has("superDigest") || has("4lw.commands")) return true;
  if (has("skipACL")) return lower == "yes";
  if (has("clientAuth")) return lower != "need";
  if (has("hostnameVerification")) return lower != "true";
  return lower == "true" && (has("ortUnification") || has("allowSaslFailedClients") || has("admin.enableServer"));
}

bool has_value(const jvm_flags& flags, const std::string& name, const std::string& value) {
  const auto found = flags.properties.find(name);
  return found != flags.properties.end() && lower_case(found->second) == value;
}

void take_property(jvm_flags& to, const jvm_flags& from, const std::string& name) {
  if (from.computed.contains(name)) to.computed.insert(name);
  if (from.properties.contains(name)) to.properties[name] = from.properties.at(name);
}

}  // namespace

jvm_flags known_flags(const zookeeper_server& server) {
  const auto& in_files = server.flags_in_files;
  if (!server.seen) return in_files;
  auto flags = server.seen->flags;
  if (!server.is_record_outdated) return flags;
  const auto take_demand = [&](const std::string& name, const std::string& value) {
    const bool is_new =
        !has_value(flags, name, value) && (has_value(in_files, name, value) || in_files.computed.contains(name));
    if (is_new) take_property(flags, in_files, name);
    return is_new;
  };
  take_demand("zookeeper.sessionRequireClientSASLAuth", "true");
  take_demand("zookeeper.ssl.clientAuth", "need");
  if (take_demand("zookeeper.enforce.auth.enabled", "true"))
    take_property(flags, in_files, "zookeeper.enforce.auth.schemes");
  // Without its JAAS file, a new demand for SASL would lock out all clients.
  const std::string jaas = "java.security.auth.login.config";
  if (flags.properties != server.seen->flags.properties && !flags.properties.contains(jaas))
    take_property(flags, in_files, jaas);
  return flags;
}

bool defines(const std::vector<std::string>& definitions, const std::string& name) {
  return std::ranges::any_of(definitions, [&](const auto& one) { return split_definition(one).key == name; });
}

std::vector<std::string> definitions_for_node(const zookeeper_server& server, const std::vector<std::string>& overrides,
                                              std::vector<std::string>& warnings) {
  auto flags = known_flags(server);
  std::erase_if(flags.computed, [&](const auto& name) { return !affects_node(name) || defines(overrides, name); });
  if (!flags.computed.empty())
    throw refused("the unit or the start scripts of ZooKeeper set " + joined(flags.computed, ", ") +
                  ", but the value that ZooKeeper has used is unknown. Give it with -DNAME=VALUE, or run this "
                  "command with --swap-services while ZooKeeper runs");
  if (server.is_record_outdated)
    warnings.emplace_back(
        "the record of the dry run is outdated, because ZooKeeper seems to have been started again since. The node "
        "gets the recorded system properties, and also demands the logins that ZooKeeper's present files demand. "
        "Give any other property that you have changed with -D");
  std::vector<std::string> all;
  for (const auto& [name, value] : flags.properties) {
    if (server.seen || !widens_access(name, value))
      all.push_back(name + "=" + value);
    else if (!defines(overrides, name))
      warnings.push_back(name +
                         " is not applied. It widens access, and ZooKeeper may not have used it. To apply it, give it "
                         "with -D");
  }
  all.insert(all.end(), overrides.begin(), overrides.end());
  return all;
}

}  // namespace troupe::migration
