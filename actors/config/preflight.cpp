/// What can be known to fail before a node creates anything.

#include "actors/config/preflight.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <sstream>
#include <system_error>
#include <thread>

#include "actors/config/configuration.hpp"
#include "actors/config/credentials.hpp"
#include "actors/config/mirror_config.hpp"
#include "actors/io/socket.hpp"
#include "actors/io/tls_names.hpp"
#include "actors/kerberos/acceptor.hpp"
#include "base/socket_address.hpp"
#include "base/text.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe {
namespace {

std::string text_of(int code) { return std::generic_category().message(code); }

/// 0, or why these addresses cannot be listened on. Binds as the node itself will.
int try_bind(const std::vector<socket_address>& addresses) { return io::bind_all(addresses).empty() ? errno : 0; }

struct listening_place {
  endpoint where;
  const char* key;
};

std::vector<listening_place> listening_places(const node_config& config) {
  std::vector<listening_place> result;
  if (config.client_port != 0) result.push_back({{config.client_address, config.client_port}, "client-port"});
  if (config.secure_client_port != 0)
    result.push_back({{config.secure_client_address, config.secure_client_port}, "secure-client-port"});
  if (config.actor_port != 0) result.push_back({{config.actor_address, config.actor_port}, "actor-port"});
  if (config.secure_actor_port != 0)
    result.push_back({{config.actor_address, config.secure_actor_port}, "secure-actor-port"});
  if (config.http_port != 0 && config.http_port_required)
    result.push_back({{config.http_address, config.http_port}, "http-port"});
  if (config.metrics_port != 0) result.push_back({{config.metrics_address, config.metrics_port}, "metrics-port"});
  if (config.secure_metrics_port != 0 && config.secure_metrics_port != config.metrics_port)
    result.push_back({{config.metrics_address, config.secure_metrics_port}, "secure-metrics-port"});
  if (config.peer_address) result.push_back({*config.peer_address, "peer-address"});
  return result;
}

host_addresses look_up(const listening_place& place) {
  const auto& [host, port] = place.where;
  auto found = resolve_host(host, port);
  if (!found.error.empty())
    found.error = "the host of '" + std::string(place.key) + "' (" + host + ") is unknown: " + found.error;
  return found;
}

bool is_numeric_host(const std::string& host) {
  in_addr ignored{};
  return host.find(':') != std::string::npos || ::inet_aton(host.c_str(), &ignored) != 0;
}

void check_port(const listening_place& place, std::chrono::steady_clock::time_point deadline,
                std::vector<std::string>& errors) {
  const auto& [where, key] = place;
  const auto found = look_up(place);
  if (!found.error.empty()) {
    errors.push_back(found.error);
    return;
  }
  int failed = try_bind(found.addresses);
  while (failed == EADDRINUSE && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
    failed = try_bind(found.addresses);
  }
  if (failed == EADDRINUSE) {
    errors.push_back(where.text() + " ('" + key +
                     "') is in use by another process: stop that process, or choose another port");
  } else if (failed != 0) {
    errors.push_back("cannot listen on " + where.text() + " ('" + key + "'): " + text_of(failed));
  }
}

bool is_of_zookeeper(const std::filesystem::path& file) {
  const auto name = file.filename().string();
  return name == "version-2" || name.starts_with("snapshot.") || name.starts_with("log.");
}

/// Beside data of ZooKeeper a node would begin with an empty tree: whoever gives it that directory expects what is in there.
void check_for_zookeeper(const std::filesystem::path& directory, std::vector<std::string>& errors) {
  std::error_code failed;
  if (persistence::read_directory(directory).has_identity) return;  // ours
  for (const auto& entry : std::filesystem::directory_iterator(directory, failed)) {
    if (!is_of_zookeeper(entry.path())) continue;
    const auto data = entry.path().filename() == "version-2" ? directory : directory.parent_path();
    errors.push_back(
        "the data directory " + directory.string() + " holds data of ZooKeeper (" + entry.path().filename().string() +
        "), which Troupe cannot serve in place: set 'data-dir' to another" +
        " directory, and import the data with 'troupe import --zookeeper=" + data.string() + " --into=THAT-DIRECTORY'");
    return;
  }
}

void check_certificates(const node_config& config, std::vector<std::string>& errors) {
  const auto check = [&](const tls::settings& files, tls::other_end who) {
    try {
      tls::load(files, who);
    } catch (const std::exception& e) {
      // Several ports may share a file.
      if (std::find(errors.begin(), errors.end(), e.what()) == errors.end()) errors.emplace_back(e.what());
    }
  };
  if (config.has_tls_for_clients()) check(config.tls, tls::other_end::client);
  if (config.http_tls) check(config.http_tls_settings(), tls::other_end::http);
  if (config.secure_metrics_port != 0) check(config.metrics_tls, tls::other_end::client);
  if (!config.link_tls.certificate.empty()) check(config.link_tls, tls::other_end::node);
  if (config.mirrors() && !config.mirror_tls.certificate.empty()) check(config.mirror_tls, tls::other_end::node);
}

void check_credentials(const node_config& config, std::vector<std::string>& errors) {
  try {
    link_secret_of(config);
    mirror_password_of(config);
  } catch (const std::exception& e) {
    errors.emplace_back(e.what());
  }
  try {
    const auto server = sasl_credentials_of(config);
    if (server.keytab.empty()) return;
    if (!config.kerberos_config.empty() && ::access(config.kerberos_config.c_str(), R_OK) != 0)
      errors.push_back(config.kerberos_config.string() + " ('kerberos-config') cannot be read: " + text_of(errno));
    identity_rules_of(config, server);
    const kerberos::acceptor trial(server.keytab, server.principal, {});
  } catch (const std::exception& e) {
    errors.push_back((config.sasl_users.empty() ? "'kerberos-keytab': " : "'sasl-users': ") + std::string(e.what()));
  }
}

/// Folders that are missing are made by the node.
void check_audit_file(const std::filesystem::path& file, std::vector<std::string>& errors) {
  if (file.empty() || file == "log") return;
  auto there = file;
  std::error_code failed;
  while (!std::filesystem::exists(there, failed) && there.has_relative_path()) there = there.parent_path();
  const bool is_right = (there == file) != std::filesystem::is_directory(there, failed);
  if (!is_right || ::access(there.c_str(), W_OK) != 0)
    errors.push_back(file.string() + " ('audit') cannot be written: " + (is_right ? text_of(errno) : text_of(ENOTDIR)));
}

/// Makes the directory as the node will and writes a file without a name in it, then takes away what it made.
void check_directory(const std::filesystem::path& directory, std::vector<std::string>& errors) {
  std::error_code failed;
  std::filesystem::path topmost_missing;
  for (auto p = directory; !p.empty() && !std::filesystem::exists(p, failed) && p != p.root_path();
       p = p.parent_path()) {
    topmost_missing = p;
  }
  failed.clear();
  if (std::filesystem::exists(directory, failed) && !std::filesystem::is_directory(directory)) {
    errors.push_back("the data directory " + directory.string() + " is not a directory");
    return;
  }
  failed.clear();
  std::filesystem::create_directories(directory, failed);
  int code = failed.value();
  if (code == 0) {
    const int fd = ::open(directory.c_str(), O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    // A filesystem without O_TMPFILE says EOPNOTSUPP or EISDIR; then only the permission bits can be asked.
    if (fd >= 0) {
      ::close(fd);
    } else if (errno == EOPNOTSUPP || errno == EISDIR) {
      code = ::access(directory.c_str(), W_OK | X_OK) == 0 ? 0 : errno;
    } else {
      code = errno;
    }
  }
  if (code != 0) {
    std::string advice = code == EACCES ? "; give the node's user access to this directory and its parents" : "";
    if (code == EROFS)
      advice =
          ". Mount a writable volume there. Under systemd, /usr, /boot and /etc are read-only: add ReadWritePaths=" +
          directory.parent_path().string() + " to [Service] with `systemctl edit troupe`";
    errors.push_back("the data directory " + directory.string() + " cannot be created or written: " + text_of(code) +
                     advice);
  }
  for (auto p = directory; !topmost_missing.empty(); p = p.parent_path()) {
    ::rmdir(p.c_str());  // only what is empty goes, and only what was missing before
    if (p == topmost_missing) break;
  }
}

}  // namespace

std::vector<std::string> unresolved_names(const node_config& config) {
  std::vector<std::string> result;
  for (const auto& place : listening_places(config)) {
    auto found = look_up(place);
    const auto& host = place.where.host;
    if (found.error.empty() && !is_numeric_host(host) && try_bind(found.addresses) == EADDRNOTAVAIL)
      found.error = "the host of '" + std::string(place.key) + "' (" + host +
                    ") has no address of this machine: check `id` and the DNS record";
    if (!found.error.empty()) result.push_back(std::move(found.error));
  }
  return result;
}

std::vector<std::string> unusable_files(const node_config& config) {
  std::vector<std::string> errors;
  check_certificates(config, errors);
  check_credentials(config, errors);
  check_audit_file(config.audit_file, errors);
  return errors;
}

std::string peer_certificate_mismatch(const node_config& config) {
  if (config.link_tls.certificate.empty() || !config.link_verifies_names || config.alone()) return {};
  const auto own = tls::load(config.link_tls, tls::other_end::node);
  auto* certificate = SSL_CTX_get0_certificate(own.context.get());
  const auto names = io::certificate_names(certificate);
  const auto self = std::ranges::find(config.members, config.id, &member_config::id);
  if (self == config.members.end()) return {};
  const auto& host = self->address.host;
  const auto is_local = [](const member_config& member) { return is_loopback(member.address.host); };
  const bool is_only_for_binding =
      host == "0.0.0.0" || host == "::" || (is_loopback(host) && !std::ranges::all_of(config.members, is_local));
  if (!is_only_for_binding) {
    if (io::is_certificate_for(certificate, host)) return {};
    return "its peers know it as " + host + ", but its certificate is for " + names;
  }
  // This line does not say how the peers know this node, but they will name it as this file names them.
  const auto has_address = [](const member_config& member) { return is_numeric_host(member.address.host); };
  if (!std::ranges::all_of(config.members, has_address)) return {};
  std::istringstream list(names);
  for (std::string name; std::getline(list >> std::ws, name, ',');)
    if (is_numeric_host(name)) return {};
  return "the members have IP addresses, but its certificate is for " + names;
}

std::vector<std::string> preflight(const node_config& config, std::int64_t patience_ms) {
  std::vector<std::string> errors;
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(patience_ms);
  for (const auto& place : listening_places(config)) check_port(place, deadline, errors);
  for (auto& error : unusable_files(config)) errors.push_back(std::move(error));
  check_directory(config.data_dir, errors);
  check_for_zookeeper(config.data_dir, errors);
  return errors;
}

}  // namespace troupe
