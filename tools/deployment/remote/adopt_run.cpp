#include "tools/deployment/remote/adopt_run.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <iostream>

#include "base/clock.hpp"
#include "base/printable.hpp"
#include "base/programs.hpp"
#include "base/text.hpp"
#include "cluster/status/commands.hpp"
#include "tools/common/complaint.hpp"
#include "tools/common/held_lock.hpp"
#include "tools/deployment/certificates/ca_rotation.hpp"
#include "tools/deployment/directory/adopted_directory.hpp"
#include "tools/deployment/directory/deployment_state.hpp"
#include "tools/deployment/directory/init_directory.hpp"
#include "tools/deployment/directory/node_files.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/machine_files.hpp"
#include "tools/deployment/machine_report.hpp"
#include "tools/deployment/remote/remote_machine.hpp"

namespace troupe::tools::deployment {

namespace {

const std::string adopting_folder = ".adopting";
constexpr ssh_limits adoption_limits{.timeout_s = 60, .total_s = 330};

/// Unpacks the machine's /etc/troupe into the folder.
void fetch_installed_files(const std::string& host, const std::filesystem::path& folder) {
  constexpr std::size_t max_bytes = std::size_t{64} << 20;
  const auto result = run_on(host, fetch_shell_line(max_bytes), adoption_limits);
  if (result.status != 0) {
    // An archive that has broken off has secrets, which no message may show.
    const bool is_archive = result.output.contains('\0');
    throw std::runtime_error(ssh_failure(host, {result.status, is_archive ? "" : result.output}) +
                             ". If that machine is dead, name only the others\nnothing was changed");
  }
  const auto& archive = result.output;
  if (archive.size() >= max_bytes)
    throw usage_error(host +
                      ": /etc/troupe has more than 64 MiB; move the files that the node does not need elsewhere");
  ensure_directory(folder, private_directory_mode);
  output_of_program({"tar", "-xmf", "-", "--no-same-owner", "-C", folder.string()}, archive);
  // A link stays on its machine, because a job may renew the file that it names. Here it would name a file of this computer.
  std::vector<std::filesystem::path> special;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(folder))
    if (entry.is_symlink() || (!entry.is_regular_file() && !entry.is_directory())) special.push_back(entry.path());
  for (const auto& file : special) std::filesystem::remove(file);
}

/// Adds the content of each executable file to `programs`.
machine_copy read_machine_copy(const std::string& host, const std::filesystem::path& folder,
                               std::set<std::string>& programs) {
  machine_copy copy{.host = host};
  for (const auto& name : file_names_in(folder)) {
    copy.files[name] = content_if_present(folder / name);
    if (is_executable(folder / name)) programs.insert(copy.files[name]);
  }
  copy.state = read_state(folder);
  copy.history = read_history(folder);
  if (const auto record = read_record(folder)) copy.deployed = record->files;
  return copy;
}

bool is_empty_but_for(const std::filesystem::path& directory, const std::set<std::filesystem::path>& names) {
  return std::ranges::all_of(std::filesystem::directory_iterator(directory),
                             [&](const auto& entry) { return names.contains(entry.path().filename()); });
}

class adopt_run {
 public:
  explicit adopt_run(const std::filesystem::path& directory)
      : directory_(directory), word_(status::shell_word(directory.string())), fetched_(directory / adopting_folder) {}

  void run(const std::vector<std::string>& hosts) {
    for (const auto& host : hosts) {
      fetch_installed_files(host, fetched_.path() / host);
      copies_.push_back(read_machine_copy(host, fetched_.path() / host, programs_));
    }
    adopted_ = adopt_machines(copies_);
    if (std::ranges::none_of(copies_, &machine_copy::is_deployed))
      take_over();
    else
      catch_up();
    for (const auto& note : adopted_.notes) std::cout << note << "\n";
    print_missing_keys();
  }

 private:
  std::string host_names() const { return joined(copies_, ", ", &machine_copy::host); }
  std::string path_of(const std::string& name) const { return printable((directory_ / name).string()); }

  void put(const std::filesystem::path& file, const std::string& content, mode_t mode = secret_mode) const {
    ensure_directory(file.parent_path(), private_directory_mode);
    write_file(file, content, !content.empty() && programs_.contains(content) ? mode | S_IXUSR : mode);
  }

