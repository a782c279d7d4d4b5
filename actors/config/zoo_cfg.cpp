#include "actors/config/zoo_cfg.hpp"

#include <algorithm>
#include <caf/config_value.hpp>
#include <caf/timespan.hpp>
#include <charconv>
#include <functional>
#include <map>
#include <set>
#include <sstream>
#include <utility>

#include "actors/config/configuration_reader.hpp"
#include "actors/config/java_properties.hpp"
#include "actors/config/zoo_cfg_parts.hpp"
#include "actors/config/zoo_cfg_rules.hpp"
#include "base/plain_text.hpp"
#include "cluster/members/server_line.hpp"

namespace troupe {
namespace {

namespace fs = std::filesystem;
using dictionary = caf::config_value::dictionary;

constexpr std::int64_t default_tick_ms = 3000;  ///< ZooKeeper's, for a file that does not say it
/// Leader and learner must hear each other often enough within what syncLimit allows.
constexpr std::int64_t longest_ping_ms = 500, pings_in_sync_limit = 4;

constexpr std::int64_t highest_id = 255;
constexpr std::int64_t longest_ms = 1'000'000'000'000;  ///< far above what any key takes, and nanoseconds still hold it

/// Also hexadecimal, as ZooKeeper's manual writes jute.maxbuffer.
std::optional<std::int64_t> number(const std::string& text) {
  const bool is_hexadecimal = text.starts_with("0x");
  std::int64_t result = 0;
  const char* end = text.data() + text.size();
  const auto [rest, failed] =
      std::from_chars(text.data() + (is_hexadecimal ? 2 : 0), end, result, is_hexadecimal ? 16 : 10);
  if (failed != std::errc{} || rest != end) return std::nullopt;
  return result;
}

bool has_files_of_zookeeper(const fs::path& directory) {
  std::error_code ignored;
  return fs::exists(directory / "version-2", ignored) || fs::exists(directory / "myid", ignored);
}

struct placed_property : java_property {
  std::string place;  ///< "FILE:LINE: KEY"
};

class translator {
 public:
  translator(fs::path file, node_actor_config& caf) : file_(std::move(file)), caf_(caf) {}

  zoo_cfg_result run(const std::vector<std::string>& settings) {
    read_file(file_);
    if (const auto* dynamic = find("dynamicConfigFile")) read_file(anchored(dynamic->value));
    if (errors_.empty()) translate();
    check_sasl_users(settings);
    caf::settings content;
    content["troupe"] = caf::config_value{std::move(group_)};
    for (auto& error : override_settings(settings, content, lines_)) errors_.push_back(std::move(error));
    if (errors_.empty()) {
      auto loaded = read_settings(content, file_.string(), lines_, directory(), caf_.options());
      return {std::move(loaded), std::move(remarks_)};
    }
    return {{{}, std::move(errors_)}, std::move(remarks_)};
  }

 private:
  fs::path directory() const { return fs::absolute(file_).parent_path(); }
  fs::path anchored(const std::string& path) const { return directory() / path; }

  void read_file(const fs::path& name) {
    const auto bytes = read_configuration_file(name);
    if (!bytes.error.empty()) {
      errors_.push_back(bytes.error);
      return;
    }
    for (auto& one : java_properties(plain_text(bytes.text))) {
      const std::string line = name.string() + ":" + std::to_string(one.line);
      if (foreign_encoding(one.value)) {
        errors_.push_back(line + ": has letters that are not UTF-8: save the file as UTF-8");
        continue;
      }
      const std::string place = line + ": " + one.key;
      one.value = plain_value(one.key, one.value);
      if (is_switch(one.key) && one.value != "true" && one.value != "false")
        remarks_.push_back(place + "=" + one.value + " is neither true nor false: it counts as false");
      const auto [at, is_new] = properties_.try_emplace(one.key, placed_property{one, place});
      if (!is_new) {
        remarks_.push_back(at->second.place + " is ignored: " + line + " sets it again");
        at->second = {one, place};
      }
    }
  }

  /// Who asks for a key translates it.
  const placed_property* find(const std::string& key) {
    used_.insert(key);
    const auto at = properties_.find(key);
    return at == properties_.end() ? nullptr : &at->second;
  }

  void wrong(const placed_property& where, const std::string& what) {
    errors_.push_back(where.place + "=" + where.value + ": " + what);
  }

  void set(const std::string& key, caf::config_value value, const placed_property& from) {
    group_[key] = std::move(value);
    lines_.places["troupe." + key] = from.place;
  }

  void set_ms(const std::string& key, std::int64_t ms, const placed_property& from) {
    set(key, caf::config_value{caf::timespan{std::clamp(ms, -longest_ms, longest_ms) * 1'000'000}}, from);
  }

