#include "tools/commands/data/service_setup.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <iostream>
#include <sstream>
#include <utility>

#include "actors/config/configuration_source.hpp"
#include "actors/config/copied_zoo_cfg.hpp"
#include "actors/config/service_paths.hpp"
#include "base/java_properties.hpp"
#include "base/text.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/store/moving.hpp"
#include "persistence/store/new_file.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

namespace {

std::filesystem::path data_dir_in(const std::vector<std::string>& settings) {
  node_conf_draft draft;
  draft.set_own(settings);
  return draft.string_of("data-dir");
}

node_config service_config_of(const node_source& source) {
  node_actor_config caf;
  return load_node_source(source, caf).loaded.config;
}

bool has_node_files(const std::filesystem::path& directory) {
  return std::filesystem::is_directory(directory) && persistence::read_directory(directory).has_files_of_a_node();
}

bool belongs_to(const std::filesystem::path& path, uid_t user) {
  struct stat found {};
  return ::stat(path.c_str(), &found) == 0 && found.st_uid == user;
}

bool is_closed_to_others(const std::filesystem::path& file) {
  using std::filesystem::perms;
  const auto path = without_links(file);
  const auto permits = [](const std::filesystem::path& one, perms wanted) {
    return (std::filesystem::status(one).permissions() & wanted) != perms::none;
  };
  for (auto folder = path.parent_path(); folder.has_relative_path(); folder = folder.parent_path())
    if (!permits(folder, perms::others_exec)) return true;
  return !permits(path, perms::others_read);
}

/// The service's own directory, unless something else is in it.
std::filesystem::path default_data_dir() try {
  persistence::require_foundable(service_paths::home);
  return service_paths::home;
} catch (const persistence::storage_error&) {
  return service_paths::inner_data_dir;
}

/// One node with these properties could not connect to the others, which lack them.
bool secures_peers(const std::string& property) {
  return property == "zookeeper.sslQuorum" || property == "zookeeper.portUnification";
}

/// The node would read these variables of the service together with a zoo.cfg, but not with a node.conf.
std::vector<std::string> with_service_variables(const std::vector<std::string>& given) {
  jvm_flags flags;
  std::istringstream lines(read_configuration_file(service_paths::options_file).text);
  for (std::string line; std::getline(lines, line);) {
    const auto variable = line.substr(0, line.find('='));
    if (variable.starts_with('#') || !(variable.ends_with("JVMFLAGS") || variable.ends_with("_OPTIONS")) ||
        variable == "TROUPE_OPTIONS")
      continue;
    // systemd expands nothing in this file.
    std::erase_if(line, [](char letter) { return letter == '"' || letter == '\''; });
    std::istringstream words(line.substr(line.find('=') + 1));
    for (std::string word; words >> word;) flags.add_argument(word);
  }
  std::vector<std::string> all;
  all.reserve(flags.properties.size() + given.size());
  for (const auto& [name, value] : flags.properties) all.push_back(name + "=" + value);
  all.insert(all.end(), given.begin(), given.end());
  return all;
}

}  // namespace

std::filesystem::path setup_request::data_dir() const {
  const auto named = data_dir_in(source.settings);
  if (named.empty()) return {};
  return (std::filesystem::absolute(source.zoo_cfg).parent_path() / named / "").lexically_normal().parent_path();
}

zoo_cfg_result load_for_migration(const std::filesystem::path& zoo_cfg, std::vector<std::string> settings,
                                  const std::vector<std::string>& definitions) {
  // A standalone node refuses its usual directory before the import.
  settings.emplace_back("data-dir=unused");
  node_actor_config caf;
  auto result = load_zoo_cfg(zoo_cfg, caf, settings, definitions);
  if (!result.loaded.errors.empty()) throw usage_error(joined(result.loaded.errors, "\n"));
  // The plan has its own advice for that key.
  std::erase_if(result.remarks, [](const auto& remark) { return remark.find(": dataLogDir ") != std::string::npos; });
  return result;
}

service_setup::service_setup(packaged_service service, const setup_request& request, const zookeeper_server& server)
    : service_(std::move(service)),
      request_(request),
      server_(server),
      running_(local_node_source()),
      earlier_(migration_record::read()) {}

bool service_setup::uses_copied_zoo_cfg() const {
  return running_.zoo_cfg == service_paths::copied_zoo_cfg && read_copied_zoo_cfg(running_.zoo_cfg);
}

std::filesystem::path service_setup::present_dir() const {
  if (uses_copied_zoo_cfg()) {
    const auto named = data_dir_in(running_.settings);
    return named.empty() ? service_paths::inner_data_dir : named;
  }
  if (earlier_ && !running_.empty())
    if (auto configured = service_config_of(running_).data_dir; !configured.empty()) return configured;
  auto beside = server_.directories.front() / "troupe";
  // ZooKeeper's user can create this link, and must not choose a folder that root then gives to the service.
  if (std::filesystem::is_symlink(beside) && (has_node_files(beside) || belongs_to(beside, service_.user())))
    return without_links(beside);
  if (has_node_files(beside)) return beside;
  return default_data_dir();
}

