#include "actors/admin/node_view.hpp"

#include <spdlog/fmt/fmt.h>
#include <sys/utsname.h>
#include <ctime>

#include "cluster/members/member_lines.hpp"

namespace troupe::admin {

std::string node_view::mode() const {
  if (stats.read_only) return "read-only";
  if (!has_leader()) return "looking";
  if (leads()) return stats.members.is_standalone() ? "standalone" : "leader";
  return stats.members.is_observer() ? "observer" : "follower";
}

namespace {

void set_entry(std::vector<conf_entry>& entries, std::string_view key, std::int64_t value) {
  for (auto& entry : entries)
    if (entry.key == key) entry.value = value;
}

}  // namespace

conf_report node_view::reconfigured_conf() const {
  auto conf = config.conf;
  const auto own = stats.members.own_addresses();
  if (own.clients.port != 0) set_entry(conf.entries, "clientPort", own.clients.port);
  if (!own.peers) return conf;
  set_entry(conf.ensemble_entries, "electionPort", own.peers->port);
  set_entry(conf.ensemble_entries, "quorumPort", own.peers->port);
  set_entry(conf.ensemble_entries, "peerType", stats.members.is_observer() ? 1 : 0);
  conf.members = stats.members.get();
  if (stats.members.is_standalone()) conf.members.reset();
  return conf;
}

conf_report node_view::current_conf() const {
  auto conf = reconfigured_conf();
  for (const auto& entry : std::exchange(conf.entries, {})) {
    conf.entries.push_back(entry);
    if (entry.key == "dataDir") conf.entries.push_back({"dataDirSize", static_cast<std::int64_t>(stats.state_size)});
    if (entry.key == "dataLogDir") conf.entries.push_back({"dataLogSize", static_cast<std::int64_t>(stats.log_size)});
  }
  return conf;
}

double average_latency_ms(const client_numbers& clients) {
  const std::uint64_t count = clients.latency_count;
  return count != 0 ? static_cast<double>(clients.latency_sum_us) / 1000.0 / static_cast<double>(count) : 0;
}

std::uint64_t min_latency_ms(const client_numbers& clients) {
  return clients.latency_count != 0 ? clients.latency_min_us / 1000 : 0;
}

std::uint64_t max_latency_ms(const client_numbers& clients) { return clients.latency_max_us / 1000; }

/// Clients parse the time, so it has ZooKeeper's format. The compiler gives UTC under SOURCE_DATE_EPOCH, and otherwise its local time.
std::string version_text() {
  std::tm built{};
  ::strptime(__DATE__, "%b %d %Y", &built);
  return fmt::format("3.9.0-troupe, built on {}-{:02}-{:02} {:.5} UTC", built.tm_year + 1900, built.tm_mon + 1,
                     built.tm_mday, __TIME__);
}

std::string conf_text(const conf_report& conf) {
  std::string text;
  for (const auto& entry : conf.reported_entries())
    std::visit([&](const auto& value) { text += fmt::format("{}={}\n", entry.key, value); }, entry.value);
  if (conf.members) text += "membership: \n" + members::to_config(*conf.members);
  return text;
}

std::vector<std::pair<std::string, std::string>> environment() {
  utsname system{};
  ::uname(&system);
  return {{"zookeeper.version", version_text()},
          {"host.name", system.nodename},
          {"os.name", system.sysname},
          {"os.arch", system.machine},
          {"os.version", system.release}};
}

}  // namespace troupe::admin
