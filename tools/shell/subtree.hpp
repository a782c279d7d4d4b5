#pragma once
/// Visits a znode and all below it, parents first, with many questions under way at once. What vanishes meanwhile is left out.

#include <functional>
#include <string>

#include "tools/shell/znodes.hpp"

namespace troupe::tools::cli {

struct visited {
  const std::string& path;
  const children& here;  ///< with `error`: what the caller may not read has no names
  std::size_t level;     ///< 0: where the visit began
};

/// `visit` returns whether to go on below. Throws refusal if `top` cannot be read.
void visit(znodes&, const std::string& top, const std::function<bool(const visited&)>&);

/// `top` and all below it, parents first. Throws refusal if something may not be read.
std::vector<std::string> paths_of(znodes&, const std::string& top);

}  // namespace troupe::tools::cli