bool service_setup::would_start_empty() const {
  if (running_.config_file.empty()) return false;
  const auto configured = service_config_of(running_);
  return !has_node_files(configured.data_dir) && (configured.auto_bootstrap || configured.data_dir != present_dir());
}

bool service_setup::has_new_options() const {
  node_conf_draft present;
  if (!running_.config_file.empty()) present = node_conf_draft::read(running_.config_file, {});
  present.set_own(running_.settings);
  auto wanted = present;
  wanted.set_own(request_.source.settings);
  wanted.values["data-dir"] = present.values["data-dir"];

  jvm_flags flags;
  for (const auto& definition : earlier_ && !uses_copied_zoo_cfg() ? earlier_->definitions : running_.definitions)
    flags.add_argument("-D" + definition);
  const auto known = flags.properties;
  for (const auto& definition : request_.source.definitions) flags.add_argument("-D" + definition);

  const auto data_dir = request_.data_dir();
  return wanted.values != present.values || flags.properties != known ||
         (!data_dir.empty() && data_dir != present_dir()) ||
         (!request_.log_dir.empty() && without_links(request_.log_dir) != without_links(present_dir() / "log"));
}

/// The operator's keys, such as `backup`, outlast a return to ZooKeeper.
node_conf_draft service_setup::earlier_own_keys() {
  node_conf_draft draft;
  if (std::filesystem::exists(service_paths::node_conf))
    draft = node_conf_draft::read(service_paths::node_conf, earlier_ ? earlier_->generated : node_conf_draft().values);
  const bool is_of_migration = earlier_ && running_.config_file == service_paths::node_conf &&
                               (draft.values.contains("auto-bootstrap") || draft.values.contains("members"));
  if (!is_of_migration) {
    for (const auto* packaged : {"data-dir", "client-address", "client-port"}) draft.own.erase(packaged);
    if (!draft.own.empty())
      losses_.push_back(std::string("The present ") + service_paths::node_conf +
                        " is kept as node.conf.before-migration. Its keys " + joined(draft.own, ", ") +
                        " are not taken over: add them afterwards, or give them with --set.");
    draft = {};
  }
  // The import has the data of the members that zoo.cfg lists.
  draft.own.erase("members");
  if (is_of_migration || running_.zoo_cfg == service_paths::copied_zoo_cfg) draft.set_own(running_.settings);
  const auto former_backup = draft.own.contains("backup") ? draft.values["backup"] : "";
  draft.set_own(request_.source.settings);
  if (!former_backup.empty() && draft.values["backup"] == former_backup &&
      std::filesystem::is_directory(server_.directories.front() / "version-2"))
    losses_.emplace_back(
        "The key `backup` names the repository of the former ensemble, which a new one cannot use. Give it a new "
        "repository.");
  return draft;
}

void service_setup::translate(node_conf_draft& draft, const std::filesystem::path& zoo_cfg,
                              const std::vector<std::string>& definitions) {
  const auto zookeeper = load_for_migration(zoo_cfg, draft.own_settings(), definitions);
  for (const auto& remark : zookeeper.remarks) complain(remark);
  const auto& config = zookeeper.loaded.config;
  const bool serves_metrics =
      zookeeper.translated.contains("metrics-port") && config.metrics_port == 0 && config.secure_metrics_port == 0;
  const bool has_admin_server =
      server_.ports.empty() ? zookeeper.names_admin_server || serves_metrics : server_.ports.contains(config.http_port);
  draft.take_translation(zookeeper, has_admin_server);
  if (server_.ports.empty())
    losses_.emplace_back(
        "No dry run has seen ZooKeeper running, so its system properties come only from its unit and its files of "
        "variables. If a start script sets others, such as one that demands a login, give them with -D.");
  if (server_.ports.empty() && config.http_port != 0 && !draft.values.contains("http-port")) {
    const auto port = std::to_string(config.http_port);
    losses_.push_back("Port " + port +
                      (uses_copied_zoo_cfg() ? " will close" : " will close, if ZooKeeper has used it") +
                      ". To keep it, add --set=http-port=" + port + " --set=http-address=" + config.http_address + ".");
  }
  definitions_ = definitions;
  is_private_ = is_closed_to_others(zoo_cfg);
}

void service_setup::plan(node_conf_draft draft, const std::filesystem::path& node_dir, bool leaves_unsafe_places) {
  const zookeeper_folders folders(server_.zoo_cfg, server_.directories, service_.user());
  auto& placement = placement_.emplace(folders, node_dir, true);
  if (const auto named = request_.data_dir(); !named.empty()) placement.choose_data_dir(named);
  if (leaves_unsafe_places) placement.leave_unsafe_places();
  if (!request_.log_dir.empty()) placement.choose_log_dir(request_.log_dir);
  service_.prepare(std::move(draft), folders, placement);
  auto obstacles = service_.obstacles();
  for (const std::filesystem::path& written : {std::filesystem::path(config().backup.to), config().audit_file})
    if (written.is_absolute() && !folders.containing(written).empty())
      obstacles.push_back(written.string() + ": " + placement.objection_to(written) + "; choose another place");
  if (!obstacles.empty())
    throw usage_error("the service, whose user is troupe, could not start:\n" + joined(obstacles, "\n"));
}