  /// The number that a key says. Says so, and takes the key for missing, if it is none.
  std::optional<std::int64_t> number_at(const std::string& key) {
    const auto* found = find(key);
    if (found == nullptr) return std::nullopt;
    const auto result = number(found->value);
    if (!result) {
      const bool has_comment = found->value.find('#') != std::string::npos;
      wrong(*found, has_comment ? "is not a whole number: a comment needs a line of its own" : "is not a whole number");
      return std::nullopt;
    }
    if (std::in_range<std::int32_t>(*result)) return result;
    wrong(*found, "is larger than any number that ZooKeeper takes here");
    return std::nullopt;
  }

  // ---- what becomes what

  void translate() {
    read_times();
    read_limits();
    read_four_letter_words();
    read_directory();
    read_servers();
    read_client_address();
    read_tls();
    read_http();
    take(translate_link_tls);
    take(translate_access);
    for (const auto& [key, one] : properties_) {
      if (used_.count(key) == 0) judge(one);
    }
  }

  void judge(const placed_property& one) {
    const auto rule = rule_for(one.key, one.value);
    if (rule.what == zoo_cfg_rule::verdict::refused) wrong(one, std::string(rule.why));
    if (rule.what == zoo_cfg_rule::verdict::ignored)
      remarks_.push_back(one.place + " is ignored: " + std::string(rule.why));
  }

  void read_times() {
    const auto tick = number_at("tickTime").value_or(default_tick_ms);
    group_["tick"] = caf::timespan{tick * 1'000'000};
    if (const auto* from = find("tickTime")) lines_.places["troupe.tick"] = from->place;
    if (const auto ticks = number_at("initLimit")) set_ms("init-timeout", *ticks * tick, *find("initLimit"));
    if (const auto ticks = number_at("syncLimit")) {
      const auto silence = *ticks * tick;
      set_ms("sync-timeout", silence, *find("syncLimit"));
      const auto ping = std::clamp<std::int64_t>(silence / pings_in_sync_limit, 1, longest_ping_ms);
      set_ms("ping-interval", ping, *find("syncLimit"));
    }
    for (const auto& [theirs, ours] :
         {std::pair{"minSessionTimeout", "min-session-timeout"}, std::pair{"maxSessionTimeout", "max-session-timeout"},
          std::pair{"znode.container.checkIntervalMs", "container-check-interval"}}) {
      const auto ms = number_at(theirs);
      if (ms && *ms != -1) set_ms(ours, *ms, *find(theirs));  // -1: the default
    }
  }

  void read_limits() {
    for (const auto& [theirs, ours] :
         {std::pair{"maxClientCnxns", "max-client-connections"}, std::pair{"maxCnxns", "max-connections"},
          std::pair{"globalOutstandingLimit", "max-outstanding"}, std::pair{"snapCount", "snapshot-distance"}}) {
      const auto count = number_at(theirs);
      const bool no_bound = std::string_view(theirs) == "maxCnxns" && count == 0;
      if (count && !no_bound) set(ours, caf::config_value{*count}, *find(theirs));
    }
    if (const auto bytes = number_at("jute.maxbuffer"))
      set("max-request-size", caf::config_value{std::to_string(*bytes) + "B"}, *find("jute.maxbuffer"));
  }

  void read_four_letter_words() {
    const auto* from = find("4lw.commands.whitelist");
    caf::config_value::list words;
    std::istringstream text(from != nullptr ? from->value : "srvr");  // ZooKeeper's default
    for (std::string word; std::getline(text, word, ',');) {
      word.erase(std::remove(word.begin(), word.end(), ' '), word.end());
      if (!word.empty()) words.emplace_back(word);
    }
    group_["four-letter-words"] = caf::config_value{std::move(words)};
    if (from != nullptr) lines_.places["troupe.four-letter-words"] = from->place;
  }

  void read_directory() {
    const auto* from = find("dataDir");
    if (from == nullptr || from->value.empty()) {
      errors_.push_back(file_.string() + ": dataDir is missing: say where the node keeps its data");
      return;
    }
    data_dir_ = anchored(from->value);
    set("data-dir", caf::config_value{(data_dir_ / "troupe").string()}, *from);
    if (const auto* log = find("dataLogDir"); log != nullptr && anchored(log->value) != data_dir_) {
      remarks_.push_back(log->place + " is ignored: log and state are both in " + (data_dir_ / "troupe").string() +
                         "; for a disk of its own, mount it at the folder `log` there");
    }
    // Whoever comes from ZooKeeper expects what is in there, not an empty tree.
    std::error_code ignored;
    const std::string ours = (data_dir_ / "troupe").string();
    if (fs::exists(data_dir_ / "version-2", ignored) && !fs::exists(ours, ignored)) {
      wrong(*from, "has data of ZooKeeper: take them over by 'troupe import --zookeeper=" + data_dir_.string() +
                       " --into=" + ours + "', or make that folder to begin without them");
    }
    const auto from_here = fs::absolute(from->value, ignored).lexically_normal();
    if (has_files_of_zookeeper(from_here) && !has_files_of_zookeeper(data_dir_) && !fs::exists(ours, ignored)) {
      wrong(*from,
            "Troupe looks for it beside this file, ZooKeeper where it is started: write dataDir=" + from_here.string());
    }
  }

