#include "tools/deployment/directory/node_files.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <fstream>

#include "actors/peer/secret.hpp"
#include "base/clock.hpp"
#include "base/programs.hpp"
#include "base/secret_file.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "server/config/secret_files.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/ca_rotation.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/certificates/secured_ensemble.hpp"
#include "tools/deployment/directory/deployment_state.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/directory/named_files.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/history.hpp"
#include "tools/deployment/machine/apply_plan.hpp"
#include "tools/deployment/machine/machine_files.hpp"

namespace troupe::tools::deployment {

namespace {

int remembered_days(const std::filesystem::path& directory) {
  const auto file = directory / days_file;
  if (!std::filesystem::exists(file)) return default_days;
  const auto days = parse_integer<int>(secret_text(read_text_file(file)));
  if (!days) throw usage_error(file.string() + " must have only a number of days: run `troupe init` with --days=N");
  check_days(file.string(), *days);
  return *days;
}

/// A link counts as the file that it names. Git and Ansible do not keep modes, so any such file is taken for a secret.
planned_file copy_of_file(const std::filesystem::path& file, bool is_generated) {
  return {content_if_present(file), is_executable(file) ? secret_mode | S_IXUSR : secret_mode, is_generated};
}

planned_files present_files(const std::filesystem::path& folder) {
  planned_files files;
  if (!std::filesystem::exists(folder)) return files;
  const auto follow = std::filesystem::directory_options::follow_directory_symlink;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder, follow)) {
    const auto name = entry.path().lexically_relative(folder).string();
    if (entry.is_directory() || name == history_file || name.starts_with(state_folder)) continue;
    if (!entry.is_regular_file())
      throw usage_error(entry.path().string() + " is not a file, a folder or a link to one of these; remove it");
    files[name] = copy_of_file(entry.path(), false);
  }
  return files;
}

class update_planner {
 public:
  update_planner(const std::filesystem::path& directory, const init_plan& plan, const renewal& request)
      : directory_(directory), plan_(plan), request_(request) {}

  directory_update plan() {
    require_secrets(directory_, plan_);
    update_.issued = read_issued(directory_);
    for (const auto& one : plan_.machines) {
      auto& files = update_.nodes[one.host] = present_files(one.directory);
      files[node_conf_file] = {one.node_conf, has_passwords(one.config) ? secret_mode : public_mode};
      for (const auto& [name, source] : sources_for(directory_, plan_, one))
        files[name] = copy_of_file(directory_ / source, true);
    }
    if (plan_.uses_ca) add_certificates();
    for (const auto& secret : plan_.secrets) {
      const auto file = directory_ / secret.file_name;
      const bool exists = std::filesystem::exists(file);
      const auto bytes = exists ? read_secret_file(file) : peer::new_secret() + "\n";
      if (!exists) update_.own[secret.file_name] = {bytes, secret_mode};
      copy_to_machines(secret.file_name, bytes, secret_mode);
    }
    if (!plan_.prometheus_job.empty()) update_.own["prometheus.yml"] = {plan_.prometheus_job, public_mode};
    for (const auto& [name, content] : state_files(directory_, plan_, request_.days, update_.issued.text()))
      copy_to_machines(state_folder + name, content, secret_mode);
    add_history();
    return std::move(update_);
  }

 private:
  void copy_to_machines(const std::string& name, const std::string& content, mode_t mode) {
    for (auto& [host, files] : update_.nodes) files[name] = {content, mode};
  }

  void add_certificates() {
    const bool has_key = std::filesystem::exists(directory_ / "ca.key");
    const bool is_ca_new = !has_key && !std::filesystem::exists(directory_ / "ca.pem");
    if (is_ca_new) {
      ca_ = new_ca(directory_);
      update_.own["ca.key"] = {ca_.key, secret_mode};
      update_.own["ca.pem"] = {ca_.certificate, public_mode};
    } else {
      ca_ = has_key ? read_ca(directory_) : ca_files{directory_, content_if_present(directory_ / "ca.pem"), {}};
    }
    for (const auto& client : {administrator, application}) {
      const auto name = client + ".pem";
      // The operator may have moved a client's file to its holder.
      if (!std::filesystem::exists(directory_ / name) && !request_.of_all && !is_ca_new) continue;
      if (const auto pem = renewed(directory_ / name, {client}, usage::client)) update_.own[name] = {*pem, secret_mode};
    }
    for (const auto& one : plan_.machines) {
      auto names = one.further_names;
      names.insert(names.begin(), one.host);
      if (std::ranges::count(names, one.member.address.host) == 0) names.push_back(one.member.address.host);
      // A browser reaches the console through a tunnel.
      if (std::ranges::count(names, "localhost") == 0) names.emplace_back("localhost");
      if (const auto pem =
              renewed(one.directory / certificate_file, names, usage::client_and_server, one.further_names))
        update_.nodes[one.host][certificate_file] = {*pem, secret_mode};
    }
    copy_to_machines("ca.pem", ca_.certificate, public_mode);
    if (std::filesystem::exists(directory_ / revocation_file))
      copy_to_machines(revocation_file, read_secret_file(directory_ / revocation_file), public_mode);
    for (const auto& text : unlisted_revocations(directory_, update_.issued))
      update_.warnings.push_back("the revoked certificate " + text);
  }

