#include "persistence/backup/repository/series.hpp"

#include <stdexcept>

#include "base/hex.hpp"

namespace troupe::backup {

namespace {

constexpr std::size_t series_digits = 12;
constexpr series_id max_series_counter = 0xffff;

}  // namespace

series_id next_series(series_id current, std::uint32_t tag) {
  const auto counter = (current >> 32) + 1;
  if (counter > max_series_counter)
    throw std::runtime_error("the repository has had 65,535 forks; use a new repository");
  return counter << 32 | tag;
}

std::string series_prefix(series_id series) {
  return series == 0 ? "" : "t" + to_hex_digits(series, series_digits) + "-";
}

series_id series_of(std::string_view name) {
  if (!name.starts_with('t')) return 0;
  const auto series = parse_hex_digits(name.substr(1, series_digits)).value_or(0);
  return name.starts_with(series_prefix(series)) ? series : 0;
}

std::string_view without_series(std::string_view name) { return name.substr(series_prefix(series_of(name)).size()); }

}  // namespace troupe::backup
