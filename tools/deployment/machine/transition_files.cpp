#include "tools/deployment/machine/transition_files.hpp"

#include <optional>

#include "base/hex.hpp"
#include "base/plain_text.hpp"
#include "base/programs.hpp"
#include "base/text.hpp"
#include "persistence/backup/repository/sealing.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/service_paths.hpp"
#include "server/config/zookeeper_folders.hpp"
#include "tools/deployment/directory/settings_text.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/machine_files.hpp"
#include "tools/deployment/machine/transition.hpp"

namespace troupe::tools::deployment {

namespace {

/// The node's files in a folder that is, or is to be installed in, /etc/troupe.
class access_files {
 public:
  explicit access_files(std::filesystem::path folder) : folder_(std::move(folder)) {
    node_actor_config caf;
    auto loaded = load_as_installed(folder_, caf);
    if (loaded.errors.empty()) config_ = std::move(loaded.config);
  }

  /// If not, the restart check reports the errors.
  bool is_valid() const { return config_.has_value(); }

  /// A file that the folder lacks stays as it is on the machine.
  std::filesystem::path place_of(const std::filesystem::path& named) const {
    const auto own = folder_ / named.lexically_relative(service_paths::configuration_dir);
    return is_within(named, service_paths::configuration_dir) && std::filesystem::exists(own) ? own : named;
  }
  std::filesystem::path key_file() const { return place_of(config_->backup.key_file); }

  std::optional<backup::secret> backup_keys() const try {
    if (!config_ || config_->backup.key_file.empty()) return std::nullopt;
    return backup::secret(content_if_present(key_file()));
  } catch (const std::runtime_error&) {
    return std::nullopt;  // The restart check reports a malformed key file.
  }

  shared_access access() const {
    const auto& config = *config_;
    const auto content = [&](const auto& named) { return named.empty() ? "" : content_if_present(place_of(named)); };
    const bool has_tls = !config.link_tls.certificate.empty();
    const auto keys = backup_keys();
    return {.secret = content(config.link_secret),
            .alternative = content(config.second_link_secret),
            .derives_secret = !config.link_secret_section.empty(),
            .requires_secret = !config.link_secret.empty() && config.link_secret_required,
            .has_tls = has_tls,
            .requires_tls = has_tls && config.link_tls_required,
            .backup_keys = keys ? keys->keys() : std::vector<std::string>(),
            .waives_secret = config.link_secret.empty() && !config.link_secret_required};
  }
  const std::string& secret_section() const { return config_->link_secret_section; }

 private:
  std::filesystem::path folder_;
  std::optional<node_config> config_;
};

transition transition_to(const shared_access& wanted) {
  const access_files installed(service_paths::configuration_dir);
  return installed.is_valid() ? plan_transition(installed.access(), wanted) : transition{wanted};
}

}  // namespace

std::vector<std::string> backup_key_ids(const std::filesystem::path& folder) {
  const auto keys = access_files(folder).backup_keys();
  return keys ? keys->ids() : std::vector<std::string>();
}

void describe_transition(const std::filesystem::path& source, machine_report& report) {
  const access_files files(source);
  if (!files.is_valid()) return;
  const auto wanted = files.access();
  const auto planned = transition_to(wanted);
  report.has_transition = planned.access != wanted;
  report.lacks_backup_key = planned.lacks_backup_key;
  report.manual_steps = planned.manual_steps;
  if (!planned.drops_secret) return;
  report.peer_refusals.clear();  // They have the same cause.
  report.errors.emplace_back(
      "the node requires a peer secret, and the new files have none. To turn the secret off, replace the line "
      "`peer-secret` by `peer-secret-required = false`");
}

void write_transition(const std::filesystem::path& source, const std::filesystem::path& target) {
  output_of_program({"cp", "-aT", source.string(), target.string()});
  const access_files files(target);
  if (!files.is_valid()) return;
  const auto wanted = files.access();
  const auto access = transition_to(wanted).access;
  std::string lines;
  if (access.secret != wanted.secret) {
    write_file(target / former_secret_file, access.secret, secret_mode);
    lines += "peer-secret = " + troupe::quoted(former_secret_file) + "\n";
    if (access.derives_secret) {
      const access_files installed(service_paths::configuration_dir);
      lines += "peer-secret-section = " + troupe::quoted(installed.secret_section()) + "\n";
    }
  }
  if (access.secret != wanted.secret || access.requires_secret != wanted.requires_secret)
    lines += "peer-secret-required = false\n";
  if (access.requires_tls != wanted.requires_tls) lines += "peer-tls-required = false\n";
  if (access.alternative != wanted.alternative) {
    write_file(target / former_secret_file, access.alternative, secret_mode);
    lines += "peer-secret-alternative = " + troupe::quoted(former_secret_file) + "\n";
  }
  if (access.backup_keys != wanted.backup_keys && is_within(files.key_file(), target)) {
    const auto digits = [](const std::string& key) { return bytes_to_hex(key); };
    write_file(files.key_file(), joined(access.backup_keys, "\n", digits) + "\n", secret_mode);
  }
  if (lines.empty()) return;
  const auto node_conf = target / node_conf_file;
  const auto mode = static_cast<mode_t>(std::filesystem::status(node_conf).permissions());
  const auto* heading = "[troupe]\n; Only until `troupe deploy` has finished its second round:\n";
  write_file(node_conf, overridden(plain_text(content_if_present(node_conf)), heading + lines), mode);
}

}  // namespace troupe::tools::deployment
