#include "tools/deployment/machine/apply_plan.hpp"

#include <algorithm>

#include "base/text.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/key.hpp"
#include "server/config/service_paths.hpp"
#include "tools/deployment/history.hpp"

namespace troupe::tools::deployment {

namespace {

template <class Value>
Value value_or_empty(const std::map<std::string, Value>& values, const std::string& key) {
  const auto found = values.find(key);
  return found == values.end() ? Value{} : found->second;
}

/// No node reads these files.
bool is_record(const std::string& name) { return name == history_file || name.starts_with(state_folder); }

std::string shown_value(const effective_setting& one) { return one.value.empty() ? "(not set)" : one.value; }

std::string change_text(const effective_setting& before, const effective_setting& after) {
  if (before.is_secret || after.is_secret) return "another value (not shown)";
  return shown_value(before) + " -> " + shown_value(after);
}

/// A node that was reloaded after an edit, or not reloaded, runs with other values than its files have.
void compare_with_node(const machine_state& machine, const file_set& wanted, apply_plan& plan) {
  const auto& [now, next] = *machine.running;
  auto all = now;
  all.insert(next.begin(), next.end());
  for (const auto& [key, any] : all) {
    const auto before = value_or_empty(now, key);
    const auto after = value_or_empty(next, key);
    if (before.value == after.value) continue;
    plan.has_outdated_node = true;
    if (keys::needs_restart(key, before.value, after.value)) plan.restart_keys.insert(key);
    const auto installed = value_of(machine.installed.settings, key);
    if (before.value != installed || installed == value_of(wanted.settings, key))
      plan.differences.push_back("the running node: " + key + ": " + change_text(before, after));
  }
}

/// No option overrides this. Empty if the node keeps its data.
std::string data_dir_refusal(const machine_state& machine) {
  if (!machine.data_dir || machine.origin == configured_by::package) return {};
  const auto& [from, to, leaves_data] = *machine.data_dir;
  if (!leaves_data && !machine.is_running) return {};
  return "data-dir changes from " + from + " to " + to +
         ", but a deployment moves no data. On one machine at a time: run `sudo systemctl stop troupe`, move the "
         "files, give the new directory to the user troupe, and deploy with --skip for the machines that are still to "
         "move. To keep the directory, undo the change of data-dir";
}

void compare_settings(const machine_state& machine, const file_set& wanted, apply_plan& plan) {
  const auto& installed = machine.installed.settings;
  if (installed.empty()) {
    plan.differences.push_back(node_conf_file + ": replaces a file that has errors");
    if (!machine.running) plan.restart_keys.insert(node_conf_file);
    return;
  }
  auto all = installed;
  all.insert(wanted.settings.begin(), wanted.settings.end());
  const auto lines_before = plan.differences.size();
  for (const auto& [key, any] : all) {
    const auto before = value_or_empty(installed, key);
    const auto after = value_or_empty(wanted.settings, key);
    if (before.value == after.value) continue;
    plan.differences.push_back(joined(std::vector{node_conf_file, key, change_text(before, after)}, ": "));
    if (!machine.running && keys::needs_restart(key, before.value, after.value)) plan.restart_keys.insert(key);
  }
  if (plan.differences.size() == lines_before) plan.differences.push_back(node_conf_file + ": no setting changes");
}

void describe_change(const std::string& name, const machine_state& machine, const file_set& wanted, apply_plan& plan) {
  const auto& installed = machine.installed;
  auto& lines = plan.differences;
  if (is_record(name)) return;
  if (!installed.files.contains(name) || (machine.origin == configured_by::package && !machine.is_running)) {
    lines.push_back(name + ": new");
  } else if (name == node_conf_file) {
    if (!wanted.settings.empty()) compare_settings(machine, wanted, plan);
  } else if (name == certificate_file) {
    const auto before = installed.certificate == wanted.certificate ? "reissued for " : installed.certificate + " -> ";
    lines.push_back(name + ": " + before + wanted.certificate);
  } else if (name == "ca.pem" && installed.cas != wanted.cas) {
    lines.push_back(name + ": " + joined(installed.cas, ", ") + " -> " + joined(wanted.cas, ", "));
  } else {
    lines.push_back(name + ": changed");
  }
}

bool replaces(const machine_state& machine, const file_set& wanted, const std::string& name) {
  const auto& installed = machine.installed.files;
  return installed.contains(name) && wanted.files.contains(name) && installed.at(name) != wanted.files.at(name);
}

/// A reload reads the files of the keys that it applies. The node reads a keytab, and the files of the backups, at each use.
bool is_read_only_at_start(const std::string& key) {
  const auto* row = keys::find_key(keys::node_keys(), key);
  return row != nullptr && row->applied == keys::applied_by::restart && key != "kerberos-keytab";
}

/// Whether the files only describe what the machine has, as those of `troupe init --adopt` do.
bool is_adoption(const machine_state& machine, const file_set& wanted) {
  const auto is_same = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second.value == other.second.value;
  };
  const auto is_kept = [&](const auto& file) {
    const auto& name = file.first;
    return name == node_conf_file || name.starts_with('.') || !replaces(machine, wanted, name);
  };
  return !wanted.settings.empty() && std::ranges::equal(machine.installed.settings, wanted.settings, is_same) &&
         std::ranges::all_of(wanted.files, is_kept);
}

bool has_other_history(const machine_state& machine, const file_set& wanted) {
  return !knows_history(wanted.history, machine.installed.history);
}

/// The withdrawal that the new history lacks, so that the node would serve no clients with it. Empty if there is none.
std::string unknown_withdrawal(const machine_state& machine, const file_set& wanted) {
  // A node that does not run reports none.
  const bool takes_own = machine.stored_withdrawal.empty() && has_other_history(machine, wanted);
  const auto& entry = takes_own ? machine.ended_withdrawal : machine.stored_withdrawal;
  return std::ranges::contains(wanted.history, entry) ? "" : entry;
}

/// The keys of the machine that the new key file lacks.
std::vector<std::string> dropped_backup_keys(const machine_state& machine, const file_set& wanted) {
  if (wanted.backup_keys.empty()) return {};
  auto dropped = machine.installed.backup_keys;
  std::erase_if(dropped, [&](const std::string& id) { return std::ranges::count(wanted.backup_keys, id) != 0; });
  return dropped;
}

/// Why these files do not belong on this machine at all. No option overrides that. Empty if they belong there.
std::string wrong_machine(const machine_state& machine, const file_set& wanted) {
  if (machine.uses_other_configuration)
    return "the service does not read /etc/troupe/node.conf, so this machine was not set up by `troupe init`. To keep "
           "its node, convert its configuration with `troupe node --print-config`, and adopt it with `troupe init "
           "--adopt`. In any case, remove TROUPE_OPTIONS from /etc/default/troupe";
  if (machine.origin == configured_by::other && (machine.has_data || machine.is_running) &&
      !is_adoption(machine, wanted))
    return "this machine has a node that `troupe init` did not create, and these files would lock out its clients. "
           "To manage that ensemble, make a new directory from its machines with `troupe init --dir=DIR --adopt "
           "HOST...`. If the node is no longer needed, purge the package, which deletes its data; then delete "
           "/etc/troupe, and install the package again";
  if (machine.origin == configured_by::package && machine.is_running)
    return "a standalone node runs here with the package's configuration. If no application uses it, run `sudo "
           "systemctl stop troupe` on this machine";
  // Only the directory that has made the machine's last deployment can rotate a secret.
  const bool knows_deployment = !machine.installed.history.empty() && !has_other_history(machine, wanted);
  for (const std::string name : {"peer-secret", "backup.key"}) {
    if (knows_deployment || !replaces(machine, wanted, name)) continue;
    const auto text = "/etc/troupe/" + name + " is another secret, and ";
    if (std::ranges::find_first_of(wanted.history, machine.installed.history) != wanted.history.end())
      return text + "another copy of the directory has deployed to this machine. Bring this copy up to date with " +
             update_command("DIR");
    return text +
           "the directory knows no deployment of this machine. So the machine belongs to another ensemble. Use the "
           "--dir from which it was set up";
  }
  const auto dropped = dropped_backup_keys(machine, wanted);
  if (!dropped.empty() && dropped.front() == machine.installed.backup_keys.front())
    return "the new key file lacks the key " + dropped.front() +
           ", which encrypts the backups now, so they would be unreadable. Copy the lines of this machine's key file "
           "below the new key";
  const auto id = value_of(machine.installed.settings, "id");
  const auto new_id = value_of(wanted.settings, "id");
  if (machine.origin != configured_by::init || id.empty() || new_id.empty() || id == new_id) return {};
  return "this machine is node " + id + ", but these files are for node " + new_id +
         ". If the file `members` lists the machine under two names, delete the second line, and add that name to the "
         "first line. To reuse the machine as a new node, purge the package, which deletes its data; then delete "
         "/etc/troupe, and install the package again";
}

/// What the new files would undo, although their directory does not know of it.
std::vector<std::string> unknown_changes(const machine_state& machine, const file_set& wanted) {
  std::vector<std::string> found;
  if (has_other_history(machine, wanted))
    found.push_back(
        "this machine has a deployment from another copy of the directory, which these files would undo. "
        "Bring this copy up to date with " +
        update_command("DIR"));
  else if (!unknown_withdrawal(machine, wanted).empty())
    found.push_back(
        "the ensemble has stored a withdrawal of access that this copy of the directory does not know, so the node "
        "would serve no clients. Bring this copy up to date with " +
        update_command("DIR") +
        ". If no machine has that deployment any more, add --overwrite, and repeat the withdrawal");
  if (const auto dropped = dropped_backup_keys(machine, wanted); !dropped.empty())
    found.push_back("the new key file lacks the former keys " + joined(dropped, ", ") +
                    ", so their backups would be unreadable. If `troupe backup list` no longer shows them, add "
                    "--overwrite");
  // `bootstrap-acls` lock only an empty tree.
  if (machine.origin == configured_by::package && machine.has_standalone_data)
    found.emplace_back(
        "a standalone node has left its data here, so the secured ensemble would begin with that tree and its open "
        "root. If no application needs the data, run `sudo find /var/lib/troupe -mindepth 1 -delete` on this machine. "
        "To keep it, add --overwrite, and then protect the znodes with setAcl");
  if (!machine.record) return found;
  for (const auto& [name, checksum] : machine.installed.files) {
    if (is_record(name) || !replaces(machine, wanted, name)) continue;
    if (value_or_empty(*machine.record, name) == checksum) continue;
    found.push_back("/etc/troupe/" + name +
                    " was edited on this machine. To keep the edit, make it in the directory too. Then add "
                    "--overwrite, which replaces the file");
  }
  return found;
}

}  // namespace

