#include "persistence/backup/repository/series.hpp"

#include <algorithm>
#include <stdexcept>

#include "base/hex.hpp"

namespace troupe::backup {

namespace {

constexpr std::size_t series_digits = 12;
constexpr series_id max_series_counter = 0xffff;
constexpr series_id last_old_counter = 0x8000;

}  // namespace

series_id next_series(series_id current, std::uint32_t tag) {
  const auto counter = std::max(current >> 32, last_old_counter) + 1;
  if (counter > max_series_counter)
    throw std::runtime_error("the repository has had 32,767 timelines; use a new repository");
  return counter << 32 | tag;
}

std::string series_prefix(series_id series) {
  return series == 0 ? "" : "t" + to_hex_digits(series, series_digits) + "-";
}

bool is_old_series(series_id series) { return series >> 32 <= last_old_counter; }

std::string base_prefix(series_id series) { return series_prefix(series) + (is_old_series(series) ? "" : "base-"); }

series_id series_of(std::string_view name) {
  if (!name.starts_with('t')) return 0;
  const auto series = parse_hex_digits(name.substr(1, series_digits)).value_or(0);
  return name.starts_with(series_prefix(series)) ? series : 0;
}

std::string_view without_series(std::string_view name) {
  const auto of_base = base_prefix(series_of(name));
  return name.substr(name.starts_with(of_base) ? of_base.size() : series_prefix(series_of(name)).size());
}

}  // namespace troupe::backup
