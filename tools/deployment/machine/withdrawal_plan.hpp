#pragma once
/// Decides whether new files withdraw access, and which deployment the ensemble then stores (cluster/doors/withdrawal.hpp).

#include <string>

#include "cluster/doors/withdrawal.hpp"
#include "tools/deployment/machine/apply_plan.hpp"

namespace troupe::tools::deployment {

/// The exit code of `troupe apply --finish` if the ensemble's feature level is too low to store a withdrawal.
inline constexpr int exit_of_unstored_withdrawal = 3;

/// What in the new files may lock somebody out, such as "the key client-port". Going back would let them in again. Empty if nothing does.
std::string access_withdrawal(const file_set& installed, const file_set& wanted);

/// The machine's last withdrawal, once a deployment has ended. `narrowed_after` is the entry that the machine had before its last step
/// that withdrew access, or empty. `stored` is the ensemble's withdrawal, or empty.
std::string ended_withdrawal(const doors::deployed_history&, const std::string& narrowed_after,
                             const std::string& stored);

}  // namespace troupe::tools::deployment
