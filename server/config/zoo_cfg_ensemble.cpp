/// The data directory, the members and this node's id.

#include <format>
#include <sstream>
#include <utility>

#include "base/java_properties.hpp"
#include "base/plain_text.hpp"
#include "base/text.hpp"
#include "cluster/members/server_line.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/set_aside.hpp"
#include "server/config/zoo_cfg_translation.hpp"

namespace troupe::zoo {
namespace {

using server_lines = std::map<std::int64_t, server_line>;  ///< by ZooKeeper's ids

bool is_present(const std::filesystem::path& path) {
  std::error_code ignored;
  return exists(path, ignored);
}

std::int64_t node_of_server(std::int64_t id) { return id == 0 ? node_of_server_zero : id; }

/// A relative path starts at the working directory, as in ZooKeeper, unless the data is beside the file. A service may have another
/// working directory than ZooKeeper had, and must not start empty because of that.
std::filesystem::path locate_data(const translation& to, const std::string& path) {
  std::error_code ignored;
  auto from_here = (std::filesystem::current_path(ignored) / path).lexically_normal();
  auto beside_file = (to.directory() / path).lexically_normal();
  if (is_directory(beside_file / "troupe", ignored)) return beside_file;
  if (is_directory(from_here / "troupe", ignored)) return from_here;
  for (const auto* mark : {"version-2", "myid"}) {
    if (is_present(from_here / mark)) return from_here;
    if (is_present(beside_file / mark)) return beside_file;
  }
  return from_here;
}

/// A folder that is missing under a doubtful name would give an empty tree beside the real data.
void guard_missing_directory(translation& to, const property& given, const std::filesystem::path& data) {
  if (is_present(data / "troupe") || is_present(data / "version-2")) return;
  const auto& name = given.value;
  const bool has_comment = name.contains(" #") || name.contains("\t#") || name.contains(" ;") || name.contains(" //");
  // ZooKeeper reads the bytes of UTF-8 as ISO 8859-1.
  if (const auto other = locate_data(to, latin1_to_utf8(name)); other != data && is_present(other))
    to.refuse(given, std::format("ZooKeeper reads this name as {}, which exists: rename that folder", other.string()));
  else if (name.find_first_of("~\"'") == 0 || name.contains("${") || has_comment)
    to.refuse(
        given,
        "write the path out, because ~, variables and quotes are not expanded. A comment needs a line of its own");
}

/// Returns ZooKeeper's dataDir.
std::filesystem::path translate_directory(translation& to) {
  const auto* given = to.find("dataDir");
  if (given == nullptr || given->value.empty()) {
    to.errors.push_back(to.file().string() + ": dataDir is missing: set it to the node's data directory");
    return {};
  }
  auto data = locate_data(to, given->value);
  guard_missing_directory(to, *given, data);
  const auto ours = (data / "troupe").string();
  to.set_text("data-dir", ours, "dataDir");
  to.copy_flag("db.autocreate", "auto-bootstrap");
  if (!to.is_true("datadir.autocreate", true) && !is_present(data))
    to.refuse(*given, data.string() + " does not exist, and datadir.autocreate is false: create or mount it");
  return data;
}

std::string import_advice(const translation& to) {
  const auto& data = to.directories.front();
  auto command = "troupe import --zookeeper=" + data.string();
  if (to.directories.size() > 1) command += " --zookeeper-log=" + to.directories.back().string();
  return "'" + command + " --into=" + (data / "troupe").string() + "'";
}

/// An empty folder is the operator's word for an empty tree, unless `troupe migrate in` has been at work: it replaces version-2
/// with a file, and a cancel leaves data that was set aside.
void guard_standalone_data(translation& to, const property& given, const std::filesystem::path& data) {
  const auto ours = data / "troupe";
  std::error_code ignored;
  bool was_migrated = is_regular_file(data / "version-2", ignored);
  for (const auto& entry : std::filesystem::directory_iterator(ours, ignored))
    was_migrated |= entry.path().filename().string().starts_with(persistence::set_aside_prefix);
  if (was_migrated)
    to.set_flag("auto-bootstrap", false, "dataDir");
  else if (!is_present(ours))
    to.refuse(given, "has data of ZooKeeper: import it with 'troupe migrate in' or " + import_advice(to) +
                         ", or create that folder to start with an empty tree");
}

/// A node must not serve an empty tree beside ZooKeeper's data, unless the operator asks for that.
void guard_zookeeper_data(translation& to, const std::filesystem::path& data, bool is_standalone) {
  const auto* given = to.find("dataDir");
  if (given == nullptr) return;
  to.directories = {data};
  if (const auto log = to.peek("dataLogDir"); !log.empty()) to.directories.push_back(to.locate(log));
  if (to.is_overridden("data-dir")) return;
  to.set_list("zookeeper-dirs", std::vector<std::string>(to.directories.begin(), to.directories.end()), "dataDir");
  if (!is_present(data / "version-2")) return;
  if (is_standalone) return guard_standalone_data(to, *given, data);
  // A member copies the data of its peers. An empty folder proves nothing, because operators create it to set its owner.
  to.set_flag("auto-bootstrap", false, "dataDir");
  const auto ours = data / "troupe";
  std::error_code ignored;
  if (is_present(ours) && !is_empty(ours, ignored)) return;
  to.remarks.push_back(given->place + " has data of ZooKeeper, which this node does not serve: it waits for a member " +
                       "that has data. If there is none, stop the nodes, and run 'troupe migrate in --zoo-cfg=" +
                       to.file().string() + "' on each machine. To start with an empty tree, add --new");
}

server_lines read_servers(translation& to) {
  server_lines servers;
  for (const auto* line : to.find_all("server.")) {
    const auto id = parse_number(line->key.substr(line->key.find('.') + 1));
    const auto server = parse_server_line(line->value);
    // A second separator or a quote would become a part of the host's name.
    if (!id || !server || server->address.host.find_first_of("=\"'$#") != std::string::npos) {
      to.refuse(*line, "must have the form server.1=host:2888:3888, with an optional :observer or ;2181");
    } else if (*id < 0 || *id > 255) {
      to.refuse(*line,
                "servers have ids from 0 to 255: change the id of this server on all nodes and in its file myid");
    } else if (servers.contains(*id)) {
      to.refuse(*line, std::format("another line has the id {} too: give each server its own id", *id));
    } else if (*id == node_of_server_zero && servers.contains(0)) {
      to.refuse(*line, "server.0 takes this id: change the id of either server on all nodes and in its file myid");
    } else {
      if (!server->rest.empty())
        to.remarks.push_back(line->place + ": " + server->rest + " is ignored: a member has one address");
      servers[*id] = *server;
    }
  }
  return servers;
}

/// The group of each server. A single group is the same as none.
std::map<std::int64_t, std::int64_t> read_groups(translation& to) {
  std::map<std::int64_t, std::int64_t> group_of;
  std::map<std::int64_t, const property*> lines;
  for (const auto* line : to.find_all("group.")) {
    if (const auto group = parse_number(line->key.substr(line->key.find('.') + 1)); group && *group < INT64_MAX)
      lines[*group] = line;
    else
      to.refuse(*line, "must have the form group.1=1:2:3, which lists the servers of a group");
  }
  const int shift = lines.contains(0) ? 1 : 0;  // Troupe's group 0 means "no group"
  for (const auto& [group, line] : lines) {
    for (const auto& text : split(line->value, ':')) {
      const auto id = parse_number(text);
      if (!id)
        to.refuse(*line, "must have the form group.1=1:2:3, which lists the servers of a group");
      else if (!group_of.emplace(*id, group + shift).second)
        to.refuse(*line, "has server " + text + ", which is in another group already");
    }
  }
  if (lines.size() < 2) group_of.clear();
  return group_of;
}

void translate_members(translation& to, const server_lines& servers) {
  const auto groups = read_groups(to);
  caf::config_value::list members;
  members.reserve(servers.size());
  for (const auto& [id, server] : servers) {
    caf::config_value::dictionary member;
    member["id"] = caf::config_value{node_of_server(id)};
    member["address"] = caf::config_value{server.address.text()};
    member["election-port"] = caf::config_value{std::int64_t{server.election_port}};
    if (server.client_port != 0)
      member["clients"] =
          caf::config_value{endpoint{server.client_host.value_or("0.0.0.0"), server.client_port}.text()};
    member["role"] = caf::config_value{std::string(server.observer ? "observer" : "voter")};
    if (const auto weight = to.number("weight." + std::to_string(id))) member["weight"] = caf::config_value{*weight};
    if (const auto group = groups.find(id); group != groups.end()) member["group"] = caf::config_value{group->second};
    members.emplace_back(std::move(member));
  }
  to.set_value("members", caf::config_value{std::move(members)}, "server." + std::to_string(servers.rbegin()->first));
}

std::optional<std::int64_t> read_myid(translation& to, const std::filesystem::path& file, const server_lines& servers) {
  if (servers.size() == 1 && !is_present(file)) return servers.begin()->first;
  const auto bytes = read_configuration_file(file);
  if (!bytes.error.empty()) {
    to.errors.push_back(bytes.error + "; it must hold the number of this node's server line");
    return std::nullopt;
  }
  std::istringstream text(plain_text(bytes.text));
  std::string word;
  text >> word;
  // A script that appends the id at each run leaves no doubt, and neither does a comment after the id.
  for (std::string further; text >> further;) {
    if (further.starts_with('#')) {
      std::getline(text, further);
    } else if (further != word) {
      word += " " + further;
      break;
    }
  }
  const auto id = parse_number(word);
  if (!id)
    to.errors.push_back(file.string() + ": must hold the number of this node's server line, has \"" + word + "\"");
  to.places.places["troupe.id"] = file.string();
  return id;
}

/// A node with such data has a peer port, whose address a single server line gives too.
bool has_data_of_member(const std::filesystem::path& data) {
  try {
    return persistence::read_directory(data / "troupe").members->has_value();
  } catch (const std::exception&) {
    return false;  // The node reports that when it opens its data.
  }
}

}  // namespace

ensemble_facts translate_ensemble(translation& to) {
  const auto data = translate_directory(to);
  const auto servers = read_servers(to);
  const bool may_be_standalone = to.is_true("standaloneEnabled", true);
  const bool listens_everywhere = to.is_true("quorumListenOnAllIPs");
  const auto* peer_type = to.find("peerType");
  const auto role = peer_type != nullptr ? lower_case(peer_type->value) : "participant";
  if (role != "observer" && role != "participant") to.refuse(*peer_type, "must be observer or participant");
  const bool has_reconfig = to.is_true("reconfigEnabled");
  to.set_flag("reconfig", has_reconfig, "reconfigEnabled");
  to.set_flag("members-from-file", !has_reconfig, "reconfigEnabled");
  ensemble_facts facts;
  facts.is_standalone = servers.empty() || (servers.size() == 1 && may_be_standalone && !has_data_of_member(data));
  if (!data.empty()) guard_zookeeper_data(to, data, facts.is_standalone);
  if (servers.empty()) {
    if (!may_be_standalone && !to.is_overridden("members"))
      to.refuse(*to.find("standaloneEnabled"), "there is no server line: add a line server.N for each member");
    return facts;
  }
  if (!facts.is_standalone) translate_members(to, servers);
  const auto id = read_myid(to, data / "myid", servers);
  if (!id) return facts;
  to.set_number("id", node_of_server(*id), "");
  const auto found = servers.find(*id);
  if (found == servers.end()) return facts;  // the check of `members` reports it
  const auto& self = found->second;
  facts.client_host = self.client_host;
  facts.client_port = self.client_port;
  facts.secure_client_host = self.secure_client_host;
  facts.secure_client_port = self.secure_client_port;
  for (const auto* line : to.find_all("server."))
    if (parse_number(line->key.substr(line->key.find('.') + 1)) == id) facts.server_line = line;
  if (!facts.is_standalone && listens_everywhere)
    to.set_text("peer-address", endpoint{"0.0.0.0", self.address.port}.text(), "quorumListenOnAllIPs");
  if (peer_type != nullptr && (role == "observer") != self.observer)
    to.ignore(*peer_type, "server." + std::to_string(*id) +
                              " specifies the other role, and that line takes precedence, as in ZooKeeper");
  return facts;
}

}  // namespace troupe::zoo
