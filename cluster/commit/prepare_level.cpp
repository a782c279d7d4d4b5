/// The leader's side of the feature level (schema/levels.hpp): where a new ensemble begins, and `troupe raise-feature-level`.

#include "cluster/commit/preparation.hpp"
#include "schema/flat_message.hpp"
#include "schema/orders.capnp.h"

namespace troupe::commit {

/// Every leader of the release before has raised its tree to the base level. So a tree below that level is new, imported or much
/// older, and has no release to go back to.
void preparation::raise_level(std::int64_t now_ms, std::vector<prepared>& out) {
  if (pending_.level() < base_level) propose_level(allowed_level, now_ms, out);
}

/// The answer follows the transaction in the leader's order, so the operator gets it only after the commit.
void preparation::raise_level_on_request(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  if (auto error = check_session(request); error != zk::err::ok) return answer(request, error, out);
  if (!is_operator(request)) return answer(request, zk::err::no_auth, out);
  // The offer does not count a joining member yet, which may run the release before.
  const auto offer = ensemble.changing ? level_offer{.obstacle = "a membership change is in progress"} : offered_level;
  capnp::MallocMessageBuilder message;
  auto reply = message.initRoot<wire::FeatureLevelAnswer>();
  reply.setBefore(pending_.level());
  propose_level(offer.level, now_ms, out);
  reply.setNow(pending_.level());
  // At the highest level of this release, the only obstacle that matters is that other members know a higher one.
  if (pending_.level() < known_level || offer.level == known_level) reply.setObstacle(offer.obstacle.c_str());
  answer(request, zk::err::ok, out, std::string(wire::flatten(message).view()));
}

void preparation::propose_level(level_t level, std::int64_t now_ms, std::vector<prepared>& out) {
  if (is_held_ || level <= pending_.level()) return;
  txn_.clear();
  pending_.begin();
  pending_.raise_level(level);
  txn_.changes.push_back({change_draft::kind::raise_level, zk::op::notification, {}, {}, {}, 0, level});
  propose({}, now_ms, false, out);
}

}  // namespace troupe::commit
