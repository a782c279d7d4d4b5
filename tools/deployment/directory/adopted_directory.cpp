#include "tools/deployment/directory/adopted_directory.hpp"

#include <algorithm>
#include <functional>
#include <sstream>
#include <utility>

#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "server/config/configuration_value.hpp"
#include "server/config/service_paths.hpp"
#include "tools/common/complaint.hpp"
#include "tools/deployment/certificates/certificates.hpp"
#include "tools/deployment/certificates/issued_file.hpp"
#include "tools/deployment/certificates/revocation.hpp"
#include "tools/deployment/directory/deployment_state.hpp"
#include "tools/deployment/directory/init_plan.hpp"
#include "tools/deployment/directory/members_text.hpp"
#include "tools/deployment/directory/named_files.hpp"
#include "tools/deployment/directory/settings_text.hpp"
#include "tools/deployment/files.hpp"
#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

namespace {

std::string content_in(const file_contents& files, const std::string& name) {
  const auto found = files.find(name);
  return found == files.end() ? "" : found->second;
}

std::string node_conf_in(const machine_copy& copy) { return plain_text(content_in(copy.files, node_conf_file)); }

configuration_result configuration_in(const machine_copy& copy) {
  node_actor_config caf;
  return parse_configuration(node_conf_in(copy), copy.host + ":" + service_paths::node_conf,
                             service_paths::configuration_dir, caf);
}

init_plan plan_of_sources(const file_contents& sources) {
  earlier_run earlier{plain_text(content_in(sources, settings_file)), plain_text(content_in(sources, members_file)),
                      sources.contains(revocation_file), sources.contains(served_file)};
  for (const auto& [name, text] : sources) {
    const std::filesystem::path path = name;
    if (path.parent_path() == machines_folder) earlier.own_settings[path.stem().string()] = plain_text(text);
  }
  return plan_init({}, earlier);
}

/// The files that the directory itself gives to all machines.
std::set<std::string> created_files(const init_plan& plan) {
  std::set<std::string> names;
  if (plan.uses_ca) names.insert("ca.pem");
  for (const auto& secret : plan.secrets) names.insert(secret.file_name);
  return names;
}

const machine_copy& newest_of(const std::vector<const machine_copy*>& copies) {
  const auto* newest = *std::ranges::max_element(copies, {}, [](const auto* one) { return one->history.size(); });
  for (const auto* other : copies) {
    if (knows_history(newest->history, other->history)) continue;
    throw usage_error(
        newest->host + " and " + other->host +
        " have deployments from different copies of the directory, and neither knows the other. Name only "
        "the machines whose deployment you want to keep, and then deploy with --overwrite");
  }
  return *newest;
}

/// Gives nodes/HOST the deployed files of its machine. Those that nothing else produces are the operator's.
void add_node_folder(const machine_copy& copy, const std::string& host, adopted_directory& to) {
  to.hosts[copy.host] = host;
  if (!copy.is_deployed()) return;
  std::set<std::string> names;
  for (const auto& [name, checksum] : copy.deployed) names.insert(name);
  if (names.empty())
    names =
        files_read_by(configuration_in(copy).config, [&](const auto& name) { return content_in(copy.files, name); });
  names.insert({node_conf_file, history_file});
  for (const auto& name : names) {
    // A former secret is only a part of a deployment in several rounds.
    if (!copy.files.contains(name) || name.ends_with(".former")) continue;
    const bool is_generated = name.starts_with('.') || name == node_conf_file || name == certificate_file ||
                              name == revocation_file || to.sources.contains(name) ||
                              to.sources.contains(machines_folder + "/" + host + "/" + name);
    (is_generated ? to.generated : to.sources)["nodes/" + host + "/" + name] = copy.files.at(name);
  }
}

// ---- machines with a record

/// A file that was edited on one machine must not spread to the others.
const std::string& deployed_content(const std::string& name, const machine_copy& newest,
                                    const std::vector<const machine_copy*>& copies) {
  for (const auto* one : copies) {
    if (one->history != newest.history || !one->files.contains(name)) continue;
    if (checksum_of(one->files.at(name)) == content_in(one->deployed, name)) return one->files.at(name);
  }
  if (!newest.files.contains(name))
    throw usage_error(newest.host + " lacks /etc/troupe/" + name +
                      ", which is a part of its last deployment; put that file back");
  return newest.files.at(name);
}

adopted_directory follow_record(const std::vector<machine_copy>& all,
                                const std::vector<const machine_copy*>& recording) {
  const auto& newest = newest_of(recording);
  adopted_directory result{.sources = newest.state, .history = newest.history};
  result.sources.erase(issued_file);
  result.sources[members_file] = recorded_members(content_in(newest.state, members_file));
  const auto plan = plan_of_sources(result.sources);
  std::map<std::string, const machine_copy*> copies;  // by the name in `members`
  for (const auto& copy : all) {
    const auto read = configuration_in(copy);
    const auto listed = std::ranges::find_if(plan.machines, [&](const machine& one) {
      return read.errors.empty() && copy.is_deployed() ? one.id == read.config.id : one.host == copy.host;
    });
    if (listed != plan.machines.end() && (!copies.contains(listed->host) || listed->host == copy.host))
      copies[listed->host] = &copy;
  }
  auto shared = created_files(plan);
  for (const auto& source : split(content_in(newest.files, state_folder + state_sources_file), '\n')) {
    if (source.empty() || source == revocation_file) continue;
    if (!source.starts_with(machines_folder + "/")) {
      if (!is_reserved_name(source)) shared.insert(source);
      continue;
    }
    const auto below = source.substr(machines_folder.size() + 1);
    const auto copy = copies.find(below.substr(0, below.find('/')));
    const auto name = below.substr(below.find('/') + 1);
    if (copy != copies.end() && copy->second->files.contains(name))
      result.sources[source] = copy->second->files.at(name);
    else
      result.unknown.insert(source);
  }
  for (const auto& name : shared) result.sources[name] = deployed_content(name, newest, recording);
  for (const auto& [host, copy] : copies) add_node_folder(*copy, host, result);
  return result;
}

// ---- machines without a record

class ensemble_describer {
 public:
  explicit ensemble_describer(const std::vector<machine_copy>& copies) : copies_(copies) {
    for (const auto& copy : copies) configs_.push_back(checked_config(copy));
  }