  // ---- the ensemble

  void read_servers() {
    const auto* type = find("peerType");
    const auto* all = find("quorumListenOnAllIPs");
    std::map<std::int64_t, server_line> servers;
    const auto groups = read_groups();
    caf::config_value::list members;
    const placed_property* last = nullptr;
    for (const auto& [key, one] : properties_) {
      if (!key.starts_with("server.")) continue;
      used_.insert(key);
      const auto id = number(key.substr(std::string_view("server.").size()));
      const auto server = parse_server_line(one.value);
      if (!id || !server) {
        wrong(one, "is not like server.1=host:2888:3888, with :observer or ;2181 behind it");
        continue;
      }
      if (*id < 1 || *id > highest_id) {
        wrong(one, "servers have numbers from 1 to 255: give this one another, on all nodes and in its file myid");
        continue;
      }
      if (!server->rest.empty())
        remarks_.push_back(one.place + ": " + server->rest + " is ignored: a member has one address");
      dictionary member;
      member["id"] = caf::config_value{*id};
      member["address"] = caf::config_value{server->address.text()};
      member["role"] = caf::config_value{std::string(server->observer ? "observer" : "voter")};
      if (const auto weight = number_at("weight." + std::to_string(*id))) member["weight"] = caf::config_value{*weight};
      if (const auto group = groups.find(*id); group != groups.end())
        member["group"] = caf::config_value{group->second};
      members.emplace_back(std::move(member));
      servers[*id] = *server;
      last = &one;
    }
    if (members.empty()) return;
    // ZooKeeper runs a single server without a quorum port, unless standaloneEnabled=false lets it grow.
    const auto* enabled = find("standaloneEnabled");
    const bool standalone = members.size() == 1 && (enabled == nullptr || enabled->value != "false");
    if (!standalone) set("members", caf::config_value{std::move(members)}, *last);
    const auto id = read_myid(servers);
    const auto self = servers.find(id.value_or(0));
    if (self == servers.end()) return;  // an error already, or one for whoever looks for the id among the members
    self_ = self->second;
    if (!standalone && all != nullptr && all->value == "true")
      set("peer-address", caf::config_value{endpoint{"0.0.0.0", self_.address.port}.text()}, *all);
    if (type != nullptr && (type->value == "observer") != self_.observer) {
      wrong(*type, "but server." + std::to_string(*id) +
                       " says the opposite: end that line with :observer, or not, on all nodes");
    }
  }

  /// By the servers' numbers. One group of all is none.
  std::map<std::int64_t, std::int64_t> read_groups() {
    std::map<std::int64_t, std::int64_t> of;
    std::set<std::int64_t> groups;
    for (const auto& [key, one] : properties_) {
      if (!key.starts_with("group.")) continue;
      used_.insert(key);
      const auto group = number(key.substr(std::string_view("group.").size()));
      std::istringstream ids(one.value);
      for (std::string text; std::getline(ids, text, ':');) {
        const auto id = number(text);
        if (!group || !id)
          wrong(one, "is not like group.1=1:2:3, which lists the servers of a group");
        else if (!of.emplace(*id, *group).second)
          wrong(one, "has server " + text + ", which is in another group already");
      }
      if (group) groups.insert(*group);
    }
    if (groups.size() < 2) of.clear();
    return of;
  }

  std::optional<std::int64_t> read_myid(const std::map<std::int64_t, server_line>& servers) {
    const auto file = data_dir_ / "myid";
    std::error_code failed;
    if (servers.size() == 1 && !fs::exists(file, failed) && !failed) {  // ZooKeeper needs none for a server alone
      group_["id"] = caf::config_value{servers.begin()->first};
      return servers.begin()->first;
    }
    const auto bytes = read_configuration_file(file);
    if (!bytes.error.empty()) {
      errors_.push_back(bytes.error + "; it must hold the number of this node's server line");
      return std::nullopt;
    }
    std::istringstream text(plain_text(bytes.text));
    std::string word;
    text >> word;
    const auto id = number(word);
    if (!id) {
      errors_.push_back(file.string() + ": must hold the number of this node's server line, has \"" + word + "\"");
      return std::nullopt;
    }
    group_["id"] = caf::config_value{*id};
    lines_.places["troupe.id"] = file.string();
    return id;
  }

