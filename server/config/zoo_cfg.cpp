#include "server/config/zoo_cfg.hpp"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "actors/gateway/options.hpp"
#include "base/java_properties.hpp"
#include "base/text.hpp"
#include "server/config/configuration_reader.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/zoo_cfg_keys.hpp"
#include "server/config/zoo_cfg_translation.hpp"

namespace troupe::zoo {
namespace {

constexpr std::int64_t default_tick_ms = 3000;
/// Leader and learner must hear each other often enough within what syncLimit allows.
constexpr std::int64_t longest_ping_ms = 500;
constexpr std::int64_t pings_in_sync_limit = 4;

/// ZooKeeper has no upper limit, so operators write a huge number for "never".
void set_timeout(translation& to, const std::string& key, std::int64_t ms, const std::string& from) {
  constexpr std::int64_t longest_timeout_ms = 86'400'000;
  to.set_ms(key, std::min(ms, longest_timeout_ms), from);
  if (ms > longest_timeout_ms)
    to.remarks.push_back(to.find(from)->place + " is lowered to one day, the longest " + key);
}

void translate_times(translation& to) {
  const auto tick_ms = to.number("tickTime").value_or(default_tick_ms);
  to.set_ms("tick", tick_ms, "tickTime");
  if (const auto ticks = to.number("initLimit")) set_timeout(to, "init-timeout", *ticks * tick_ms, "initLimit");
  if (const auto ticks = to.number("syncLimit")) {
    const auto silence_ms = *ticks * tick_ms;
    set_timeout(to, "sync-timeout", silence_ms, "syncLimit");
    to.set_ms("ping-interval", std::clamp<std::int64_t>(silence_ms / pings_in_sync_limit, 1, longest_ping_ms),
              "syncLimit");
  }
  for (const auto& [theirs, ours] :
       {std::pair{"minSessionTimeout", "min-session-timeout"}, std::pair{"maxSessionTimeout", "max-session-timeout"}}) {
    const auto ms = to.number(theirs).value_or(-1);
    if (ms != -1) set_timeout(to, ours, ms, theirs);  // -1 asks for the default
  }
  const auto* interval_key = "znode.container.checkIntervalMs";
  if (const auto ms = to.number(interval_key).value_or(-1); ms != -1)
    to.set_ms("container-check-interval", ms, interval_key);
  const auto* unused_key = "znode.container.maxNeverUsedIntervalMs";
  if (const auto ms = to.number(unused_key).value_or(0); ms > 0)
    to.set_ms("unused-container-timeout", std::min(ms, max_ttl_ms), unused_key);
}

void translate_limits(translation& to) {
  if (const auto count = to.number("maxClientCnxns"))
    to.set_number("max-client-connections", std::clamp<std::int64_t>(*count, 0, 1'000'000), "maxClientCnxns");
  if (const auto count = to.number("maxCnxns").value_or(0); count > 0)
    to.set_number("max-connections", std::min<std::int64_t>(count, 1'000'000), "maxCnxns");
  std::int64_t lowest = 100'000'000;
  for (const auto* key : {"globalOutstandingLimit", "request_throttle_max_requests"}) {
    const auto count = to.number(key).value_or(0);
    if (count <= 0) continue;
    lowest = std::min(lowest, count);
    to.set_number("max-outstanding", lowest, key);
  }
  if (const auto count = to.number("snapCount")) to.set_number("snapshot-distance", *count, "snapCount");
  if (const auto kib = to.number("snapSizeLimitInKb").value_or(0); kib > 0)
    to.set_text("snapshot-distance-bytes", std::to_string(kib) + "KiB", "snapSizeLimitInKb");
  to.copy_flag("enforceQuota", "enforce-quota");

  const auto bytes = to.number("jute.maxbuffer");
  if (!bytes) return;
  const bool is_too_large = std::cmp_greater(*bytes, gateway::largest_frame);
  const auto size = is_too_large ? size_text(gateway::largest_frame) : std::to_string(*bytes) + "B";
  to.set_text("max-request-size", size, "jute.maxbuffer");
  if (is_too_large)
    to.remarks.push_back(to.find("jute.maxbuffer")->place + " is lowered to " + size +
                         ", the largest max-request-size");
}

void translate_sessions(translation& to, const ensemble_facts& self) {
  to.copy_flag("readonlymode.enabled", "read-only-mode");
  const bool upgrades = to.is_true("localSessionsUpgradingEnabled");
  if (!to.is_true("localSessionsEnabled")) return;
  if (self.is_standalone)
    return to.ignore(*to.find("localSessionsEnabled"), "a standalone server has no local sessions, as in ZooKeeper");
  to.set_flag("local-sessions", true, "localSessionsEnabled");
  to.set_flag("upgrade-local-sessions", upgrades, "localSessionsUpgradingEnabled");
}

void translate_four_letter_words(translation& to) {
  const std::string key = "4lw.commands.whitelist";
  std::vector<std::string> words;
  const auto add = [&](const std::string& word) {
    if (std::find(words.begin(), words.end(), word) == words.end()) words.push_back(word);
  };
  for (const auto& word : split_list(to.text(key))) {
    if (word == "*" || word.size() == 4)
      add(word);
    else
      to.remarks.push_back(to.find(key)->place + ": " + word + " is ignored: it is not a four-letter word");
  }
  // ZooKeeper's own scripts and clients need these two.
  if (to.is_true("readonlymode.enabled")) add("isro");
  add("srvr");
  to.set_list("four-letter-words", words, key);
}

/// The text of a shell script without its comments. A line that begins with # is dropped also within quotes, where it shows that the
/// author does not want its flags.
std::string read_script(const std::filesystem::path& file) {
  std::string code;
  char quote = 0;
  std::istringstream lines(read_configuration_file(file).text);
  for (std::string line; std::getline(lines >> std::ws, line);) {
    if (line.starts_with('#')) continue;
    std::size_t end = 0;
    for (bool begins_word = true; end < line.size(); ++end) {
      const char letter = line[end];
      if (letter == '#' && begins_word) break;
      if (letter == '\\' && quote != '\'')
        ++end;
      else if (letter == quote)
        quote = 0;
      else if (quote == 0 && (letter == '"' || letter == '\''))
        quote = letter;
      begins_word = quote == 0 && (letter == ' ' || letter == '\t' || letter == ';');
    }
    code.append(line, 0, end).push_back('\n');
  }
  return code;
}

/// ZooKeeper's system properties that a text mentions. A value ends at a blank or a quote.
std::vector<java_property> properties_in_text(const std::string& text) {
  std::vector<java_property> found;
  for (auto at = text.find("-D"); at != std::string::npos; at = text.find("-D", at + 2)) {
    auto one = split_definition(text.substr(at + 2, text.find_first_of(" \t\r\n\"'", at) - at - 2));
    const auto* row = find_row(one.key);
    if (one.key.starts_with("zookeeper.") || (row != nullptr && row->what == verdict::honoured))
      found.push_back(std::move(one));
  }
  return found;
}

/// A system property without which a node admits callers that ZooKeeper refuses.
struct restriction {
  const char* key;                                 ///< without the prefix "zookeeper."
  const char* open_value;                          ///< with this value, the property restricts nothing
  const char* troupes_key;                         ///< with which the operator can decide the same matter
  bool (*has_port)(const translation&) = nullptr;  ///< whether the restricted port is open; null: it always is
};

bool has_tls_clients(const translation& to) { return to.settings.count("tls-certificate") != 0; }

bool has_public_admin_port(const translation& to) {
  const auto address = caf::get_if<std::string>(&to.settings, "http-address");
  return address && !is_loopback(*address);
}

constexpr restriction restrictions[] = {
    {"sessionRequireClientSASLAuth", "false", "enforce-auth-schemes"},
    {"enforce.auth.enabled", "false", "enforce-auth-schemes"},
    {"DigestAuthenticationProvider.enabled", "true", "digest-auth"},
    {"sslQuorum", "false", "peer-tls-certificate"},
    {"ssl.server.trustStore.location", "", "tls-ca", has_tls_clients},
    {"ssl.crl", "false", "tls-crl", has_tls_clients},
    {"admin.enableServer", "true", "http-port", has_public_admin_port},
    {"admin.serverAddress", "0.0.0.0", "http-address", has_public_admin_port},
    {"admin.forceHttps", "false", "http-tls", has_public_admin_port},
    {"admin.needClientAuth", "false", "http-address", has_public_admin_port},
    {"admin.snapshot.enabled", "true", "http-snapshot", has_public_admin_port},
};

/// Null if the property restricts nothing, or if zoo.cfg or --set overrides it.
const restriction* lost_restriction(const translation& to, const java_property& unread) {
  for (const auto& one : restrictions) {
    if (unread.key != std::string("zookeeper.") + one.key) continue;
    if (one.has_port != nullptr && !one.has_port(to)) return nullptr;
    const bool is_decided = !to.peek(one.key).empty() || to.is_overridden(one.troupes_key);
    return is_decided || lower_case(unread.value) == one.open_value ? nullptr : &one;
  }
  return nullptr;
}

void report_unread_flags_in(translation& to, const std::string& place, const std::string& text) {
  std::string missing;
  for (const auto& unread : properties_in_text(text)) {
    if (to.flags().contains(unread.key)) continue;
    if (const auto* lost = lost_restriction(to, unread))
      to.unsafe_settings.push_back(fmt::format(
          "{0} has -D{1}, which restricts access, but the node takes no system properties from there: pass it and the "
          "properties that it needs with -D, or use --set={2}=VALUE. To run without the restriction, pass -D{1}={3}",
          place, unread.key, lost->troupes_key, lost->open_value));
    else
      append_item(missing, ", ", unread.key);
  }
  if (missing.empty()) return;
  to.remarks.push_back(place + " has system properties that are ignored (" + missing +
                       "): pass them with -D, or export them in SERVER_JVMFLAGS without inner quotes");
}

/// The start scripts of ZooKeeper, Debian and Kafka take flags from these places, often the JAAS file. A node runs no
/// shell scripts, and the variables of Debian and Kafka may be meant for another program.
void report_unread_flags(translation& to) {
  for (const auto* file : {"java.env", "zookeeper-env.sh", "environment"}) {
    const auto script = to.directory() / file;
    report_unread_flags_in(to, script.string(), read_script(script));
  }
  if (const auto* debian = "/etc/default/zookeeper"; to.directory().string().starts_with("/etc/zookeeper/"))
    report_unread_flags_in(to, debian, read_script(debian));
  for (const auto* variable : {"JAVA_OPTS", "KAFKA_OPTS", "EXTRA_ARGS", "SERVER_JVMFLAGS", "JVMFLAGS"})
    if (const char* value = std::getenv(variable)) report_unread_flags_in(to, variable, value);
}

void read_dynamic_file(translation& to) {
  if (const auto dynamic = to.text("dynamicConfigFile"); !dynamic.empty()) to.read_file(to.locate(dynamic));
}

/// An empty value, as from an unset variable, must not open a port to all addresses or make a member standalone.
void refuse_empty_values(translation& to) {
  for (const auto* key : {"clientPortAddress", "secureClientPortAddress", "dynamicConfigFile"})
    if (const auto* given = to.find(key); given != nullptr && given->value.empty())
      to.refuse(*given, "the value is missing: add it, or remove the line");
}

/// ZooKeeper's guide names most restrictions both with and without the prefix, so people confuse the two forms.
void refuse_misprefixed_restrictions(translation& to) {
  for (const auto& given : to.misprefixed) {
    java_property meant;
    meant.key = given.key;
    meant.value = given.value;
    if (const auto* lost = lost_restriction(to, meant))
      to.unsafe_settings.push_back(
          fmt::format("{0} is meant to restrict access, but has no effect in this form: write {1} in zoo.cfg or "
                      "-Dzookeeper.{1} as a flag, or remove it",
                      given.place, lost->key));
  }
}

void translate_all(translation& to) {
  refuse_empty_values(to);
  read_dynamic_file(to);
  if (!to.errors.empty()) return;
  const auto self = translate_ensemble(to);
  translate_times(to);
  translate_limits(to);
  translate_sessions(to, self);
  translate_four_letter_words(to);
  translate_ports(to, self);
  translate_access(to, self);
  refuse_misprefixed_restrictions(to);
  to.judge_remaining_keys();
  report_unread_flags(to);
}

zoo_cfg_result read_translation(translation& to, const std::vector<std::string>& settings,
                                const node_actor_config& caf) {
  zoo_cfg_result result{{}, std::move(to.remarks), std::move(to.directories)};
  for (const auto& [key, value] : to.settings) result.translated[key] = value_text(value);
  for (const auto* key : {"admin.enableServer", "admin.serverPort", "admin.serverAddress"})
    result.names_admin_server |= !to.peek(key).empty();
  caf::settings content;
  content["troupe"] = caf::config_value{std::move(to.settings)};
  for (auto& error : override_settings(settings, content, to.places)) to.errors.push_back(std::move(error));
  if (to.errors.empty())
    result.loaded = read_settings(content, to.file().string(), to.places, to.directory(), caf.options());
  else
    result.loaded.errors = std::move(to.errors);
  auto& origin = result.loaded.config.origin;
  for (const auto& [key, value] : result.translated)
    if (!to.is_overridden(key)) origin.keys_of_zoo_cfg.insert(key);
  origin.unsafe_settings.insert(origin.unsafe_settings.end(), to.unsafe_settings.begin(), to.unsafe_settings.end());
  return result;
}

}  // namespace
}  // namespace troupe::zoo

namespace troupe {

std::vector<std::string> with_environment_definitions(const std::vector<std::string>& definitions) {
  // In the order in which the JVM that zkServer.sh starts would apply them.
  auto flags = definitions_in_environment(
      {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "SERVER_JVMFLAGS", "JVMFLAGS", "_JAVA_OPTIONS"});
  flags.insert(flags.end(), definitions.begin(), definitions.end());
  return flags;
}

zoo_cfg_result load_zoo_cfg(const std::filesystem::path& file, node_actor_config& caf,
                            const std::vector<std::string>& settings, const std::vector<std::string>& definitions) {
  zoo::translation to(file, with_environment_definitions(definitions), settings);
  zoo::translate_all(to);
  return zoo::read_translation(to, settings, caf);
}

zoo_cfg_result load_zoo_cfg_ensemble(const std::filesystem::path& file) {
  // With this setting, the translation does not judge the data in dataDir.
  const std::vector<std::string> settings{"data-dir=unused"};
  zoo::translation to(file, {}, settings);
  zoo::read_dynamic_file(to);
  if (to.errors.empty()) zoo::translate_ensemble(to);
  return zoo::read_translation(to, settings, node_actor_config());
}

}  // namespace troupe
