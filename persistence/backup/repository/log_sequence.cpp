#include "persistence/backup/repository/log_sequence.hpp"

#include <algorithm>
#include <utility>

namespace troupe::backup {

namespace {

/// Nothing if the file is still there, or is lost.
std::optional<log_piece> find_merged(const std::vector<std::string>& names, const log_piece& file) {
  if (std::ranges::count(names, file.name()) != 0) return std::nullopt;
  for (const auto& name : names) {
    const auto other = parse_log_name(name);
    if (other && other->series == file.series && other->after <= file.after && other->last >= file.last) return other;
  }
  return std::nullopt;
}

}  // namespace

log_piece log_sequence::read_next(const reader& read) {
  if (files_.size() > 1 && !std::exchange(is_announced_, true))
    from_.read_ahead({files_.begin() + static_cast<std::ptrdiff_t>(next_), files_.end()});
  auto range = files_.at(next_++);
  const auto read_range = [&](container_reader& parts) { read(parts, range); };
  try {
    from_.open(range).read(read_range, no_progress);
  } catch (const persistence::storage_error&) {
    is_announced_ = false;  // A listing ends the announcement.
    const auto merged = find_merged(from_.file_names(), range);
    if (!merged) throw;
    while (!at_end() && files_[next_].last <= merged->last) range.last = files_[next_++].last;
    from_.open(*merged).read(read_range, no_progress);
  }
  return range;
}

void read_log_of(const manifest& base, container_reader& parts) {
  while (parts.next()) {
  }
  require_log_of(base, parts.label());
}

}  // namespace troupe::backup
