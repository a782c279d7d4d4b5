#pragma once
/// The sessions whose connection the leader has closed because a delete or a lock came after a refused write.
///
/// Other threads of such a client retry the refused write, so it would come first on the next connection too, and the delete or lock
/// would never be applied. The leader therefore stops giving these sessions CONNECTIONLOSS (prepare_room.cpp). It applies their small
/// writes from the reserve, and for a while it answers their other writes with an ordinary error, which deletes and locks may follow.
///
/// The leader does not know local sessions, so those are never listed.

#include <cstdint>
#include <cstdlib>
#include <map>

#include "schema/ids.hpp"

namespace troupe::commit {

class blocked_sessions {
 public:
  /// Longer than a reconnect takes. It is limited because some applications do not retry after an ordinary error.
  static constexpr std::int64_t error_period_ms = 10'000;

  void add(session_id session, std::int64_t now_ms) {
    now_ms_ = now_ms;
    if (session != 0) blocked_at_ms_[session] = now_ms;
  }
  bool contains(session_id session) const { return blocked_at_ms_.contains(session); }
  bool gets_errors(session_id session) const {
    const auto found = blocked_at_ms_.find(session);
    return found != blocked_at_ms_.end() && is_recent(found->second);
  }
  /// A session stays listed until the ensemble has room and the session's period of errors is over.
  void on_tick(std::int64_t now_ms, bool has_room) {
    now_ms_ = now_ms;
    if (has_room) std::erase_if(blocked_at_ms_, [this](const auto& entry) { return !is_recent(entry.second); });
  }
  void erase(session_id session) { blocked_at_ms_.erase(session); }
  void clear() { blocked_at_ms_.clear(); }

 private:
  /// The wall clock may go back.
  bool is_recent(std::int64_t at_ms) const { return std::abs(now_ms_ - at_ms) < error_period_ms; }

  std::map<session_id, std::int64_t> blocked_at_ms_;
  std::int64_t now_ms_ = 0;
};

}  // namespace troupe::commit
