#include "tools/commands/backup/restore_text.hpp"

#include <iostream>

#include "base/hex.hpp"
#include "tools/commands/backup/backup_place.hpp"
#include "tools/commands/commands.hpp"

namespace troupe::tools {

void print_restore_shortfall(const backup::restore_point& point) {
  if (point.stopped_by) complain("restored only up to " + to_hex(point.zxid) + ": " + point.stopped_by->text());
  if (point.archive_ends_early)
    std::cout << "The repository has no later transaction than " << to_hex(point.zxid) << ".\n";
}

void print_restore_point(const backup::restore_point& point) {
  // Scripts parse the first line.
  std::cout << "The last transaction is " << moment_text(point.zxid, point.time_ms) << ".\n"
            << "That transaction is included.\n";
  if (!point.continued_from.empty())
    std::cout << "The transactions that the repository lacks come from " << point.continued_from.string() << ".\n";
  print_restore_shortfall(point);
}

}  // namespace troupe::tools
