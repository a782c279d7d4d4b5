#include "server/config/configuration_reader.hpp"

#include <algorithm>
#include <array>
#include <caf/actor_system_config.hpp>
#include <caf/config_value.hpp>
#include <optional>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "base/did_you_mean.hpp"
#include "base/ini_syntax.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "cluster/members/members_record.hpp"
#include "cluster/tree/acl.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/door_table.hpp"
#include "server/config/key.hpp"
#include "server/config/mirror_config.hpp"

namespace troupe {
namespace {

using dictionary = caf::config_value::dictionary;

std::string of_caf(caf::string_view s) { return {s.begin(), s.end()}; }

/// The types that CAF names, for people.
std::string wanted(const std::string& type) {
  if (type == "boolean") return "true or false";
  if (type == "timespan") return "a duration such as 500ms or 2s";
  if (type == "atom") return "a word in single quotes such as 'sharing'";
  if (type == "uint64") return "a whole number, not negative";
  if (type == "string") return "a string in double quotes";
  return "a " + type;
}

std::string hint_for_key(const std::string& key) {
  std::set<std::string> known;
  for (const auto& row : keys::node_keys()) known.insert(row.name);
  constexpr std::string_view former_prefix = "link-";
  if (!key.starts_with(former_prefix)) return did_you_mean(key, known);
  for (const std::string prefix : {"peer-", "peer-tls-"})
    if (const auto now = prefix + key.substr(former_prefix.size()); known.contains(now)) return "; write '" + now + "'";
  return "; the keys of peer connections begin with 'peer-'";
}

/// A rejected super-digest is usually the password itself.
std::string found_text(const keys::key<node_config>& row, const caf::config_value& value) {
  if (!row.is_hidden && row.name != "super-digest") return " (found " + value_text(value) + ")";
  return caf::holds_alternative<std::string>(value) ? "" : "; a password needs double quotes";
}

/// One pass over a parsed file.
class reader {
 public:
  reader(std::string file, key_lines lines, const caf::config_option_set& options)
      : file_(std::move(file)), lines_(std::move(lines)), options_(options) {}

  configuration_result read(const caf::settings& content, const std::filesystem::path& directory) {
    for (const auto& [name, value] : content) {
      const auto* group = caf::get_if<dictionary>(&value);
      if (group == nullptr) {
        wrong(name, "'" + name + "' is outside any group; keys of a node belong under [troupe]");
      } else if (name == "troupe") {
        read_troupe(*group);
      } else {
        check_caf(name, *group);
      }
    }
    derive(directory);
    if (result_.errors.empty()) cross_check();
    return std::move(result_);
  }

 private:
  void wrong(const std::string& key, const std::string& what) {
    result_.errors.push_back(lines_.place(file_, key) + ": " + what);
  }

  void read_troupe(const dictionary& group) {
    for (const auto& [key, value] : group) {
      const auto* row = keys::find_key(keys::node_keys(), key);
      const std::string full = "troupe." + key;
      if (row == nullptr) {
        wrong(full, "unknown key '" + key + "' in group 'troupe'" + hint_for_key(key));
      } else if (const auto complaint = row->parse(value, result_.config)) {
        wrong(full, "'" + key + "' must be " + *complaint + found_text(*row, value));
      } else {
        set_.insert(row->name);
      }
    }
  }

