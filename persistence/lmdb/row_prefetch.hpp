#pragma once
/// LMDB fills a page from its end downwards, and pages lie anywhere in memory, so the CPU does not foresee what a scan reads next.

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace troupe::persistence {

class row_prefetch {
 public:
  /// Call this before each row of a scan is read.
  void before(std::string_view row) {
    const auto begin = reinterpret_cast<std::uintptr_t>(row.data());
    const auto page = begin - begin % page_bytes;
    if (page != page_) {
      if (page != page_ + page_bytes) fetch(page, page_bytes);
      fetch(page + page_bytes, 2 * line_bytes);  // the header of the page
      page_ = page;
    }
    // The next page of the file mostly has the next rows.
    fetch(begin + page_bytes, std::min(row.size(), page_bytes));
  }

 private:
  static constexpr std::size_t page_bytes = 4096;
  static constexpr std::size_t line_bytes = 64;

  static void fetch(std::uintptr_t begin, std::size_t bytes) {
    for (auto at = begin - begin % line_bytes; at < begin + bytes; at += line_bytes)
      __builtin_prefetch(reinterpret_cast<const void*>(at));
    // g++ takes a function that only prefetches for one without an effect, and drops the calls.
    asm volatile("");
  }

  std::uintptr_t page_ = 0;
};

}  // namespace troupe::persistence
