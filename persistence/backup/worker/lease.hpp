#pragma once
/// The file `lease.json` shows that an ensemble is still using the repository. The lease tells a clone or a restore drill, which runs
/// beside the original ensemble, from a rollback, a move or a restore, which replaces it. Release 0.2 neither writes nor reads the file.
///
/// The lease names its holder by a random token, which the nodes share in their archive state. A copy of a data directory does not
/// inherit the token (persistence/backup/ownership/archive_file.hpp), so a clone has to wait until the lease expires. If the lease is renewed instead,
/// the clone stays refused, even when the original ensemble has an outage.
///
/// An expired lease shows only that its holder does not run now. So it also has the holder's addresses, and a copy of that ensemble on
/// other machines never takes it by itself, even after a recovery.
///
/// The functions throw persistence::storage_error if the repository or the data directory fails.

#include <cstdint>

#include "cluster/members/membership.hpp"
#include "persistence/backup/ownership/admission.hpp"
#include "persistence/backup/worker/task.hpp"

namespace troupe::backup {

inline constexpr auto lease_name = "lease.json";
/// Begins the name of a timeline that `troupe recover` has started.
inline constexpr auto recovered_prefix = "recovered-";

/// Between the listing checks, and between the renewals, of an ensemble without transactions.
inline constexpr std::int64_t idle_interval_ms = 120'000;

/// "ID=HOST:PORT" for each member that has an address. A loopback address is the same on a clone, and a standalone node has none.
/// So these entries end in this machine's host name.
using member_addresses = std::vector<std::string>;
member_addresses addresses_of(const zab::membership&);

std::int64_t lease_renewal_interval_ms(std::int64_t archive_every_ms);

/// The lease outlasts one failed renewal and the move of the work to another node.
std::int64_t lease_duration_ms(std::int64_t renewal_interval_ms);

class lease_renewal final : public task {
 public:
  /// `repository_id` is checked first, unless it is 0.
  lease_renewal(node_files node, std::uint64_t repository_id, std::uint64_t token, series_id series,
                std::int64_t duration_ms, member_addresses addresses = {})
      : node_(std::move(node)),
        repository_id_(repository_id),
        token_(token),
        series_(series),
        duration_ms_(duration_ms),
        addresses_(std::move(addresses)) {}

 private:
  bool step(task_host&) override;

  node_files node_;
  std::uint64_t repository_id_;
  std::uint64_t token_;
  series_id series_;
  std::int64_t duration_ms_;
  member_addresses addresses_;
};

struct lease_term {
  std::int64_t written_ms = 0;
  std::int64_t expires_ms = 0;

  bool operator==(const lease_term&) const = default;
};
/// Whoever holds the lease. All 0 if there is no readable lease.
lease_term read_lease_term(const store&);

/// What a writer knows of the ensemble that used the repository before it.
struct foreign_lease {
  bool exists = false;
  std::int64_t remaining_ms = 0;      ///< 0: the lease has expired, or there is none
  bool renewed = false;               ///< both ensembles have run at the same time
  rival_lease rival{};                ///< for archive_state::rival
  member_addresses other_machines{};  ///< the holder's, if the writer is a copy of it that shares none of them

  /// Throws lease_renewed, with the remedies, if only the operator can give the repository to the writer.
  void require_no_other_owner() const;
};

struct lease_claim {
  std::string timeline;
  bool continues = false;  ///< the writer's history is that of the repository
  std::optional<series_id> forked_from{};
  bool has_epoch_ids = false;  ///< so no worker of its ensemble writes a lease without a token any more
  member_addresses addresses{};
};
lease_claim claim_of(const admission&, const contents&, member_addresses);

foreign_lease check_foreign_lease(const store&, const lease_claim&, const archive_state& known, std::int64_t now_ms);

/// For a writer that does not take the lease. Transactions of an epoch that the repository has are its owner's, whoever copies them.
bool needs_lease(const admission&);

/// After a take-over: replaces the expired lease, which would keep the workers of the new owner refused.
/// Ensembles that remember another rival than `overruled` stay refused.
void end_foreign_lease(store&, const std::string& timeline, const rival_lease& overruled, std::int64_t now_ms);

}  // namespace troupe::backup