  /// CAF's own groups. CAF itself would ignore what is wrong here.
  void check_caf(const std::string& name, const dictionary& group) {
    std::set<std::string> groups{"troupe"}, keys;
    for (const auto& option : options_) {
      if (of_caf(option.category()) == "global") continue;
      groups.insert(of_caf(option.category()));
      if (of_caf(option.category()) == name) keys.insert(of_caf(option.long_name()));
    }
    if (keys.empty()) {
      const auto first = group.empty() ? std::string{} : name + "." + group.begin()->first;
      wrong(first, "unknown group '" + name + "'" + did_you_mean(name, groups));
      return;
    }
    for (const auto& [key, value] : group) {
      const std::string full = name + "." + key;
      const auto* option = options_.qualified_name_lookup(name, key);
      if (option == nullptr) {
        wrong(full, "unknown key '" + key + "' in group '" + name + "'" + did_you_mean(key, keys));
      } else if (option->check(value)) {
        wrong(full,
              "'" + full + "' must be " + wanted(of_caf(option->type_name())) + " (found " + value_text(value) + ")");
      } else if (full == "scheduler.policy") {
        const auto text = value_text(value);
        if (text != "'sharing'" && text != "'stealing'") wrong(full, "'" + full + "' must be 'sharing' or 'stealing'");
      } else if (full == "scheduler.max-threads") {
        const auto* n = caf::get_if<std::int64_t>(&value);
        if (*n < 1 || *n > 1024) wrong(full, "'" + full + "' must be a whole number from 1 to 1024");
      }
    }
  }

  void derive(const std::filesystem::path& directory) {
    auto& c = result_.config;
    for (const auto& row : keys::node_keys())
      if (row.derive && !set_.contains(row.name)) row.derive(c);
    // ClickHouse puts any number of paths into one multiRead. A mirror is bound by ZooKeeper's limit.
    if (c.clickhouse_keeper && !c.mirrors() && !set_.contains("max-request-size")) c.max_request_bytes = 16 << 20;
    c.sets_log_retain_bytes = set_.contains("log-retain-bytes");
    keys::make_paths_absolute(keys::node_keys(), c, directory);
    c.link_tls.of_clients = tls::demand::need;  // peers always present certificates
    c.mirror_tls.of_clients = tls::demand::need;
    for (auto* port : {&c.link_tls, &c.http_identity, &c.metrics_tls, &c.mirror_tls})
      port->revocation_lists = c.tls.revocation_lists;
    c.metrics_tls.of_clients = c.metrics_tls.authorities.empty() ? tls::demand::none : tls::demand::need;
    c.directory = std::filesystem::absolute(directory).lexically_normal();
  }

  void check_tls() {
    const auto& c = result_.config;
    const bool asks_clients = c.has_tls_for_clients();
    const bool needs_certificate = asks_clients || (c.http_tls && c.http_identity.certificate.empty());
    const std::string port = c.secure_client_port != 0  ? "secure-client-port"
                             : c.client_port_tls        ? "client-port-tls"
                             : c.secure_actor_port != 0 ? "secure-actor-port"
                                                        : "http-tls";
    if (needs_certificate && c.tls.certificate.empty()) {
      wrong("troupe." + port, "'tls-certificate' is missing: '" + port + "' needs a certificate");
    } else if (asks_clients && c.tls.of_clients != tls::demand::none && c.tls.authorities.empty()) {
      wrong("troupe." + port,
            "'tls-ca' is missing: set it to the CA that signs client certificates, or set tls-client-certificates = "
            "\"none\"");
    }
    if (c.secure_metrics_port != 0 && c.metrics_tls.certificate.empty())
      wrong("troupe.secure-metrics-port",
            "'metrics-certificate' is missing: 'secure-metrics-port' needs a certificate");
    if (!c.link_tls.certificate.empty() && c.link_tls.authorities.empty())
      wrong("troupe.peer-tls-certificate", "'peer-tls-ca' is missing: set it to the CA that signs node certificates");
    if (c.link_tls.certificate.empty() && !c.link_tls.authorities.empty())
      wrong("troupe.peer-tls-ca", "'peer-tls-certificate' is missing: set it to the certificate of this node");
  }

  /// Closing the default port in silence would cut off its clients, and leaving it open would bypass TLS.
  void check_plain_port_is_named() {
    auto& c = result_.config;
    if (set_.contains("client-port") || (c.secure_client_port == 0 && c.secure_actor_port == 0)) return;
    const std::string key = c.secure_client_port != 0 ? "secure-client-port" : "secure-actor-port";
    const auto port = std::to_string(c.client_port);
    c.origin.unsafe_settings.push_back(lines_.place(file_, "troupe." + key) + ": '" + key +
                                       "' is set but 'client-port' is not, so port " + port +
                                       " would admit clients without TLS: add client-port = 0 to close that port, or "
                                       "client-port = " +
                                       port + " to keep it");
  }