  void merge_all_records(const std::filesystem::path& into) const {
    for (const auto& copy : copies_)
      if (knows_history(adopted_.history, copy.history)) merge_records(into, fetched_.path() / copy.host);
  }

  // ---- an ensemble that no directory has deployed

  /// Until all machines have accepted the files, they are in a scratch folder, so that a refusal leaves nothing behind.
  void take_over() {
    if (!is_empty_but_for(directory_, {adopting_folder, "lock"}))
      throw usage_error(directory_.string() + " is not empty, and `troupe deploy` does not manage " + host_names() +
                        " yet; give a new --dir. If you have the CA's ca.key, copy it there afterwards");
    const auto made = fetched_.path() / ".directory";
    for (const auto* files : {&adopted_.sources, &adopted_.generated})
      for (const auto& [name, content] : *files) put(made / name, content);
    // A machine that has returned to ZooKeeper, and was migrated again, still has its records.
    merge_all_records(made);
    const auto plan = plan_in_directory({.directory = made});
    const auto update = plan_update(made, plan, {});
    std::map<std::string, std::string> archives;
    for (const auto& one : plan.machines) archives[one.host] = node_archive(made, update.nodes.at(one.host));
    for (const auto& [host, archive] : archives) require_acceptance(host, archive);
    write_update(made, update);
    for (const auto& entry : std::filesystem::directory_iterator(made))
      if (entry.path().filename() != "lock")
        std::filesystem::rename(entry.path(), directory_ / entry.path().filename());

    for (const auto& [host, archive] : archives) {
      const auto result = run_on(host, apply_shell_line(apply_options), adoption_limits, archive);
      if (result.status == 0) continue;
      throw std::runtime_error(ssh_failure(host, result) + "\n" + directory_.string() +
                               " is complete. Correct the cause, and run `troupe deploy --dir=" + word_ + "`");
    }
    std::cout << "Adopted " << host_names() << ". No setting has changed, and no node has restarted.\n"
              << "From now on, edit " << path_of(settings_file) << " and run `troupe deploy --dir=" << word_
              << "`. Do not edit the files on the machines.\n"
              << "Keep that directory secret, and keep a copy of it.\n";
    for (const auto& [name, content] : adopted_.sources) {
      if (name == settings_file || name == members_file || name == served_file) continue;
      const bool has_settings = std::filesystem::path(name).parent_path() == machines_folder;
      std::cout << path_of(name)
                << (has_settings ? " has the settings in which that machine differs.\n"
                                 : " is deployed from here too.\n");
    }
  }

  static void require_acceptance(const std::string& host, const std::string& archive) {
    const auto result =
        run_on(host, apply_shell_line(apply_options + std::string(" --dry-run --json")), adoption_limits, archive);
    const auto report = parse_report(result.output);
    if (!report) throw std::runtime_error(ssh_failure(host, result) + "\nnothing was changed");
    if (!report->is_running)
      throw usage_error(
          host +
          ": the service troupe does not run; start it, or finish the migration of that machine\nnothing was changed");
    if (!report->errors.empty())
      throw usage_error(host + ": " + joined(report->errors, "\n") + "\nnothing was changed");
  }

  // ---- an outdated or lost directory

  void catch_up() {
    const bool is_complete =
        std::filesystem::exists(directory_ / members_file) && std::filesystem::exists(directory_ / settings_file);
    const auto history = read_history(directory_);
    if (is_complete && !history.empty() && knows_history(history, adopted_.history)) {
      merge_all_records(directory_);
      std::cout << directory_.string() << " already knows the last deployment of " << host_names() << ".\n";
      return;
    }
    const bool is_related = std::ranges::find_first_of(history, adopted_.history) != history.end();
    if (is_complete && !is_related &&
        std::ranges::none_of(adopted_.hosts, [&](const auto& one) { return lists_member(directory_, one.second); }))
      throw usage_error(directory_.string() + " belongs to another ensemble than " + host_names() +
                        "; give a new --dir");
    replace_sources();
    for (const auto& [name, content] : adopted_.generated) put(directory_ / name, content);
    sort_ca_keys(directory_);
    merge_all_records(directory_);
    std::cout << directory_.string() << " now has the last deployment of " << host_names() << ".\n";
    for (const auto& copy : copies_) {
      if (!adopted_.hosts.contains(copy.host) || knows_history(copy.history, adopted_.history)) continue;
      std::cout << copy.host << " has missed that deployment. Its own files in "
                << path_of(machines_folder + "/" + adopted_.hosts.at(copy.host)) << " and "
                << path_of("nodes/" + adopted_.hosts.at(copy.host)) << " may be outdated, so check them.\n";
    }
    for (const auto& host : listed_hosts(directory_)) {
      if (std::ranges::any_of(adopted_.hosts, [&](const auto& one) { return one.second == host; })) continue;
      ensure_directory(directory_ / "nodes" / host, private_directory_mode);
      std::cout << "The files of " << host
                << " were not read, so check `troupe deploy --dry-run` before you deploy to it.\n";
    }
  }

