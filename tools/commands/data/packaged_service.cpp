#include "tools/commands/data/packaged_service.hpp"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <iostream>
#include <set>
#include <sstream>
#include <system_error>

#include "actors/config/configuration_source.hpp"
#include "actors/config/configuration_value.hpp"
#include "actors/config/copied_zoo_cfg.hpp"
#include "actors/config/credentials.hpp"
#include "actors/config/key.hpp"
#include "actors/config/service_paths.hpp"
#include "actors/node/check/own_files.hpp"
#include "actors/node/check/service_user.hpp"
#include "base/text.hpp"
#include "persistence/store/file_io.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

namespace {

constexpr auto service_user = "troupe";

/// A private directory for the copies that the checks read.
struct trial_directory {
  trial_directory() {
    std::string name = "/tmp/troupe-migrate-XXXXXX";
    if (::mkdtemp(name.data()) == nullptr) persistence::fail_file(name, "create", errno);
    path = name;
  }
  ~trial_directory() {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }
  trial_directory(const trial_directory&) = delete;
  trial_directory& operator=(const trial_directory&) = delete;

  std::filesystem::path path;
};

configuration_result load_draft(const node_conf_draft& draft) {
  node_actor_config caf;
  return parse_configuration(draft.text(), "the new node.conf", service_paths::configuration_dir, caf);
}

/// The files that the node only reads, by their keys.
std::map<std::string, std::filesystem::path> input_files_of(const node_conf_draft& draft) {
  std::map<std::string, std::filesystem::path> files;
  for (const auto& row : keys::node_keys()) {
    const auto value = draft.string_of(row.name);
    const bool is_written = row.name == "data-dir" || row.name == "audit" || row.name == "pid-file";
    if (row.make_absolute && !is_written && !value.empty())
      files[row.name] = std::filesystem::path(service_paths::configuration_dir) / value;
  }
  return files;
}

std::vector<std::filesystem::path> keytabs_of(const node_config& config) try {
  std::vector files{sasl_credentials_of(config).keytab, peer_credentials_of(config).keytab};
  std::erase(files, std::filesystem::path());
  return files;
} catch (const std::runtime_error&) {
  return {};  // `obstacles` reports a JAAS file that cannot be used.
}

}  // namespace

std::optional<packaged_service> packaged_service::find() {
  const auto* user = ::getpwnam(service_user);
  if (user == nullptr || !std::filesystem::exists("/usr/lib/systemd/system/troupe.service")) return {};
  if (::geteuid() != 0)
    throw usage_error("migrate in: run this command as root, so that it can set up the service, or add --no-service");
  return packaged_service(user->pw_uid, user->pw_gid);
}

void packaged_service::copy(const std::filesystem::path& file) {
  const auto bytes = read_configuration_file(file);
  // `obstacles` reports a file that root cannot read either.
  if (copies_.contains(file) || !bytes.error.empty()) return;
  auto name = file.filename().string();
  // Other keys may still name the copies of an earlier run.
  const std::filesystem::path directory = service_paths::copied_secrets_dir;
  std::set<std::filesystem::path> taken;
  for (const auto& [key, used] : input_files_of(draft_)) taken.insert(without_links(used));
  for (const auto& keytab : keytabs_of(config_)) taken.insert(without_links(keytab));
  taken.erase(without_links(file));
  for (const auto& [original, copied] : copies_) taken.insert(without_links(directory / copied.name));
  while (taken.contains(without_links(directory / name))) name.insert(0, "other-");
  copies_[file] = {name, bytes.text};
}

/// Other files stay where they are, because a job may renew them there.
void packaged_service::copy_if_needed(const std::filesystem::path& file, const zookeeper_folders& folders) {
  const auto is_readable = [&] {
    const actors::acting_as acting({service_user, user_, group_});
    return ::access(file.c_str(), R_OK) == 0;
  };
  if (!folders.containing(file).empty() || is_hidden_by_unit(file) || !is_readable()) copy(file);
}

void packaged_service::prepare(node_conf_draft draft, const zookeeper_folders& folders,
                               const node_placement& placement) {
  draft_ = std::move(draft);
  draft_.values["data-dir"] = troupe::quoted(placement.data_dir().string());
  draft_.own.erase("data-dir");
  log_dir_ = placement.log_dir();
  auto loaded = load_draft(draft_);
  if (!loaded.errors.empty()) throw usage_error(joined(loaded.errors, "\n"));
  config_ = std::move(loaded.config);
  for (const auto& [key, file] : input_files_of(draft_)) copy_if_needed(file, folders);
  keytabs_ = keytabs_of(config_);
  for (const auto& keytab : keytabs_) copy_if_needed(keytab, folders);
  std::erase_if(keytabs_, [&](const auto& keytab) { return !copies_.contains(keytab); });
  if (keytabs_.empty()) return;
  // The JAAS files must name the copies of their keytabs.
  if (!config_.sasl_users.empty()) copy(config_.sasl_users);
  if (!config_.link_secret_section.empty()) copy(config_.link_secret);
}

std::string packaged_service::with_copied_keytabs(std::string text, const std::filesystem::path& directory) const {
  for (const auto& keytab : keytabs_) {
    const auto original = keytab.string() + '"';
    const auto copied = (directory / copies_.at(keytab).name).string() + '"';
    for (auto at = text.find(original); at != std::string::npos; at = text.find(original, at + copied.size()))
      text.replace(at, original.size(), copied);
  }
  return text;
}

node_conf_draft packaged_service::with_copies_in(const std::filesystem::path& directory) const {
  auto draft = draft_;
  for (const auto& [key, file] : input_files_of(draft_))
    if (const auto found = copies_.find(file); found != copies_.end())
      draft.values[key] = troupe::quoted((directory / found->second.name).string());
  if (const auto properties = draft.values.find("jaas-properties"); properties != draft.values.end())
    properties->second = with_copied_keytabs(properties->second, directory);
  return draft;
}