  adopted_directory describe() {
    std::vector<const machine_copy*> all;
    all.reserve(copies_.size());
    for (const auto& copy : copies_) all.push_back(&copy);
    const auto& newest = newest_of(all);
    result_.history = newest.history;
    add_members();
    add_settings();
    const auto plan = plan_of_sources(result_.sources);
    add_files(plan, newest);
    for (std::size_t index = 0; index < copies_.size(); ++index) {
      const auto& copy = copies_[index];
      if (std::ranges::find(plan.machines, copy.host, &machine::host)->config != configs_[index])
        throw usage_error("a directory cannot describe the settings of " + copy.host + " exactly; give each key of " +
                          service_paths::node_conf + " a line of its own");
      add_node_folder(copy, copy.host, result_);
    }
    return std::move(result_);
  }

 private:
  static node_config checked_config(const machine_copy& copy) {
    const auto place = copy.host + ":" + service_paths::node_conf;
    if (!copy.files.contains(node_conf_file))
      throw usage_error(place + " is missing, or is a symbolic link; put the node's configuration into that file");
    auto read = configuration_in(copy);
    if (!read.errors.empty()) throw usage_error(joined(read.errors, "\n"));
    if (read.config.members.empty())
      throw usage_error(place +
                        " has no `members`, so it is not the file of an ensemble's node. First migrate that "
                        "machine. Give a standalone node a list with itself, and convert a zoo.cfg with `troupe node "
                        "--print-config`");
    return std::move(read.config);
  }

  void require_all_machines() const {
    for (std::size_t index = 0; index < copies_.size(); ++index) {
      const auto& config = configs_[index];
      const auto& host = copies_[index].host;
      const auto first =
          static_cast<std::size_t>(std::ranges::find(configs_, config.id, &node_config::id) - configs_.begin());
      if (first != index)
        throw usage_error(copies_[first].host + " and " + host + " are both node " + std::to_string(config.id) +
                          "; name each machine of one ensemble once");
      for (const auto& member : config.members) {
        if (std::ranges::count(configs_, member.id, &node_config::id) != 0) continue;
        throw usage_error(
            host + " lists node " + std::to_string(member.id) + " at " + member.address.text() +
            ", which is none of the named machines. Name that machine too. If it is gone for good, remove "
            "it from the ensemble and from `members` on all machines");
      }
    }
  }

  /// The entry of a node in the list of a machine.
  member_config listed_member(std::size_t reader, node_id id) const {
    const auto& members = configs_[reader].members;
    const auto found = std::ranges::find(members, id, &member_config::id);
    if (found == members.end())
      throw usage_error(copies_[reader].host + " does not list node " + std::to_string(id) + "; make `members` in " +
                        service_paths::node_conf + " the same on all machines, as `troupe member list` shows it");
    return *found;
  }

  machine listed_machine(std::size_t index) const {
    const auto id = configs_[index].id;
    const auto peer = (index + 1) % copies_.size();
    machine one;
    one.id = id;
    one.host = copies_[index].host;
    one.member = listed_member(peer, id);
    for (std::size_t reader = 0; reader < copies_.size(); ++reader) {
      auto seen = listed_member(reader, id);
      if (reader == index && seen.address != one.member.address)
        one.own_address = std::exchange(seen.address, one.member.address);
      if (seen == one.member) continue;
      throw usage_error(copies_[peer].host + " and " + copies_[reader].host + " list node " + std::to_string(id) +
                        " differently; make `members` in " + service_paths::node_conf +
                        " the same on all machines, as `troupe member list` shows it");
    }
    if (!files_named_by(configs_[index]).contains(certificate_file)) return one;
    const auto own = certificates_of(content_in(copies_[index].files, certificate_file));
    // The file `members` takes no wildcard, and no text such as "no name".
    for (const auto& name : split_list(own.empty() ? "" : own.front().names))
      if (name != one.host && name != "localhost" && name.find_first_of("* ") == std::string::npos)
        one.further_names.push_back(name);
    return one;
  }

