#pragma once
/// The Kerberos actor: checks clients' tokens on a thread of its own, because that reads the keytab and writes the
/// replay cache.
///
/// Takes   commit::kerberos_step (commit), whose authenticator limits how many wait
/// Sends   the same step with its result -> commit
/// Dies    with the node.

#include "actors/config/credentials.hpp"
#include "actors/io/event_based_actor.hpp"
#include "actors/kerberos/acceptor.hpp"
#include "actors/node/context.hpp"

namespace troupe::actors {

class kerberos_actor : public io::event_based_actor {
 public:
  kerberos_actor(caf::actor_config&, context_ptr, const sasl_credentials&);
  caf::behavior make_behavior() override;
  const char* name() const override { return "kerberos"; }

 private:
  context_ptr ctx_;
  kerberos::acceptor acceptor_;
  kerberos::identity_rules rules_;
};

}  // namespace troupe::actors
