#pragma once
/// The limits of one tenant, and their text in the znode that holds the limits set at run time.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::commit {

/// Only a superuser can create a child of /zookeeper/config, whichever release leads.
inline constexpr std::string_view limits_path = "/zookeeper/config/limits";
inline constexpr std::size_t max_tenants = 1'000;  ///< in the configuration, and again in the znode
inline constexpr std::uint64_t max_limit_value = 1'000'000'000'000;

/// The clients of failed nodes bring their watches and locks along, up to this multiple of the limits on watches and connections.
inline constexpr std::uint64_t failover_factor = 4;

/// Each node applies these to its own clients. 0 means no limit.
struct tenant_limit {
  /// An identity ("digest:USER", "digest:USER:HASH", "sasl:NAME", "x509:SUBJECT"), addresses ("ip:10.0.0.0/8"), or a
  /// subtree ("/app").
  std::string tenant{};
  std::uint64_t requests = 0;  ///< per second
  std::uint64_t bytes = 0;     ///< per second, of requests and of the replies to reads
  std::uint64_t watches = 0;
  std::uint64_t connections = 0;

  bool is_subtree() const { return tenant.starts_with('/'); }
  bool operator==(const tenant_limit&) const = default;
};

using tenant_limits = std::vector<tenant_limit>;

/// Why the limit is invalid; empty if it is valid.
std::string problem_of(const tenant_limit&);

/// Replaces the entry of the same tenant, or appends one.
void put_limit(tenant_limits&, tenant_limit);

/// One line for each tenant, such as "requests=100 watches=5 tenant=digest:ann". The name is last: it may contain spaces.
std::string limits_text(const tenant_limits&);

struct parsed_limits {
  tenant_limits limits;
  std::string problem;  ///< of the first invalid line; all valid lines are in `limits`
};
parsed_limits parse_limits(std::string_view text);

}  // namespace troupe::commit