void service_setup::plan_from_zookeeper(const std::filesystem::path& node_dir) {
  auto draft = earlier_own_keys();
  translate(draft, server_.zoo_cfg, server_.definitions_with(with_service_variables(request_.source.definitions)));
  plan(std::move(draft), node_dir, true);
}

void service_setup::plan_from_copied_zoo_cfg() {
  auto server = server_;
  for (const auto& [name, value] : server_.flags.properties) {
    if (!secures_peers(name)) continue;
    server.flags.properties.erase(name);
    losses_.push_back(
        "ZooKeeper had -D" + name +
        ". TLS between the nodes stays as it is now, because a change needs the steps in docs/security.md.");
  }
  auto given = running_.definitions;
  given.insert(given.end(), request_.source.definitions.begin(), request_.source.definitions.end());
  auto draft = earlier_own_keys();
  translate(draft, running_.zoo_cfg, server.definitions_with(with_service_variables(given)));
  plan(std::move(draft), present_dir(), true);
}

void service_setup::plan_amendment() {
  if (running_.config_file != service_paths::node_conf)
    throw usage_error("this machine is already migrated, and its service does not read " +
                      std::string(service_paths::node_conf) + ". Make the change in the service's own configuration");
  auto draft = node_conf_draft::read(running_.config_file, earlier_ ? earlier_->generated : node_conf_draft().values);
  draft.set_own(running_.settings);
  draft.set_own(request_.source.settings);
  if (earlier_) definitions_ = earlier_->definitions;
  if (earlier_) earlier_originals_ = earlier_->originals;
  if (const auto& added = request_.source.definitions; !added.empty()) {
    if (!std::filesystem::exists(server_.zoo_cfg))
      throw usage_error("-D needs ZooKeeper's zoo.cfg, which no longer exists. Use --set=KEY=VALUE, or edit " +
                        std::string(service_paths::node_conf));
    // Only what the new flags change is applied, because the operator and ZooKeeper's automation may have edited both files.
    std::vector<std::string> remarks;
    const auto translation = [&] {
      const auto zookeeper = load_for_migration(server_.zoo_cfg, draft.own_settings(), definitions_);
      remarks = zookeeper.remarks;
      node_conf_draft translated;
      translated.take_translation(zookeeper, zookeeper.names_admin_server || draft.values.contains("http-port"));
      return translated.values;
    };
    auto before = translation();
    definitions_.insert(definitions_.end(), added.begin(), added.end());
    const auto after = translation();
    for (const auto& remark : remarks) complain(remark);
    for (const auto& [key, value] : before) {
      if (after.contains(key)) continue;
      draft.values.erase(key);
      draft.own.erase(key);
    }
    for (const auto& [key, value] : after)
      if (before[key] != value) draft.values[key] = value;
  }
  is_private_ = is_closed_to_others(running_.config_file);
  plan(std::move(draft), present_dir(), false);
}

void service_setup::print_plan() const {
  service_.print_plan();
  std::set<std::string> names;
  for (const auto& definition : definitions_)
    if (auto name = split_definition(definition).key; affects_node(name)) names.insert(std::move(name));
  if (!names.empty()) std::cout << "  - Apply these system properties: " << joined(names, ", ") << ".\n";
  placement_->print_moves();
}

void service_setup::print_losses() const {
  for (const auto& loss : losses_) std::cout << "  - " << loss << "\n";
}

/// A node that somebody starts with ZooKeeper's zoo.cfg must not create an empty data directory there. A link would lead
/// ZooKeeper's automation into the node's data.
void service_setup::place_marker() const {
  const auto marker = server_.directories.front() / "troupe";
  if (!std::filesystem::is_directory(marker.parent_path()) || marker == placement_->data_dir()) return;
  const bool is_link = std::filesystem::is_symlink(marker);
  if (!is_link && std::filesystem::is_directory(marker) && !std::filesystem::is_empty(marker)) return;
  std::filesystem::remove(marker);
  persistence::new_file file(marker);
  file.write(std::string("Troupe has replaced this server. Its configuration is in ") + service_paths::node_conf +
             ", and its data was put into " + placement_->data_dir().string() +
             ". It needs nothing in this directory.\n");
  file.finish();
  persistence::inherit_owner(marker, marker.parent_path());
}

void service_setup::install() {
  service_.create_home();
  const auto lock = placement_->apply(service_paths::home);
  service_.install({server_.zoo_cfg, server_.directories, server_.unit, definitions_, {}, earlier_originals_},
                   is_private_);
  placement_->retire_present_dir();
  place_marker();
}

}  // namespace troupe::tools
