#pragma once
/// What mattered at a node in the last minutes, for whoever asks later why a session expired or a request was slow (`troupe why`).
/// Any thread adds and reads. Each kind has bounds of its own, so that clients which connect in a loop push out nobody else's.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "schema/ids.hpp"

namespace troupe {

struct recent_event {
  enum class kind : std::uint8_t {
    node,          ///< its role, its links, its disk
    session,       ///< came, left
    mishap,        ///< of a session: it expired, or its connection was closed for a bound
    slow_request,  ///< of a session
  };
  kind what;
  std::int64_t at_ms;  ///< wall clock
  session_id session;
  std::string text;
};

class recent_events {
 public:
  using kind = recent_event::kind;

  static constexpr std::int64_t kept_ms = 15 * 60 * 1000;
  static constexpr std::size_t max_of_node = 1'000, max_of_sessions = 20'000, max_mishaps = 20'000,
                               max_slow_requests = 2'000;
  static constexpr std::size_t max_text = 400;

  void add(kind what, session_id session, std::string text) {
    using namespace std::chrono;
    add_at(duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count(), what, session, std::move(text));
  }

  void add_at(std::int64_t now_ms, kind what, session_id session, std::string text) {
    if (text.size() > max_text) text.resize(max_text);
    const std::lock_guard lock(mutex_);
    auto& list = list_of(what);
    while (!list.empty() && (list.size() >= bound_of(what) || list.front().at_ms < now_ms - kept_ms)) list.pop_front();
    list.push_back({what, now_ms, session, std::move(text)});
  }

  std::vector<recent_event> of_node() const {
    const std::lock_guard lock(mutex_);
    return {node_.begin(), node_.end()};
  }

  /// Of one session, and of the node meanwhile: from some time before the first one on. Oldest first.
  std::vector<recent_event> of(session_id session) const {
    const std::lock_guard lock(mutex_);
    std::vector<recent_event> found;
    for (const auto* list : {&sessions_, &mishaps_, &slow_}) {
      for (const auto& one : *list) {
        if (one.session == session) found.push_back(one);
      }
    }
    return with_node(std::move(found));
  }

  /// All requests that were slow, and what the node did.
  std::vector<recent_event> slow_requests() const {
    const std::lock_guard lock(mutex_);
    return with_node({slow_.begin(), slow_.end()});
  }

  /// For whoever knows no session yet: what the node did, and the last mishaps.
  std::vector<recent_event> lately() const {
    const std::lock_guard lock(mutex_);
    std::vector<recent_event> found(node_.begin(), node_.end());
    const auto told = static_cast<std::ptrdiff_t>(std::min(mishaps_.size(), most_mishaps_told));
    found.insert(found.end(), mishaps_.end() - told, mishaps_.end());
    std::stable_sort(found.begin(), found.end(), earlier);
    return found;
  }

 private:
  static constexpr std::size_t most_mishaps_told = 200;  ///< a cut network expires thousands of sessions at once
  static constexpr std::int64_t before_ms = 60'000;      ///< what the node did so long before may be the cause

  std::deque<recent_event>& list_of(kind what) {
    if (what == kind::mishap) return mishaps_;
    return what == kind::node ? node_ : what == kind::session ? sessions_ : slow_;
  }
  static constexpr std::size_t bound_of(kind what) {
    if (what == kind::mishap) return max_mishaps;
    return what == kind::node ? max_of_node : what == kind::session ? max_of_sessions : max_slow_requests;
  }

  static bool earlier(const recent_event& a, const recent_event& b) { return a.at_ms < b.at_ms; }

  std::vector<recent_event> with_node(std::vector<recent_event> found) const {
    if (found.empty()) return found;
    const auto first_ms = std::min_element(found.begin(), found.end(), earlier)->at_ms;
    for (const auto& one : node_) {
      if (one.at_ms >= first_ms - before_ms) found.push_back(one);
    }
    std::stable_sort(found.begin(), found.end(), earlier);
    return found;
  }

  mutable std::mutex mutex_;
  std::deque<recent_event> node_, sessions_, mishaps_, slow_;
};

/// Lets an actor add events, but not read them.
class event_log {
 public:
  event_log(recent_events& events) : events_(&events) {}

  void add(std::string text) const { events_->add(recent_event::kind::node, 0, std::move(text)); }
  void add_of_session(session_id session, std::string text) const {
    events_->add(recent_event::kind::session, session, std::move(text));
  }
  void add_mishap(session_id session, std::string text) const {
    events_->add(recent_event::kind::mishap, session, std::move(text));
  }

 private:
  recent_events* events_;
};

}  // namespace troupe
