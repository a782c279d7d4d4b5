#pragma once
/// Which level the members of the ensemble allow (schema/levels.hpp), as one of them sees it: each tells it when it links.

#include <string>
#include <vector>

#include "schema/ids.hpp"
#include "schema/levels.hpp"

namespace troupe::commit {

/// What a node says of itself.
struct release_level {
  level_t known = first_level;  ///< the highest that its release knows
  level_t highest = 0;          ///< its operator holds the ensemble back there; 0: does not
};

/// What a leader can give to an operator who asks for a higher level.
struct level_offer {
  level_t level = first_level;
  std::string obstacle{};  ///< why it is not the highest level that a member knows; empty: it is
};

class roll_call {
 public:
  /// `members`: everybody, also ourselves.
  roll_call(node_id self, release_level own, const std::vector<node_id>& members);

  /// Others belong to the ensemble from now on.
  void set_members(const std::vector<node_id>&);
  void came(node_id, release_level);
  void left(node_id);

  /// What everybody allows. The first one while a member is missing: it may come back with an older release.
  level_t allowed() const;
  /// What the members that are linked allow: the founders of a new ensemble need not wait for the others.
  level_t allowed_by_present() const;
  /// Who stands in the way of `wanted`, and why, for the log. Empty: nobody.
  std::string obstacle(level_t wanted) const;
  level_offer offer() const;

 private:
  struct member {
    node_id id;
    bool here;
    release_level says;
  };
  std::vector<member> members_;  ///< ourselves first
  std::vector<member> others_;   ///< that are linked, and no members
};

}  // namespace troupe::commit
