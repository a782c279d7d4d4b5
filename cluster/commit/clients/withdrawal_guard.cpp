#include "cluster/commit/clients/withdrawal_guard.hpp"

#include <utility>

#include "cluster/commit/withdrawal_request.hpp"

namespace troupe::commit {

withdrawal_guard::withdrawal_guard(doors::deployed_history history, const service_state& service,
                                   const node_clock& clock, const replica& state, connection_table& connections,
                                   write_submitter& writes)
    : service_(service),
      clock_(clock),
      replica_(state),
      connections_(connections),
      writes_(writes),
      history_(std::move(history)),
      stored_(stored_in_tree()),
      state_(doors::judge_withdrawal(history_, stored_)),
      next_stored_(doors::with_own_withdrawal(history_, stored_)) {}

std::string_view withdrawal_guard::stored_in_tree() const {
  const auto& db = replica_.db();
  const bool is_deployed = !history_.entries.empty() || history_.is_unreadable;
  const auto* node = is_deployed && db.level() >= doors::withdrawal_level ? db.find(doors::withdrawal_path) : nullptr;
  return node != nullptr ? db.data_of(*node) : std::string_view();
}

void withdrawal_guard::on_history(doors::deployed_history history, effects& fx) {
  history_ = std::move(history);
  judge(fx);
}

void withdrawal_guard::on_tree_changed(effects& fx) {
  if (stored_in_tree() != stored_) judge(fx);
}

void withdrawal_guard::judge(effects& fx) {
  stored_ = stored_in_tree();
  state_ = doors::judge_withdrawal(history_, stored_);
  next_stored_ = doors::with_own_withdrawal(history_, stored_);
  if (state_.is_missed) connections_.close_all(fx);
}

void withdrawal_guard::submit_if_due(effects& fx) {
  constexpr std::int64_t repeat_ms = 1'000;
  if (!next_stored_ || service_.current_role == role::looking || service_.mirrors) return;
  if (replica_.db().level() < doors::withdrawal_level || clock_.uptime_ms() < next_submit_ms_) return;
  next_submit_ms_ = clock_.uptime_ms() + repeat_ms;
  std::string body;
  jute::writer record(body);
  record.ustring(stored_);
  record.ustring(*next_stored_);
  writes_.submit_own(withdrawal_op, body, fx);
}

}  // namespace troupe::commit