  /// Nothing if the certificate stays. `further_names`: those of `names` that the operator has asked for.
  std::optional<std::string> renewed(const std::filesystem::path& file, const std::vector<std::string>& names,
                                     usage use, const std::vector<std::string>& further_names = {}) {
    auto state = state_of_certificate(ca_, content_if_present(file), names);
    // The file `members` says nothing about the names of a client.
    if (use == usage::client) state.lacks_name = state.has_further_name = false;
    // Another CA may have issued the node's certificate, with names of its own choice. The restart check judges those.
    if (use != usage::client && ca_.key.empty()) {
      state.lacks_name = state_of_certificate(ca_, content_if_present(file), further_names).lacks_name;
      state.has_further_name = false;
      state.is_of_signing_ca = true;
    }
    const auto need = need_of_renewal(state, system_clock_ms() / 1000);
    if (need.reason.empty() && !request_.of_all) return std::nullopt;
    if (ca_.key.empty()) {
      const auto text = (directory_ / "ca.key").string() + " is missing, so " + file.string() + " cannot be issued" +
                        (need.reason.empty() ? "" : ", although it " + need.reason) +
                        ". Put the key back, or replace the CA: begin with `troupe init --dir=" +
                        status::shell_word(directory_.string()) + " --rotate-ca=trust`";
      // A machine that was dead during a rebuild has an empty folder, and must not block the replacement of the CA.
      const bool is_unread = !std::filesystem::exists(file) && std::filesystem::exists(file.parent_path());
      if (request_.of_all || (need.is_urgent && use != usage::client && !is_unread)) throw usage_error(text);
      update_.warnings.push_back(text);
      return std::nullopt;
    }
    const auto days = request_.days ? *request_.days : remembered_days(directory_);
    if (!update_.valid_days) update_.valid_days = check_ca(ca_, days);
    auto pem = issue_certificate(file, ca_, names, days, existing_key::keep, use);
    update_.issued.add(issued_entry(pem).value());
    update_.renewals.push_back(file.string() + (need.reason.empty() ? ", as requested" : ", which " + need.reason));
    return pem;
  }

  /// The new entry of the history is a checksum of all files of all machines, so it records every kind of change.
  void add_history() {
    constexpr std::size_t origin_digits = 16;
    std::string parts;
    for (const auto& [host, files] : update_.nodes)
      for (const auto& [name, file] : files) parts += checksum_of(host) + checksum_of(name) + checksum_of(file.content);
    const auto former = read_history(directory_);
    const auto origin = checksum_of(joined(former, "\n")).substr(0, origin_digits);
    const auto text = joined(extended_history(former, checksum_of(parts), origin), "\n") + "\n";
    update_.own[history_file] = {text, secret_mode};
    copy_to_machines(history_file, text, secret_mode);
  }

  const std::filesystem::path& directory_;
  const init_plan& plan_;
  const renewal& request_;
  ca_files ca_;  ///< without a key in a directory that was rebuilt from the machines
  directory_update update_;
};

void write_generated(const std::filesystem::path& folder, const planned_files& files) {
  for (const auto& [name, file] : files) {
    const auto path = folder / name;
    if (!file.is_generated) continue;
    const bool is_current = std::filesystem::exists(path) && content_if_present(path) == file.content &&
                            static_cast<mode_t>(std::filesystem::status(path).permissions()) == file.mode;
    if (is_current) continue;
    ensure_directory(path.parent_path(), public_directory_mode);
    write_file(path, file.content, file.mode);
  }
}

}  // namespace

void require_secrets(const std::filesystem::path& directory, const init_plan& plan) {
  // A new CA or secret would cut a machine off from the others, and a new key would make the backups unreadable.
  std::vector<std::string> required;
  if (plan.uses_ca && !plan.is_ca_new) required.emplace_back("ca.pem");
  for (const auto& secret : plan.secrets)
    if (!secret.is_new) required.push_back(secret.file_name);
  for (const auto& name : required) {
    if (std::filesystem::exists(directory / name)) continue;
    throw usage_error((directory / name).string() +
                      " is missing, and Troupe never replaces a secret that nodes may use: put the file back");
  }
  auto secrets = ca_key_files(directory);
  for (const auto& client : {administrator, application}) secrets.push_back(directory / (client + ".pem"));
  for (const auto& secret : plan.secrets) secrets.push_back(directory / secret.file_name);
  for (const auto& one : plan.machines) secrets.push_back(one.directory / certificate_file);
  const auto exposed = std::ranges::find_if(secrets, is_readable_by_all);
  if (exposed == secrets.end()) return;
  throw usage_error("all users may read the secret " + exposed->string() +
                    ", as after a clone with Git: run `chmod 700 " + status::shell_word(directory.string()) +
                    "`. If others have used this machine, replace the CA and the secrets too");
}

directory_update plan_update(const std::filesystem::path& directory, const init_plan& plan, const renewal& request) {
  return update_planner(directory, plan, request).plan();
}

void write_update(const std::filesystem::path& directory, const directory_update& update) {
  // The record comes first, so that no certificate exists that a revocation would miss.
  const issued_lock lock(directory);
  auto issued = read_issued(directory);
  issued.merge(update.issued);
  if (issued.text() != content_if_present(directory / issued_file)) write_issued(directory, issued, lock);
  write_generated(directory, update.own);
  for (const auto& [host, files] : update.nodes) write_generated(directory / "nodes" / host, files);
}

/// The files lie in the directory for a moment, because the operator keeps secrets nowhere else.
std::string node_archive(const std::filesystem::path& directory, const planned_files& files) {
  const scratch_folder folder(directory / ".packing");
  for (const auto& [name, file] : files) {
    const auto path = folder.path() / name;
    ensure_directory(path.parent_path(), public_directory_mode);
    if (!(std::ofstream(path, std::ios::binary) << file.content << std::flush))
      throw std::runtime_error("cannot write " + path.string() + "; check the free space of that disk");
    std::filesystem::permissions(path, static_cast<std::filesystem::perms>(file.mode));
  }
  return output_of_program({"tar", "-cf", "-", "-C", folder.path().string(), "."});
}

}  // namespace troupe::tools::deployment
