#pragma once
/// Gives the lines of the server log their priority in systemd's journal, so that `journalctl -p warning` finds them.

#include <spdlog/common.h>
#include <sys/stat.h>
#include <syslog.h>

#include <cstdlib>
#include <sstream>
#include <string>

namespace troupe::tools {

/// A process may inherit JOURNAL_STREAM although its output is redirected, so systemd.exec(5) asks for this comparison.
inline bool is_journal(int fd) {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat file {};
  return stream != nullptr && ::fstat(fd, &file) == 0 &&
         stream == std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino);
}

inline int syslog_priority(spdlog::level::level_enum level) {
  switch (level) {
    case spdlog::level::critical:
      return LOG_CRIT;
    case spdlog::level::err:
      return LOG_ERR;
    case spdlog::level::warn:
      return LOG_WARNING;
    case spdlog::level::info:
      return LOG_INFO;
    default:
      return LOG_DEBUG;
  }
}

/// Begins each line with the prefix of sd-daemon(3), which the journal removes.
inline std::string with_journal_priority(spdlog::level::level_enum level, const std::string& text) {
  const auto prefix = "<" + std::to_string(syslog_priority(level)) + ">";
  std::istringstream lines(text);
  std::string prefixed;
  for (std::string line; std::getline(lines, line);) prefixed += prefix + line + "\n";
  return prefixed;
}

}  // namespace troupe::tools
