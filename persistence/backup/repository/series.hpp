#pragma once
/// The names of backups and log files are made of zxids, which a fork uses again. So a timeline that does not begin above the zxids of
/// its predecessor starts a *series* of file names, with a prefix such as "t0001a3f09c2e-". Zxids order the files of one series, and
/// files of two series are never read together. Release 0.4 and earlier see only the series 0, which has no prefix. Pure.

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::backup {

/// A counter, and below it 32 bits that keep apart two forks which start a series at the same time.
using series_id = std::uint64_t;

/// Throws std::runtime_error if the counter is used up.
series_id next_series(series_id current, std::uint32_t tag);
/// Names with the prefix of a later series sort later.
std::string series_prefix(series_id);
series_id series_of(std::string_view name);
std::string_view without_series(std::string_view name);

}  // namespace troupe::backup
