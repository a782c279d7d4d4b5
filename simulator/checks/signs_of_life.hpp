#pragma once
/// When a leader last heard of each session, on its own clock.

#include <cstdint>
#include <map>

#include "schema/ids.hpp"

namespace troupe::sim {

class signs_of_life {
 public:
  /// It leads from now on: every session has its full timeout.
  void begin(std::int64_t ms) { heard_.clear(), begun_ms_ = ms; }

  /// `now_us`: of the world.
  void hear(session_id s, std::int64_t now_us, std::int64_t ms) {
    auto& h = heard_.try_emplace(s, sign{0, begun_ms_, begun_ms_}).first->second;
    if (h.at_us != now_us) h.before_ms = h.ms;
    h.at_us = now_us, h.ms = ms;
  }

  /// But for what came at `now_us`: that may stand behind the expiry in the node's queues.
  std::int64_t last_ms(session_id s, std::int64_t now_us) const {
    auto it = heard_.find(s);
    if (it == heard_.end()) return begun_ms_;
    return it->second.at_us == now_us ? it->second.before_ms : it->second.ms;
  }

 private:
  struct sign {
    std::int64_t at_us, ms, before_ms;
  };
  std::int64_t begun_ms_ = 0;
  std::map<session_id, sign> heard_;
};

}  // namespace troupe::sim