void packaged_service::write_copies(const std::filesystem::path& directory) const {
  for (const auto& [original, copied] : copies_) {
    const bool is_jaas = original == config_.sasl_users || original == config_.link_secret;
    write_file(directory / copied.name, is_jaas ? with_copied_keytabs(copied.content, directory) : copied.content,
               false);
  }
}

std::vector<std::string> packaged_service::obstacles() const {
  // These messages name the original files.
  if (auto unusable = actors::unusable_files(config_); !unusable.empty()) return unusable;
  const actors::acting_as acting({service_user, user_, group_});
  const trial_directory trial;
  write_copies(trial.path);
  const auto loaded = load_draft(with_copies_in(trial.path));
  auto found = loaded.errors.empty() ? actors::unusable_files(loaded.config) : loaded.errors;
  for (const auto& keytab : keytabs_of(loaded.config))
    if (copies_.contains(keytab))
      found.push_back(keytab.string() +
                      ": must be copied, but the JAAS file builds its path from parts; write the full path there");

  const auto require_access = [&](const std::filesystem::path& directory) {
    if (::access(directory.c_str(), X_OK) == 0 || errno == ENOENT) return;
    const auto reason = std::generic_category().message(errno);
    found.push_back(directory.string() + ": " + reason + "; give that user access to it and to its parents");
  };
  require_access(service_paths::configuration_dir);
  require_access(config_.data_dir.parent_path());
  if (log_dir_.parent_path() != config_.data_dir) require_access(log_dir_.parent_path());
  return found;
}

void packaged_service::print_plan() const {
  std::cout << "  - Write the configuration to " << service_paths::node_conf << ", which you edit from now on.\n";
  if (!draft_.own.empty()) std::cout << "  - Keep your own keys in it: " << joined(draft_.own, ", ") << ".\n";
  if (copies_.empty()) return;
  std::cout << "  - Copy these files to " << service_paths::copied_secrets_dir
            << ". From now on, renew certificates and change passwords there:\n";
  const std::filesystem::path directory = service_paths::copied_secrets_dir;
  for (const auto& [original, copied] : copies_) {
    std::cout << "      " << original.string();
    if (copied.name != original.filename()) std::cout << ", as " << copied.name;
    std::cout << "\n";
  }
  for (const auto& [original, copied] : copies_) {
    const auto present = read_configuration_file(directory / copied.name);
    if (!present.error.empty() || present.text == copied.content ||
        present.text == with_copied_keytabs(copied.content, directory))
      continue;
    std::cout << "  - Replace " << (directory / copied.name).string() << ", which differs from " << original.string()
              << ". Its passwords or certificates no longer apply. It is kept as " << copied.name
              << ".before-migration.\n";
  }
}

void packaged_service::write_file(const std::filesystem::path& file, const std::string& text, bool is_public) const {
  const std::filesystem::path unfinished = file.string() + ".unfinished";
  std::filesystem::remove(unfinished);
  const unique_fd written(::open(unfinished.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!written || ::fchown(written.get(), ::geteuid(), group_) != 0 ||
      ::fchmod(written.get(), is_public ? 0644 : 0640) != 0)
    persistence::fail_file(unfinished, "create", errno);
  persistence::write_at(written, unfinished, text, 0);
  persistence::sync_data(written, unfinished);
  if (const auto before = read_configuration_file(file); before.error.empty() && before.text != text) {
    // A hard link keeps the owner and the group, so the node can read a file that is moved back.
    const auto kept = file.string() + ".before-migration";
    std::filesystem::remove(kept);
    std::filesystem::create_hard_link(file, kept);
  }
  std::filesystem::rename(unfinished, file);
  persistence::sync_directory(file.parent_path());
}

void packaged_service::create_home() const {
  const std::filesystem::path home = service_paths::home;
  if (std::filesystem::create_directories(home)) std::filesystem::permissions(home, std::filesystem::perms::owner_all);
  if (::chown(home.c_str(), user_, group_) != 0) persistence::fail_file(home, "change its owner", errno);
}

/// Without TROUPE_OPTIONS, the service reads node.conf.
void packaged_service::remove_service_options() const {
  using std::filesystem::perms;
  const auto before = read_configuration_file(service_paths::options_file).text;
  std::istringstream lines(before);
  std::string text;
  for (std::string line; std::getline(lines, line);)
    if (!line.starts_with("TROUPE_OPTIONS=")) text += line + "\n";
  if (text != before) {
    const auto permissions = std::filesystem::status(service_paths::options_file).permissions();
    write_file(service_paths::options_file, text, (permissions & perms::others_read) != perms::none);
  }
  const std::string former = service_paths::copied_zoo_cfg;
  if (read_copied_zoo_cfg(former)) std::filesystem::rename(former, former + ".before-migration");
}

void packaged_service::install(migration_record record, bool is_private) const {
  const std::filesystem::path copies = service_paths::copied_secrets_dir;
  if (!copies_.empty()) {
    std::filesystem::create_directory(copies);
    if (::lchown(copies.c_str(), 0, group_) != 0 || ::chmod(copies.c_str(), 0750) != 0)
      persistence::fail_file(copies, "change its owner", errno);
    write_copies(copies);
  }
  const auto draft = with_copies_in(copies);
  write_file(service_paths::node_conf, draft.text(), !is_private && !draft.has_passwords());
  record.generated = draft.generated();
  // A copy that replaces an earlier one is still compared with ZooKeeper's file.
  for (const auto& [original, copied] : copies_) record.originals.emplace(copied.name, original);
  record.write();
  remove_service_options();
}

}  // namespace troupe::tools
