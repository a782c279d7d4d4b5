#pragma once
/// The state of a node's custom request types and actors, for its status report. Any thread may use it.

#include <chrono>
#include <map>
#include <mutex>

#include "cluster/status/node_report.hpp"

namespace troupe {

class extension_board {
 public:
  using clock = std::chrono::steady_clock;

  /// Before `from` and after `until`, the extension is reported as working.
  void set(const status::extension_report& report, clock::time_point from = {},
           clock::time_point until = clock::time_point::max()) {
    const std::lock_guard lock(mutex_);
    entries_[{report.kind, report.name}] = {report.state, report.build, from, until};
  }

  std::vector<status::extension_report> get() const {
    const std::lock_guard lock(mutex_);
    const auto now = clock::now();
    std::vector<status::extension_report> reports;
    reports.reserve(entries_.size());
    for (const auto& [key, one] : entries_) {
      const bool applies = one.from <= now && now < one.until;
      reports.push_back({key.first, key.second, applies ? one.state : status::extension_state::working, one.build});
    }
    return reports;
  }

 private:
  struct entry {
    status::extension_state state{};
    std::string build{};
    clock::time_point from{};
    clock::time_point until{};
  };

  mutable std::mutex mutex_;
  std::map<std::pair<status::extension_kind, std::string>, entry> entries_;
};

}  // namespace troupe
