#include "tools/deployment/directory/named_files.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "base/java_properties.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "server/config/jaas.hpp"
#include "server/config/service_paths.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/files.hpp"

namespace troupe::tools::deployment {

namespace {

/// Empty if the file is not below /etc/troupe.
std::string installed_name(const std::filesystem::path& file) {
  const auto name = file.lexically_normal().lexically_relative(service_paths::configuration_dir);
  return name.empty() || *name.begin() == ".." || name == "." ? "" : name.string();
}

std::string keytab_in(const std::string& jaas, const std::string& section, const node_config& config) try {
  system_properties properties;
  for (const auto& definition : config.jaas_properties) {
    const auto property = split_definition(definition);
    properties[property.key] = property.value;
  }
  auto keytab = parse_jaas(plain_text(jaas), {}, section, properties).option("keyTab");
  if (keytab.starts_with("file:") || keytab.starts_with("FILE:")) keytab.erase(0, keytab.find(':') + 1);
  return keytab;
} catch (const std::runtime_error&) {
  return {};  // The check on the machine reports the error.
}

/// Relative to the directory. Nothing if the directory lacks the file.
std::optional<std::filesystem::path> source_of(const std::filesystem::path& directory, const machine& one,
                                               const std::string& name) {
  const auto own = std::filesystem::path(machines_folder) / one.host / name;
  if (std::filesystem::is_regular_file(directory / own)) return own;
  if (std::filesystem::is_regular_file(directory / name) && !is_reserved_name(name)) return name;
  return std::nullopt;
}

}  // namespace

bool is_reserved_name(const std::filesystem::path& name) {
  static const std::set<std::string> taken{settings_file, members_file, machines_folder,  served_file, days_file,
                                           issued_file,   "nodes",      "ca.key",         "next-ca",   "former-ca",
                                           "admin.pem",   "app.pem",    "prometheus.yml", "lock",      "before-adopt"};
  return name.string().starts_with('.') || taken.contains(name.begin()->string());
}

std::set<std::string> files_named_by(const node_config& config) {
  std::vector<std::filesystem::path> files{config.link_secret,     config.second_link_secret,
                                           config.sasl_users,      config.kerberos_keytab,
                                           config.kerberos_config, config.mirror_sasl_password_file,
                                           config.backup.key_file, config.backup.s3_credentials_file};
  for (const auto* tls :
       {&config.tls, &config.link_tls, &config.http_identity, &config.metrics_tls, &config.mirror_tls})
    files.insert(files.end(), {tls->certificate, tls->key, tls->key_password_file, tls->authorities,
                               tls->authorities_password_file, tls->revocation_lists});
  files.insert(files.end(), config.plugins.begin(), config.plugins.end());
  for (const auto& actor : config.actors)
    for (const auto& [key, option] : actor.options)
      if (key.ends_with("-file")) files.push_back(config.directory / option.text);
  std::set<std::string> names;
  for (const auto& file : files) names.insert(installed_name(file));
  names.erase("");
  return names;
}

std::set<std::string> files_read_by(const node_config& config,
                                    const std::function<std::string(const std::string&)>& content) {
  auto names = files_named_by(config);
  for (const auto& [file, section] :
       {std::pair(config.sasl_users, config.sasl_section), std::pair(config.link_secret, config.link_secret_section)}) {
    const auto name = installed_name(file);
    if (!name.empty() && !section.empty()) names.insert(installed_name(keytab_in(content(name), section, config)));
  }
  const auto commands =
      joined(std::array{config.backup.put, config.backup.get, config.backup.list, config.backup.remove}, " ");
  for (std::size_t at = 0; (at = commands.find(service_paths::configuration_dir, at)) != std::string::npos; ++at)
    names.insert(installed_name(commands.substr(at, commands.find_first_of(" \t\"';|&<>()", at) - at)));
  names.erase("");
  return names;
}

std::map<std::string, std::filesystem::path> sources_for(const std::filesystem::path& directory, const init_plan& plan,
                                                         const machine& one) {
  auto names = files_read_by(one.config, [&](const std::string& name) {
    const auto source = source_of(directory, one, name);
    return content_if_present(source ? directory / *source : one.directory / name);
  });
  for (const auto& secret : plan.secrets) names.erase(secret.file_name);
  if (plan.uses_ca)
    std::erase_if(names,
                  [](const auto& name) { return name == "node.pem" || name == "ca.pem" || name == revocation_file; });
  std::map<std::string, std::filesystem::path> sources;
  for (const auto& name : names)
    if (const auto source = source_of(directory, one, name)) sources[name] = *source;
  return sources;
}

std::set<std::string> named_sources(const std::filesystem::path& directory, const init_plan& plan) {
  std::set<std::string> paths;
  for (const auto& one : plan.machines)
    for (const auto& [name, source] : sources_for(directory, plan, one)) paths.insert(source.string());
  return paths;
}

}  // namespace troupe::tools::deployment
