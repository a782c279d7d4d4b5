#pragma once
/// How a handler reaches a fixed path, whatever chroot its caller has.

#include "cluster/extension/request_type.hpp"

namespace troupe::extension {

/// A second base of the contexts that a node gives to handlers. Nodes of earlier releases lack it, so plug-ins find it by dynamic_cast.
class has_chroot {
 public:
  virtual request_context& whole_tree() = 0;

 protected:
  ~has_chroot() = default;
};

/// The same request, with paths that begin at the root of the ensemble. ACLs and limits still apply.
inline request_context& without_chroot(request_context& tree) {
  if (auto* chrooted = dynamic_cast<has_chroot*>(&tree)) return chrooted->whole_tree();
  throw request_failed(zk::err::unimplemented, "without_chroot needs a node of release 0.6 or later");
}

}  // namespace troupe::extension
