/// The leader's side of storing a withdrawal of access (cluster/doors/withdrawal.hpp).

#include "cluster/commit/preparation.hpp"
#include "cluster/doors/withdrawal.hpp"

namespace troupe::commit {

/// The node repeats its request until it sees the effect, so a request that is outdated or too early is only ignored.
void preparation::store_withdrawal(const request_view& request, std::int64_t now_ms, std::vector<prepared>& out) {
  using doors::withdrawal_path;
  jute::reader body(request.body);
  const auto seen = body.ustring();
  const auto next = body.ustring();
  const bool exists = pending_.look(withdrawal_path).exists;
  const auto stored = exists ? pending_.data_of(withdrawal_path, txn_) : std::string_view();
  if (!body.done() || is_held_ || pending_.level() < doors::withdrawal_level || stored != seen)
    return answer(request, zk::err::ok, out);
  pending_.begin();
  const auto kept = txn_.keep(std::string(next));
  if (exists)
    set_own_znode(withdrawal_path, kept);
  else
    create_own_znode(withdrawal_path, kept, {{zk::perm::read, {"world", "anyone"}}});
  propose({}, now_ms, false, out);
}

}  // namespace troupe::commit
