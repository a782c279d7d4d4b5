#pragma once
/// The file `lease.json` shows that an ensemble is still using the repository. The lease tells a restore drill, which runs beside the
/// original ensemble, from a restore that replaces it. Release 0.2 neither writes nor reads the file.
///
/// A node of a restored ensemble copies the first running lease that it finds to DATA-DIR/foreign-lease, which is replaced atomically.
/// Any later renewal differs from that copy, so a drill stays refused even when the original ensemble has an outage.
///
/// The functions throw persistence::storage_error if the repository or the data directory fails.

#include <cstdint>

#include "persistence/backup/worker/task.hpp"

namespace troupe::backup {

inline constexpr auto lease_name = "lease.json";

/// Between the listing checks, and between the renewals, of an ensemble without transactions.
inline constexpr std::int64_t idle_interval_ms = 120'000;

std::int64_t lease_renewal_interval_ms(std::int64_t archive_every_ms);

/// The lease outlasts one failed renewal and the move of the work to another node.
std::int64_t lease_duration_ms(std::int64_t renewal_interval_ms);

class lease_renewal final : public task {
 public:
  /// `repository_id` is checked first, unless it is 0.
  lease_renewal(node_files node, std::uint64_t repository_id, std::int64_t duration_ms)
      : node_(std::move(node)), repository_id_(repository_id), duration_ms_(duration_ms) {}

 private:
  bool step(task_host&) override;

  node_files node_;
  std::uint64_t repository_id_;
  std::int64_t duration_ms_;
};

/// What a restored or recovered node knows of the ensemble that used the repository before it.
struct foreign_lease {
  std::int64_t remaining_ms = 0;  ///< 0: the lease has expired, or there is none
  bool remembered = false;        ///< the node has a copy of an earlier lease
  bool renewed = false;           ///< since that copy: both ensembles have run at the same time

  /// Throws persistence::storage_error, with the remedies, if the lease was renewed.
  void require_not_renewed() const;
};

/// On the medium `remember`, if given, the node keeps a copy of a running lease unless it has one. `refused`: the node's ensemble cannot have written
/// the lease, whatever its timeline.
foreign_lease check_foreign_lease(const store&, const node_files&, std::int64_t now_ms, persistence::medium* remember,
                                  bool refused = false);

}  // namespace troupe::backup