std::string value_of(const setting_map& settings, const std::string& key) {
  return value_or_empty(settings, key).value;
}

std::vector<std::string> keys_naming(const setting_map& settings, const std::string& file) {
  const auto path = troupe::quoted(service_paths::configuration_dir + ("/" + file));
  std::vector<std::string> found;
  // Only the options of actors keep a relative path.
  for (const auto& [key, one] : settings)
    if (one.value.contains(path) || (key == "actors" && one.value.contains(troupe::quoted(file)))) found.push_back(key);
  return found;
}

apply_plan plan_apply(const machine_state& machine, const file_set& wanted, const apply_consent& consent) {
  apply_plan plan;
  plan.restart_keys = machine.pending_keys;
  for (const auto& [name, checksum] : wanted.files) {
    if (value_or_empty(machine.installed.files, name) == checksum) continue;
    plan.changed_files.push_back(name);
    describe_change(name, machine, wanted, plan);
    if (replaces(machine, wanted, name) &&
        std::ranges::any_of(keys_naming(wanted.settings, name), is_read_only_at_start))
      plan.restart_keys.insert(name);
  }
  // Another release has other keys and defaults, so the settings of the running node cannot be compared.
  if (machine.changes_release)
    plan.restart_keys.insert("the package");
  else if (machine.running)
    compare_with_node(machine, wanted, plan);
  if (!machine.is_running) plan.restart_keys.clear();
  if (const auto why = wrong_machine(machine, wanted); !why.empty()) {
    plan.refusals.push_back(why);
    return plan;
  }
  if (consent.overwrites)
    plan.undone_withdrawal = unknown_withdrawal(machine, wanted);
  else
    plan.refusals = unknown_changes(machine, wanted);
  if (const auto why = data_dir_refusal(machine); !why.empty()) plan.refusals.push_back(why);
  if (plan.refusals.empty() && (has_other_history(machine, wanted) || !plan.undone_withdrawal.empty()))
    plan.warnings.emplace_back(
        "these files undo a deployment from another copy of the directory. If that copy has revoked a certificate or "
        "removed a login, repeat that here");
  if (!replaces(machine, wanted, node_conf_file) || machine.origin == configured_by::package) return plan;
  if (!machine.record) {
    plan.warnings.emplace_back(
        "this machine has no record of its last deployment, so the differences may include edits by hand");
  } else if (plan.refusals.empty() &&
             value_or_empty(*machine.record, node_conf_file) != machine.installed.files.at(node_conf_file)) {
    plan.warnings.emplace_back("/etc/troupe/node.conf was edited on this machine, and the new file replaces that edit");
  }
  return plan;
}

bool is_new_refusal(const machine_state& machine, int peer, const std::set<int>& accepting_now) {
  return machine.origin != configured_by::init || accepting_now.contains(peer);
}

}  // namespace troupe::tools::deployment
