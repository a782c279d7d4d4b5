#pragma once
/// One token of a Kerberos login, on its way to the acceptor outside the commit processor, and back with the result.

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "schema/ids.hpp"

namespace troupe::kerberos {
struct exchange;
}

namespace troupe::commit {

struct kerberos_step {
  conn_id conn = 0;
  std::int32_t xid = 0;
  std::string token;
  std::shared_ptr<kerberos::exchange> state;  ///< the acceptor's own; null in the first step of a login

  // ---- the result: one of these is set
  std::optional<std::string> reply;  ///< the login continues with this token
  std::string identity;              ///< the login is complete
  std::string error;
};

}  // namespace troupe::commit