  void add_members() {
    require_all_machines();
    std::map<int, std::string> lines;
    for (std::size_t index = 0; index < copies_.size(); ++index)
      lines[configs_[index].id] = member_line(listed_machine(index));
    auto& text = result_.sources[members_file] = "; The id and the host of each node.\n";
    for (const auto& [id, line] : lines) text += line + "\n";
  }

  static std::string value_in(const settings_entry& entry) {
    std::istringstream text("[group]\n" + plain_syntax(entry.text));
    const auto content = caf::actor_system_config::parse_config(text);
    return content ? value_text(caf::config_value{*content}) : entry.text;
  }

  void add_settings() {
    std::vector<std::vector<settings_entry>> own;
    std::map<std::pair<std::string, std::string>, std::size_t> uses;  // by key and value
    for (std::size_t index = 0; index < copies_.size(); ++index) {
      auto& entries = own.emplace_back(settings_in(node_conf_in(copies_[index])));
      std::erase_if(entries,
                    [](const auto& entry) { return entry.key == "troupe.id" || entry.key == "troupe.members"; });
      if (std::ranges::count(entries, "troupe.auto-bootstrap", &settings_entry::key) == 0) {
        entries.push_back({"troupe.auto-bootstrap",
                           "; Delete this line, so that machines without data never serve an empty tree.\n",
                           "auto-bootstrap = true\n"});
        result_.notes = {
            "The nodes have `auto-bootstrap = true`, so they would serve an empty tree after losing their disks. "
            "Delete that line in common.conf, and deploy."};
      }
      for (const auto& entry : entries) ++uses[{entry.key, value_in(entry)}];
    }
    const auto is_common = [&](const settings_entry& entry) {
      return uses.at({entry.key, value_in(entry)}) == copies_.size();
    };
    auto common = own.front();
    std::erase_if(common, std::not_fn(is_common));
    result_.sources[settings_file] = settings_text(common);
    result_.sources[served_file] = "";
    for (std::size_t index = 0; index < copies_.size(); ++index) {
      std::erase_if(own[index], is_common);
      if (!own[index].empty())
        result_.sources[machines_folder + "/" + copies_[index].host + ".conf"] = settings_text(own[index]);
    }
  }

  std::set<std::string> files_read_on(std::size_t index) const {
    return files_read_by(configs_[index], [&](const auto& name) { return content_in(copies_[index].files, name); });
  }

  /// Whether each machine that reads this file has it with this content.
  bool is_same_everywhere(const std::string& name, const std::string& content) const {
    for (std::size_t index = 0; index < copies_.size(); ++index) {
      const auto& files = copies_[index].files;
      if (files_read_on(index).contains(name) && (!files.contains(name) || files.at(name) != content)) return false;
    }
    return true;
  }

  void add_files(const init_plan& plan, const machine_copy& newest) {
    const auto created = created_files(plan);
    for (const auto& name : created) {
      if (!newest.files.contains(name) || (!newest.is_deployed() && !is_same_everywhere(name, newest.files.at(name))))
        throw usage_error("/etc/troupe/" + name +
                          " must be the same file on all machines, and not a symbolic link, because a "
                          "directory has only one. Make it so, or let the settings name a file with another name");
      result_.sources[name] = newest.files.at(name);
    }
    for (std::size_t index = 0; index < copies_.size(); ++index) {
      const auto& copy = copies_[index];
      // In a directory of release 0.10, the further files are in nodes/HOST.
      if (copy.is_deployed()) continue;
      for (const auto& name : files_read_on(index)) {
        if (created.contains(name) || !copy.files.contains(name)) continue;
        const auto& content = copy.files.at(name);
        if (name == certificate_file)
          result_.generated["nodes/" + copy.host + "/" + name] = content;
        else if (is_same_everywhere(name, content) && !is_reserved_name(name))
          result_.sources[name] = content;
        else
          result_.sources[machines_folder + "/" + copy.host + "/" + name] = content;
      }
    }
  }

  const std::vector<machine_copy>& copies_;
  std::vector<node_config> configs_;  ///< of each copy
  adopted_directory result_;
};

}  // namespace

bool machine_copy::is_deployed() const { return node_conf_in(*this).starts_with(node_conf_heading); }

adopted_directory adopt_machines(const std::vector<machine_copy>& copies) {
  std::vector<const machine_copy*> recording;
  for (const auto& copy : copies)
    if (copy.is_deployed() && !copy.state.empty()) recording.push_back(&copy);
  return recording.empty() ? ensemble_describer(copies).describe() : follow_record(copies, recording);
}

}  // namespace troupe::tools::deployment