  /// The deployment wins, because it may have removed a login. So no edit of this copy is ever deployed by surprise.
  void replace_sources() const {
    // The deployment may have deleted any of these.
    std::set<std::string> names{days_file, served_file, "next-ca/ca.pem"};
    std::error_code missing;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory_ / machines_folder, missing))
      if (entry.is_regular_file()) names.insert(entry.path().lexically_relative(directory_).string());
    for (const auto& [name, content] : adopted_.sources) names.insert(name);
    const auto aside = "before-adopt/" + utc_text(system_clock_ms()) + "/";
    for (const auto& name : names) {
      if (adopted_.unknown.contains(name)) continue;
      const auto file = directory_ / name;
      const auto deployed = adopted_.sources.find(name);
      if (std::filesystem::exists(file)) {
        if (deployed != adopted_.sources.end() && deployed->second == content_if_present(file)) continue;
        put(directory_ / (aside + name), content_if_present(file));
        std::cout << path_of(name) << " was replaced. Compare it with " << path_of(aside + name)
                  << ", and repeat any edit that you still want.\n";
      }
      if (deployed != adopted_.sources.end())
        put(file, deployed->second, name == "ca.pem" ? public_mode : secret_mode);
      else
        std::filesystem::remove(file);
    }
  }

  void print_missing_keys() const {
    const auto lacks_key = [&](const std::string& folder) {
      return std::filesystem::exists(directory_ / folder / "ca.pem") &&
             !std::filesystem::exists(directory_ / folder / "ca.key");
    };
    if (lacks_key("next-ca"))
      std::cout << "A rotation of the CA is in progress, and " << path_of("next-ca/ca.key")
                << " is missing. Take it from the copy that began the rotation, or repeat --rotate-ca=trust.\n";
    if (!lacks_key("") || !plan_in_directory({.directory = directory_}).uses_ca) return;
    std::cout << path_of("ca.key")
              << " is missing, because no machine has the key of the CA. You can change settings and "
              << "deploy,\nbut you cannot issue, renew or revoke a certificate. Take that file from another copy, or "
                 "replace the CA:\n"
              << "begin with `troupe init --dir=" << word_
              << " --rotate-ca=trust`. Its step `switch` also issues a new admin.pem.\n";
  }

  /// The record of an earlier deployment would call the node.conf of a second migration an edit by hand.
  static constexpr auto apply_options = " --overwrite --no-peers --timeout=60";

  const std::filesystem::path& directory_;
  std::string word_;  ///< the directory, quoted for a shell
  scratch_folder fetched_;
  std::vector<machine_copy> copies_;
  std::set<std::string>
      programs_;  ///< the contents of the executable files, such as the commands of a backup repository
  adopted_directory adopted_;
};

}  // namespace

int run_adopt(const std::filesystem::path& directory, std::vector<std::string> hosts) {
  if (hosts.empty()) hosts = listed_hosts(directory);
  if (hosts.empty())
    throw usage_error("--adopt: name the machines, as in `troupe init --dir=prod --adopt zoo1 zoo2 zoo3`");
  for (auto& host : hosts) host = checked_host(host, "--adopt");
  for (const auto& host : hosts)
    if (std::ranges::count(hosts, host) > 1) throw usage_error("--adopt: '" + host + "' is named twice");
  const bool is_new = !std::filesystem::exists(directory);
  ensure_directory(directory, private_directory_mode);
  try {
    const directory_lock lock(directory);
    adopt_run(directory).run(hosts);
  } catch (...) {
    if (is_new && is_empty_but_for(directory, {"lock"})) std::filesystem::remove_all(directory);
    throw;
  }
  return std::cout.flush() ? 0 : 1;
}

}  // namespace troupe::tools::deployment
