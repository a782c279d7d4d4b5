#pragma once
/// What a node has found out about certificates, for the threads that show it.

#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "cluster/status/tls_report.hpp"

namespace troupe {

/// The connected clients whose certificates expire soon.
struct expiring_clients {
  static constexpr std::size_t max_listed = 100;
  using certificate = std::pair<std::int64_t, std::string>;  ///< the expiry in seconds since 1970, and the identity

  std::uint64_t connections = 0;
  std::map<certificate, std::uint64_t> listed;  ///< the connections of those certificates that expire first

  void add_listed(const certificate& one, std::uint64_t count) {
    listed[one] += count;
    if (listed.size() > max_listed) listed.erase(std::prev(listed.end()));
  }
};

class tls_board {
 public:
  void set_files(status::tls_report now) {
    const std::lock_guard lock(mutex_);
    of_files_ = std::move(now);
  }
  /// `gateway` identifies the caller.
  void set_clients(const void* gateway, expiring_clients now) {
    const std::lock_guard lock(mutex_);
    of_gateways_[gateway] = std::move(now);
  }

  status::tls_report report() const {
    const std::lock_guard lock(mutex_);
    auto all = of_files_;
    for (const auto& [gateway, clients] : of_gateways_) all.expiring_clients += clients.connections;
    return all;
  }
  /// Only a superuser may see the identities.
  expiring_clients clients() const {
    const std::lock_guard lock(mutex_);
    expiring_clients all;
    for (const auto& [gateway, clients] : of_gateways_) {
      all.connections += clients.connections;
      for (const auto& [certificate, count] : clients.listed) all.add_listed(certificate, count);
    }
    return all;
  }

 private:
  mutable std::mutex mutex_;
  status::tls_report of_files_;
  std::map<const void*, expiring_clients> of_gateways_;
};

}  // namespace troupe
