#pragma once
/// The newest base backups, restorable ranges and restore tests, for the console's timeline. It is part of the archive
/// state, so every node can show it without touching the repository. The limits keep a message within one pipe write.

#include <cstddef>
#include <cstdint>
#include <vector>

#include "schema/ids.hpp"

namespace troupe::backup {

/// Each list has its oldest entry first. Times are since 1970; 0 means unknown.
struct catalog {
  static constexpr std::size_t max_bases = 32;
  static constexpr std::size_t max_ranges = 16;
  static constexpr std::size_t max_tests = 16;

  struct base {
    std::int64_t taken_ms = 0;
    zxid_t last = 0;
    std::uint64_t bytes = 0;
    bool operator==(const base&) const = default;
  };

  /// The numbers of both enumerations are those of schema/backup.capnp.
  enum class ending : std::uint8_t { none, gap, new_timeline };
  enum class outcome : std::uint8_t { passed, failed, skipped };

  /// The tree can be restored as of every transaction from `first` to `last`.
  struct range {
    zxid_t first = 0;
    zxid_t last = 0;
    std::int64_t first_ms = 0;
    std::int64_t last_ms = 0;
    ending followed_by = ending::none;
    bool operator==(const range&) const = default;
  };

  struct restore_test {
    std::int64_t at_ms = 0;
    outcome result = outcome::passed;
    bool operator==(const restore_test&) const = default;
  };

  std::vector<base> bases{};
  std::vector<range> ranges{};  ///< as of the last listing; archive_state::archived has the end of the newest one
  std::vector<restore_test> tests{};

  void add_test(std::int64_t at_ms, outcome result) {
    tests.push_back({at_ms, result});
    trim();
  }

  /// Drops the oldest entries beyond the limits.
  void trim() {
    keep_last(bases, max_bases);
    keep_last(ranges, max_ranges);
    keep_last(tests, max_tests);
  }

  bool operator==(const catalog&) const = default;

 private:
  template <class T>
  static void keep_last(std::vector<T>& list, std::size_t count) {
    if (list.size() > count) list.erase(list.begin(), list.end() - static_cast<std::ptrdiff_t>(count));
  }
};

}  // namespace troupe::backup
