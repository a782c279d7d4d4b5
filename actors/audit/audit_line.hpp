#pragma once
/// An entry of the audit trail as a line.

#include <cstdint>
#include <string>

#include "cluster/commit/audited.hpp"

namespace troupe::audit {

enum class form : std::uint8_t {
  zookeeper,  ///< session=0x1	user=10.0.0.1,ann	ip=10.0.0.1	operation=create	znode=/a	znode_type=persistent	result=success
  json,       ///< the same keys, with `time` and the code of an error
};

/// Without a newline. `user`: who acts where nobody asked. `wall_ms`: of JSON; the other form leaves it to whoever writes the line.
std::string line_of(const audited&, form, const std::string& user, std::int64_t wall_ms);

}  // namespace troupe::audit
