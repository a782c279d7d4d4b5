#pragma once
/// What Tab makes of a line: names of commands, their options, paths of znodes.

#include <functional>
#include <string>
#include <vector>

namespace troupe::tools::cli {

struct completion {
  std::size_t begin = 0;             ///< of the word that is completed
  std::vector<std::string> choices;  ///< words for its place, sorted
  std::string common;                ///< what they begin with; if there is one, with what ends it
};

/// `line`: up to the cursor. `children`: names of a znode's children; it must not throw.
completion complete(const std::string& line,
                    const std::function<std::vector<std::string>(const std::string& path)>& children);

/// Tab opens a quote for a path with blanks, and leaves it open for the names below: the end of a line that is typed closes it.
std::string with_quote_closed(const std::string& line);

}  // namespace troupe::tools::cli
