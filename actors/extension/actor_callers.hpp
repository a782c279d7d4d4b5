#pragma once
/// The options `callers` and `callers-chroot` of a custom actor: who may ask it, and with which chroot.

#include <map>
#include <string>
#include <string_view>

#include "cluster/tree/acl.hpp"

namespace troupe {

class actor_callers {
 public:
  actor_callers() = default;
  /// Throws std::runtime_error, which names the option.
  explicit actor_callers(const std::map<std::string, std::string>& options);

  bool are_named() const { return named_ != nullptr; }
  /// Empty: none.
  const std::string& chroot() const { return chroot_; }

  /// Throws extension::request_failed unless the client is a superuser, or one of `callers`.
  void require_caller(const std::string& actor, const tree::credentials&) const;
  /// Throws extension::request_failed if the client has another chroot. Only the view knows which bytes of a question are paths, so
  /// the node cannot translate them.
  void require_chroot(const std::string& actor, std::string_view of_client) const;

 private:
  tree::acl_ref named_;  ///< It gives READ to each of `callers`. Null without that option.
  std::string chroot_;
};

/// Whether no ACL restricts this client.
bool is_exempt_from_acls(const tree::credentials&);

}  // namespace troupe
