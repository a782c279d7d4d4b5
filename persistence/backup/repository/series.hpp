#pragma once
/// The names of backups and log files are made of zxids, which a clone uses too. So each writer has its own *series* of file names, with a
/// prefix such as "t8001a3f09c2e-". The first series of a repository is 0, and has no prefix. Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::backup {

/// A counter, and below it 32 random bits that keep apart two writers which begin at the same time.
using series_id = std::uint64_t;

/// Throws std::runtime_error if the counter is used up.
series_id next_series(series_id current, std::uint32_t tag);
/// Names with the prefix of a later series sort later.
std::string series_prefix(series_id);
/// Release 0.11.0 takes the latest series for the only one. So it must see no base backup of a series that a later release has begun,
/// which may be a clone's. It does see the log files, and so refuses a restore that would silently lack them.
bool is_old_series(series_id);
std::string base_prefix(series_id);
series_id series_of(std::string_view name);
std::string_view without_series(std::string_view name);

}  // namespace troupe::backup