  /// Whoever sets one of these keys expects the node to refuse some clients.
  void check_protections_apply() {
    auto& c = result_.config;
    const auto refuse = [&](const std::string& key, const std::string& what) {
      c.origin.unsafe_settings.push_back(lines_.place(file_, "troupe." + key) + ": " + what);
    };
    if (set_.contains("tls-client-certificates") && c.tls.of_clients == tls::demand::need && !c.speaks_tls())
      refuse("tls-client-certificates",
             "'tls-client-certificates' is \"need\", but no port has TLS, so the node would admit clients without a "
             "certificate: set 'secure-client-port' and client-port = 0, or remove the key");
    const auto has_ca = [](const tls::settings* port) { return !port->authorities.empty(); };
    if (!c.tls.revocation_lists.empty() &&
        std::ranges::none_of(std::array{&c.tls, &c.link_tls, &c.metrics_tls, &c.mirror_tls}, has_ca))
      refuse("tls-crl",
             "'tls-crl' is set, but no port has a CA, so the node would ask no client for a certificate: set 'tls-ca', "
             "or remove the key");
  }

  /// The HTTP port opens first, so an optional one would take the port from the listener that needs it.
  void drop_optional_http_port_if_taken() {
    auto& c = result_.config;
    const auto takes_port = [&](const door& one) {
      return (one.serves_tree() || one.what == door::kind::peers) && one.where.port == c.http_port;
    };
    if (c.http_port_required) return;
    if (std::ranges::any_of(doors_of(c), takes_port) || !door_conflicts(c).empty()) c.http_port = 0;
  }

  /// What no key can tell alone. Only for a file whose keys are right, so that no error is a consequence of another.
  void cross_check() {
    auto& c = result_.config;
    if (c.data_dir.empty())
      wrong("", "'data-dir' is missing from group 'troupe': set it to the directory for the node's data");
    if (c.min_session_timeout_ms > c.max_session_timeout_ms) {
      wrong("troupe.min-session-timeout", "'min-session-timeout' must not exceed 'max-session-timeout'");
    }
    if (c.ping_interval_ms * 2 >= c.sync_timeout_ms) {
      wrong("troupe.ping-interval", "'ping-interval' must be less than half of 'sync-timeout'");
    }
    if (c.link_heartbeat_ms * 2 >= c.link_timeout_ms) {
      wrong("troupe.peer-heartbeat", "'peer-heartbeat' must be less than half of 'peer-timeout'");
    }
    if (c.client_port == 0 && c.secure_client_port == 0) {
      wrong("troupe.client-port",
            "'client-port' is 0 and there is no 'secure-client-port': set one of them so that clients can connect");
    }
    check_tls();
    check_plain_port_is_named();
    check_protections_apply();
    if (c.link_secret.empty() && !c.second_link_secret.empty())
      wrong("troupe.peer-secret-alternative",
            "'peer-secret' is missing: 'peer-secret-alternative' only adds a second secret");
    for (const auto& conflict : mirror_conflicts(c)) wrong("troupe.mirror", conflict);
    drop_optional_http_port_if_taken();
    if (!c.super_digest.empty() &&
        tree::digest_id(c.super_digest, c.digest_algorithm).name.size() != c.super_digest.size())
      wrong("troupe.super-digest",
            "'super-digest' is not a hash of 'digest-algorithm', which is " + c.digest_algorithm);
    for (const auto& [key, text] : door_conflicts(c)) wrong("troupe." + key, text);
    if (c.members.empty()) {
      if (set_.count("peer-address") != 0) {
        wrong("troupe.peer-address",
              "'peer-address' is set but 'members' is missing: list all nodes of the ensemble, including this node");
      }
      return;
    }
    const auto self = std::find_if(c.members.begin(), c.members.end(), [&](const auto& m) { return m.id == c.id; });
    if (self == c.members.end()) {
      wrong("troupe.members", "'members' lacks this node's own id " + std::to_string(c.id));
      return;
    }
    if (const auto why = members::why_unreadable(c.membership()); !why.empty())
      wrong("troupe.members", "'members' has an address that is not a host name and a port: " + why);
    if (std::none_of(c.members.begin(), c.members.end(), [](const auto& m) { return !m.observer && m.weight > 0; })) {
      wrong("troupe.members", "'members' has no voter with a weight above 0, so no leader can be elected");
    }
    if (!c.peer_address) c.peer_address = self->address;
  }