  void read_client_address() {
    const auto* port = find("clientPort");
    const auto* address = find("clientPortAddress");
    const auto said = number_at("clientPort");
    if (said && self_.client_port != 0 && *said != self_.client_port) {
      wrong(*port, "but this node's server line says " + std::to_string(self_.client_port) + ": remove one of them");
    }
    if (port == nullptr && self_.client_port == 0 && find("secureClientPort") == nullptr) {
      errors_.push_back(file_.string() + ": clientPort is missing: say where clients connect, such as clientPort=2181");
      return;
    }
    group_["client-port"] = caf::config_value{said.value_or(self_.client_port)};
    if (port != nullptr) lines_.places["troupe.client-port"] = port->place;
    // ZooKeeper's default: all addresses of the machine.
    const std::string host = address != nullptr ? address->value : self_.client_host.value_or("0.0.0.0");
    group_["client-address"] = caf::config_value{host};
    if (address != nullptr) lines_.places["troupe.client-address"] = address->place;
  }

  void read_tls() {
    const auto port = number_at("secureClientPort");
    if (!port) return;
    set("secure-client-port", caf::config_value{*port}, *find("secureClientPort"));
    const auto* address = find("secureClientPortAddress");
    group_["secure-client-address"] = caf::config_value{address != nullptr ? address->value : "0.0.0.0"};
    if (address != nullptr) lines_.places["troupe.secure-client-address"] = address->place;
    take(translate_tls);
  }

  void take(zoo_cfg_part (*translate)(const zoo_cfg_lookup&)) {
    const auto part = translate([this](const std::string& key) {
      const auto* one = find(key);
      return one != nullptr ? &one->value : nullptr;
    });
    for (const auto& one : part.settings) set(one.key, one.value, *find(one.from));
    for (const auto& one : part.wrong) wrong(*find(one.about), one.what);
    for (const auto& one : part.ignored) remarks_.push_back(find(one.about)->place + " is ignored: " + one.what);
  }

  /// ZooKeeper has the users of SASL from a flag of Java's, which no zoo.cfg shows.
  void check_sasl_users(const std::vector<std::string>& settings) {
    const bool has_users = std::any_of(settings.begin(), settings.end(),
                                       [](const std::string& one) { return one.starts_with("sasl-users="); });
    if (has_users) return;
    for (const auto& [key, one] : properties_) {
      if (key.starts_with("authProvider.") && one.value.ends_with(".SASLAuthenticationProvider"))
        wrong(one, "name the file with the users that java.security.auth.login.config named, by --set=sasl-users=FILE");
    }
  }

  /// One port for what ZooKeeper has two servers for. Like those, it is reached from everywhere unless the file says otherwise.
  void read_http() {
    const auto* provider = find("metricsProvider.className");
    const auto* metrics = find("metricsProvider.httpPort");
    const auto* metrics_host = find("metricsProvider.httpHost");
    const auto* admin = find("admin.serverPort");
    const auto* admin_host = find("admin.serverAddress");
    const auto* enabled = find("admin.enableServer");
    if (enabled != nullptr && enabled->value == "false") admin = nullptr;
    const bool for_prometheus = provider != nullptr && provider->value.ends_with(".PrometheusMetricsProvider");
    const auto* from = metrics != nullptr ? metrics : for_prometheus ? provider : admin;
    if (from == nullptr) {
      if (enabled != nullptr && enabled->value == "true")
        remarks_.push_back(enabled->place +
                           " is ignored: no port is opened that is not named: add admin.serverPort=8080");
      return;
    }
    constexpr std::int64_t default_metrics_port = 7000;  // ZooKeeper's
    const auto port = from == provider ? default_metrics_port : number_at(from->key);
    if (!port) return;
    set("http-port", caf::config_value{*port}, *from);
    const auto* host = from == admin ? admin_host : metrics_host;
    set("http-address", caf::config_value{host != nullptr ? host->value : "0.0.0.0"}, host != nullptr ? *host : *from);
    if (admin != nullptr && admin != from && admin->value != std::to_string(*port))
      remarks_.push_back(admin->place + " is ignored: the admin commands are at port " + std::to_string(*port) +
                         ", too");
  }

  const fs::path file_;
  node_actor_config& caf_;
  std::map<std::string, placed_property> properties_;
  std::set<std::string> used_;  ///< keys that somebody has asked for
  fs::path data_dir_;           ///< ZooKeeper's
  server_line self_;
  dictionary group_;
  key_lines lines_;
  std::vector<std::string> errors_;
  std::vector<std::string> remarks_;
};

}  // namespace

zoo_cfg_result load_zoo_cfg(const fs::path& file, node_actor_config& caf, const std::vector<std::string>& settings) {
  return translator{file, caf}.run(settings);
}

}  // namespace troupe
