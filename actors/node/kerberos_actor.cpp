#include "actors/node/kerberos_actor.hpp"

#include <stdexcept>
#include <utility>

#include "cluster/commit/kerberos_step.hpp"

namespace troupe::actors {

kerberos_actor::kerberos_actor(caf::actor_config& cfg, context_ptr ctx, const sasl_credentials& server)
    : io::event_based_actor(cfg),
      ctx_(std::move(ctx)),
      acceptor_(server.keytab, server.principal, ctx_->config.data_dir / "kerberos-replay-cache"),
      rules_(identity_rules_of(ctx_->config, server)) {}

caf::behavior kerberos_actor::make_behavior() {
  stop_node_on_exception(this, ctx_, "kerberos");
  return {
      [this](boxed<commit::kerberos_step>& step) {
        try {
          auto accepted = acceptor_.accept(step->state, step->token);
          step->reply = std::move(accepted.reply);
          if (!accepted.principal.empty()) step->identity = rules_.identity_of(accepted.principal);
        } catch (const std::runtime_error& refusal) {
          step->error = refusal.what();
        }
        send(ctx_->commit, std::move(step));
      },
  };
}

}  // namespace troupe::actors
