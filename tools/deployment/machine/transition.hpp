#pragma once
/// The first of two rounds, for a change after which a node could not work with the nodes that do not have it yet.
///
/// In the transition a node has its new files, but also accepts what its installed files accept. So it works with nodes before and
/// after the change. The transition from a transition is the same transition, which lets an interrupted run go on.

#include <string>
#include <vector>

namespace troupe::tools::deployment {

/// What the nodes of an ensemble must agree on, as one node's files have it.
struct shared_access {
  std::string secret{};         ///< the content of `peer-secret`; empty without that key
  std::string alternative{};    ///< the content of `peer-secret-alternative`
  bool derives_secret = false;  ///< from a section of a JAAS file
  bool requires_secret = false;
  bool has_tls = false;
  bool requires_tls = false;
  std::vector<std::string> backup_keys{};  ///< the first one encrypts
  bool waives_secret = false;              ///< the files have `peer-secret-required = false`, and no secret

  bool operator==(const shared_access&) const = default;
};

struct transition {
  shared_access access{};         ///< equal to the wanted one if this machine needs no transition
  bool lacks_backup_key = false;  ///< the installed files cannot read what the new files would write
  std::string manual_steps{};     ///< for a change that no transition covers
  bool drops_secret = false;      ///< the new files lack the required secret, and do not waive it
};

transition plan_transition(const shared_access& installed, const shared_access& wanted);

}  // namespace troupe::tools::deployment
