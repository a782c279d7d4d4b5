#include "tools/deployment/machine/machine_files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <nlohmann/json.hpp>

#include "base/clock.hpp"
#include "base/plain_text.hpp"
#include "base/programs.hpp"
#include "base/secret_file.hpp"
#include "base/text.hpp"
#include "persistence/store/new_file.hpp"
#include "server/config/configuration_source.hpp"
#include "server/config/service_paths.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/directory/init_plan.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/transition_files.hpp"

namespace troupe::tools::deployment {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(deployment_record, files, invocation, restart_keys, needs_reload,
                                                narrowed_after)

namespace {

const std::string record_file = ".deployed";
const std::filesystem::path former_files_folder = "/etc/troupe.former";

bool has_settings_of_package(const file_set& installed) {
  node_actor_config caf;
  const auto packaged = parse_configuration(
      "[troupe]\ndata-dir = \"/var/lib/troupe\"\nclient-address = \"127.0.0.1\"\nclient-port = 2181\n", "the package",
      service_paths::configuration_dir, caf);
  const auto is_same = [](const auto& one, const auto& other) { return one.second.value == other.second.value; };
  return std::ranges::equal(effective_settings(packaged.config, caf_settings_of(caf)), installed.settings, is_same);
}

void copy_with_attributes(const std::filesystem::path& from, const std::filesystem::path& to) {
  output_of_program({"cp", "-aT", from.string(), to.string()});
  output_of_program({"sync", "-f", to.string()});
}

/// Copies a link, or a file with its owner and mode.
void replace_by_copy(const std::filesystem::path& source, const std::filesystem::path& target) {
  ensure_directory(target.parent_path(), public_directory_mode);
  const auto fresh = target.string() + ".new";
  copy_with_attributes(source, fresh);
  std::filesystem::rename(fresh, target);
}

void stage_file(const std::filesystem::path& source, const std::filesystem::path& target) {
  ensure_directory(target.parent_path(), public_directory_mode);
  std::filesystem::remove(target);
  if (std::filesystem::is_symlink(source)) return std::filesystem::copy_symlink(source, target);
  write_file(target, content_if_present(source), is_executable(source) ? secret_mode | S_IXUSR : secret_mode);
}

}  // namespace

std::optional<deployment_record> read_record(const std::filesystem::path& folder) try {
  if (!std::filesystem::exists(folder / record_file)) return std::nullopt;
  return nlohmann::json::parse(read_secret_file(folder / record_file)).get<deployment_record>();
} catch (const nlohmann::json::exception&) {
  throw usage_error((folder / record_file).string() + " is corrupt; delete it, and check the differences yourself");
}

void write_record(const std::filesystem::path& folder, const deployment_record& record) {
  write_file(folder / record_file, nlohmann::json(record).dump(2) + "\n", secret_mode);
}

std::vector<std::string> file_names_in(const std::filesystem::path& folder) {
  std::vector<std::string> names;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
    const auto name = entry.path().lexically_relative(folder).string();
    if (entry.is_symlink() || entry.is_regular_file()) {
      if (name != record_file && name != withdrawal_file_name) names.push_back(name);
    } else if (!entry.is_directory()) {
      throw usage_error("'" + name + "' in the node's folder is not a file, a symbolic link or a folder; remove it");
    }
  }
  return names;
}

configuration_result load_as_installed(const std::filesystem::path& folder, node_actor_config& caf,
                                       const std::vector<std::string>& flags) {
  const auto bytes = read_configuration_file(folder / node_conf_file);
  if (!bytes.error.empty()) return {{}, {bytes.error}};
  return parse_configuration(plain_text(bytes.text), node_conf_file, service_paths::configuration_dir, caf, flags);
}

