#include "actors/admin/reports.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace troupe::admin {

namespace {

/// Compares like the id's hexadecimal digits: by the digits aligned to the left, then by their number.
std::pair<std::uint64_t, int> text_order(session_id session) {
  const auto id = static_cast<std::uint64_t>(session);
  const int leading_zero_bits = std::countl_zero(id | 1) / 4 * 4;
  return {id << leading_zero_bits, -leading_zero_bits};
}

}  // namespace

void sort_by_session(std::vector<data_watch>& watches) {
  std::sort(watches.begin(), watches.end(), [](const data_watch& a, const data_watch& b) {
    return a.session != b.session ? text_order(a.session) < text_order(b.session) : a.path < b.path;
  });
}

void sort_by_path(std::vector<data_watch>& watches) {
  std::sort(watches.begin(), watches.end(), [](const data_watch& a, const data_watch& b) {
    const int order = a.path.compare(b.path);
    return order != 0 ? order < 0 : text_order(a.session) < text_order(b.session);
  });
}

}  // namespace troupe::admin
