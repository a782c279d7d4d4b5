#include "tools/migration/stopped_servers.hpp"

#include <algorithm>

#include "base/hex.hpp"
#include "tools/migration/running_server.hpp"

namespace troupe::migration {

stopped_servers::stopped_servers(std::vector<zookeeper::server_files> servers) : servers_(std::move(servers)) {
  fingerprints_.reserve(servers_.size());
  for (const auto& files : servers_) {
    fingerprints_.push_back(fingerprint_of_log(files));
    if (const auto sign = sign_of_local_server(files); !sign.empty()) throw still_running(sign);
  }
}

void stopped_servers::confirm(const std::vector<endpoint>& addresses) const {
  if (const auto sign = sign_of_listener(addresses); !sign.empty()) throw still_running(sign);
  for (std::size_t i = 0; i < servers_.size(); ++i)
    if (fingerprint_of_log(servers_[i]) != fingerprints_[i])
      throw still_running("the transaction log of " + servers_[i].data.string() + " changed while it was read");
}

member_list members_in(const zookeeper::image& tree) {
  const auto found = tree.nodes.find("/zookeeper/config");
  return found == tree.nodes.end() ? member_list{} : parse_member_list(found->second.data);
}

std::size_t count_voters(const std::vector<zookeeper::server_history>& servers, const member_list& members) {
  const auto votes = [&](const zookeeper::server_history& server) {
    if (!server.id) return members.voters() == members.servers.size();
    const auto found = members.servers.find(*server.id);
    return found != members.servers.end() && !found->second.observer;
  };
  return static_cast<std::size_t>(std::ranges::count_if(servers, votes));
}

bool covers_every_quorum(const std::vector<zookeeper::server_history>& servers, const member_list& members) {
  const auto given = count_voters(servers, members);
  return members.has_groups ? given >= members.voters() : 2 * given > members.voters();
}

std::string describe_histories(const std::vector<zookeeper::server_history>& servers) {
  std::string text;
  for (const auto& server : servers)
    text += server.files.data.string() + ": epoch " + std::to_string(server.epochs.current) + ", last zxid " +
            to_hex(server.last_zxid) + (text.empty() ? " (the newest history)\n" : "\n");
  return text;
}

}  // namespace troupe::migration
