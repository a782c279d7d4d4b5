#pragma once
/// A worker keeps renewing the lease of its timeline (repository/heads.hpp). That shows to `recover` that nodes are alive which it cannot
/// reach, and to every reader that an idle ensemble has not been succeeded by its clone.
///
/// The functions throw persistence::storage_error if the repository or the data directory fails.

#include <cstdint>

#include "cluster/members/membership.hpp"
#include "persistence/backup/worker/task.hpp"

namespace troupe::backup {

/// Between the listing checks, and between the renewals, of an ensemble without transactions.
inline constexpr std::int64_t idle_interval_ms = 120'000;

member_addresses addresses_of(const zab::membership&);

std::int64_t lease_renewal_interval_ms(std::int64_t archive_every_ms);

/// The lease outlasts one failed renewal and the move of the work to another node.
std::int64_t lease_duration_ms(std::int64_t renewal_interval_ms);

class lease_renewal final : public task {
 public:
  struct request {
    node_files node;
    std::uint64_t repository_id = 0;  ///< is checked first, unless it is 0
    std::uint64_t token = 0;
    series_id series = 0;
    std::int64_t duration_ms = 0;
    member_addresses members{};
  };

  explicit lease_renewal(request wanted) : request_(std::move(wanted)) {}
  std::int64_t duration_ms() const { return request_.duration_ms; }

 private:
  bool step(task_host&) override;

  request request_;
};

void write_lease(task_host&, const lease_renewal::request&);
/// For a series that has no lease: writes the first one. False if another worker claims the series at the same time.
bool claim_lease(task_host&, const lease_renewal::request&);

struct lease_term {
  std::int64_t written_ms = 0;
  std::int64_t expires_ms = 0;
  member_addresses watched{};

  bool operator==(const lease_term&) const = default;
};
/// The lease that lasts longest. Of several, only those count that have the address of a `watched` member, because the others are of
/// other ensembles. The times are 0 if there is no readable lease.
lease_term read_lease_term(const store&, const member_addresses& watched);

}  // namespace troupe::backup
