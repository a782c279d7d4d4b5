#include "tools/migration/stopped_servers.hpp"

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

}  // namespace troupe::migration
