#pragma once
/// What a starting node does with the files that it finds, before it opens its stores. Pure.

#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/storage.hpp"

namespace troupe::persistence {

/// Only its configuration file lets a former voter decide alone. With `members` missing or cut short, it would lead itself into a
/// new epoch, and overwrite what the others have acknowledged since.
class lone_voter_refusal : public storage_error {
 public:
  using storage_error::storage_error;
};

struct opening_plan {
  bool has_data = false;         ///< the node keeps it
  bool writes_identity = false;  ///< also again: that the file can be read does not say that it is on the disk
  bool takes_from_member = false;
  bool releases_origin = false;    ///< no other voter has got this data
  std::string reason_to_repair{};  ///< the stores are set aside; empty: nothing is known against them
  std::vector<const char*> more_to_set_aside{};
};

/// Throws storage_error if the node must not start.
opening_plan plan_opening(const directory_state&, const storage_settings&);
/// The same, after it has refused the remains of an interrupted or misplaced restore. For that it reads the volume.
opening_plan check_and_plan(const directory_state&, const storage_settings&, volume&);

}  // namespace troupe::persistence
