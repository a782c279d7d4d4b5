#pragma once
/// What to do about a refusal: what is there instead, who may, which version it has.

#include <string>

#include "tools/shell/znodes.hpp"

namespace troupe::tools::cli {

/// Empty if there is nothing to say. Asks the servers, and says less where they refuse that, too.
std::string advice_for(const refusal&, znodes&);
std::string advice_for(const connection_lost&);

}  // namespace troupe::tools::cli