  std::string file_;
  key_lines lines_;
  const caf::config_option_set& options_;
  std::set<std::string> set_;
  configuration_result result_;
};

/// Nothing unless the line is one KEY=VALUE in the file's syntax.
std::optional<std::pair<std::string, caf::config_value>> parse_setting(const std::string& line) {
  std::istringstream text("[troupe]\n" + plain_syntax(plain_text(line)) + "\n\n");
  if (ini_syntax_error(text.view())) return std::nullopt;
  const auto one = caf::actor_system_config::parse_config(text);
  const auto group = one ? caf::get_if<dictionary>(&*one, "troupe") : caf::none;
  if (!group || group->size() != 1) return std::nullopt;
  return *group->begin();
}

/// It omits the value, which may be a password.
std::string refusal_of_setting(const std::string& line) {
  const auto error = ini_syntax_error(plain_syntax(plain_text(in_file_syntax(line))));
  return "--set=" + key_of_setting(line) +
         ": is not KEY=VALUE, with a plain value or one as in the configuration file" +
         (error ? error->substr(error->find(':')) : "");
}

}  // namespace

std::string in_file_syntax(const std::string& line) {
  const auto equals = line.find('=');
  const auto begin = equals == std::string::npos ? equals : line.find_first_not_of(' ', equals + 1);
  if (begin == std::string::npos || std::string_view("\"'[{").find(line[begin]) != std::string_view::npos) return line;
  const auto name = key_of_setting(line);
  const auto value = line.substr(begin);
  const auto list = joined(split_list(value), ", ", troupe::quoted);
  const auto as_string = name + "=" + troupe::quoted(value);
  const auto* row = keys::find_key(keys::node_keys(), name);
  for (const auto& candidate : {line, as_string, name + "=[" + list + "]"}) {
    const auto setting = parse_setting(candidate);
    node_config scratch;
    if (row != nullptr && setting && !row->parse(setting->second, scratch)) return candidate;
  }
  return parse_setting(line) ? line : as_string;  // the reader explains what the key takes
}

std::optional<std::string> refusal_of_other_group(const std::string& line) {
  const auto name = key_of_setting(line);
  const auto dot = name.find('.');
  if (dot == std::string::npos) return std::nullopt;
  const auto group = name.substr(0, dot);
  const auto key = name.substr(dot + 1);
  const node_actor_config caf;
  if (caf.options().qualified_name_lookup(group, key) == nullptr) return std::nullopt;
  return "--set=" + line + ": --set takes only keys of [troupe], because CAF reads its groups from the file; set '" +
         key + "' under [" + group + "] in the node's configuration file";
}

std::string key_of_setting(const std::string& line) { return line.substr(0, line.find_first_of(" =")); }

configuration_result read_settings(const caf::settings& content, const std::string& file, const key_lines& lines,
                                   const std::filesystem::path& directory, const caf::config_option_set& options) {
  return reader{file, lines, options}.read(content, directory);
}

std::vector<std::string> override_settings(const std::vector<std::string>& lines, caf::settings& content,
                                           key_lines& places) {
  std::vector<std::string> errors;
  for (const auto& line : lines) {
    if (const auto refusal = refusal_of_other_group(line)) {
      errors.push_back(*refusal);
      continue;
    }
    const auto setting = parse_setting(in_file_syntax(line));
    if (!setting) {
      errors.push_back(refusal_of_setting(line));
      continue;
    }
    const auto& [key, value] = *setting;
    content["troupe"].as_dictionary()[key] = value;
    places.places["troupe." + key] = "--set=" + key;
  }
  return errors;
}

}  // namespace troupe
