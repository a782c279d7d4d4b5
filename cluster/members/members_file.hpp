#pragma once
/// `members` in one node's configuration file, and whether the operator has edited it (the key members-from-file).

#include <optional>
#include <string>
#include <vector>

#include "cluster/members/addresses.hpp"

namespace troupe::members {

struct members_file {
  node_id node = 0;
  zab::membership listed{};  ///< Empty: the ensemble does not follow this file.
  bool edited = false;       ///< The list has changed, and the membership has not been equal to it since.
};

bool could_be_same_address(const endpoint&, const endpoint&);
/// Compares ids, weights and groups of all members that are not observers.
bool has_same_voters(const zab::membership&, const zab::membership&);
/// Also compares the observers. Addresses may differ from file to file.
bool has_same_members(const zab::membership&, const zab::membership&);

/// A file can also differ from the membership because `troupe member` has changed the latter, or because an earlier release has
/// ignored the file. Only an edit may change the membership, so a node keeps a fingerprint of its list across restarts.
class edit_detector {
 public:
  /// `stored`: the last result of `take_fingerprint`. Without one, the file counts as not edited.
  edit_detector(node_id self, zab::membership listed, const std::optional<std::string>& stored);

  void on_reload(zab::membership listed);
  /// Only for a node that has a leader, because the membership of any other node may be outdated.
  void on_membership(const zab::membership&);

  const members_file& file() const { return file_; }
  /// Nothing if the stored fingerprint is up to date. That of an edited file is empty.
  std::optional<std::string> take_fingerprint();

 private:
  members_file file_;
  std::string fingerprint_;
  std::optional<std::string> stored_;
};

}  // namespace troupe::members