file_set read_file_set(const std::filesystem::path& folder, const std::vector<std::string>& names) {
  file_set found;
  for (const auto& name : names) {
    const auto file = folder / name;
    if (std::filesystem::is_regular_file(file))
      found.files[name] = checksum_of(content_if_present(file));
    else if (std::filesystem::is_symlink(file))
      found.files[name] = checksum_of("link to " + std::filesystem::read_symlink(file).string());
  }
  node_actor_config caf;
  if (const auto loaded = load_as_installed(folder, caf); loaded.errors.empty())
    found.settings = effective_settings(loaded.config, caf_settings_of(caf));
  for (const auto& ca : certificates_of(content_if_present(folder / "ca.pem"))) found.cas.insert(ca.subject);
  const auto own = certificates_of(content_if_present(folder / certificate_file));
  found.certificate =
      own.empty() ? "no certificate" : own.front().names + " until " + utc_text(own.front().expiry_ms).substr(0, 10);
  found.history = read_history(folder);
  found.backup_keys = backup_key_ids(folder);
  return found;
}

configured_by origin_of_installed(const file_set& installed, const file_set& wanted) {
  const auto secret = installed.files.find("peer-secret");
  const bool has_same_secret = secret != installed.files.end() && wanted.files.contains("peer-secret") &&
                               secret->second == wanted.files.at("peer-secret");
  const auto text = content_if_present(service_paths::node_conf);
  if (text.starts_with(node_conf_heading)) return configured_by::init;
  if (text.empty() || has_settings_of_package(installed)) {
    const bool is_migrated = std::filesystem::exists(service_paths::migration_record);
    return is_migrated ? configured_by::other : configured_by::package;
  }
  return has_same_secret ? configured_by::init : configured_by::other;
}

scratch_folder::scratch_folder(std::filesystem::path path) : path_(std::move(path)) {
  std::filesystem::remove_all(path_);
  ensure_directory(path_, private_directory_mode);
}

scratch_folder::~scratch_folder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

staged_folder::staged_folder(const std::filesystem::path& source, const std::vector<std::string>& names)
    : installed_(std::filesystem::canonical(service_paths::configuration_dir)), copy_(installed_.string() + ".staged") {
  output_of_program({"cp", "-aT", installed_.string(), path().string()});
  for (const auto& name : names) stage_file(source / name, path() / name);
}

std::filesystem::path staged_folder::install(const std::vector<std::string>& changed, const deployment_record& record) {
  write_record(path(), record);
  ensure_directory(former_files_folder, private_directory_mode);
  // Only the last step can be undone, so older copies would only keep former secrets.
  for (const auto& older : std::filesystem::directory_iterator(former_files_folder)) std::filesystem::remove_all(older);
  auto former = former_files_folder / utc_text(system_clock_ms());
  copy_with_attributes(installed_, former);
  exchange(changed);
  return former;
}

void staged_folder::put_back(const std::filesystem::path& former, const std::vector<std::string>& changed) {
  std::filesystem::remove_all(path());
  copy_with_attributes(former, path());
  exchange(changed);
}

void staged_folder::exchange(std::vector<std::string> changed) {
  output_of_program({"sync", "-f", path().string()});
  if (::renameat2(AT_FDCWD, path().c_str(), AT_FDCWD, installed_.c_str(), RENAME_EXCHANGE) == 0)
    return persistence::sync_directory(installed_.parent_path());
  if (errno != EINVAL && errno != EXDEV && errno != EBUSY) persistence::fail_file(installed_, "exchange", errno);
  // A mount point cannot be exchanged, and neither can folders on NFS. The next run completes this loop after an interruption.
  complain("warning: " + installed_.string() +
           " cannot be exchanged in one step, so its files are replaced one by one");
  changed.push_back(record_file);
  for (const auto& name : changed) {
    if (std::filesystem::exists(std::filesystem::symlink_status(path() / name)))
      replace_by_copy(path() / name, installed_ / name);
    else
      std::filesystem::remove(installed_ / name);
  }
  output_of_program({"sync", "-f", installed_.string()});
}

}  // namespace troupe::tools::deployment
