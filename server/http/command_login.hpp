#pragma once
/// The logins of admin commands. ZooKeeper asks for all permissions on the root, which everybody has by default, or can give itself.
/// So here a command that disturbs clients or shows their data needs a superuser.

#include <optional>

#include "server/http/request.hpp"
#include "server/http/signed_in.hpp"

namespace troupe::http {

/// Nothing if the caller is admitted. Throws no_answer.
std::optional<response> refusal_of_command(const request&, signed_in&);

struct snapshot_admission {
  std::optional<response> refusal{};
  zxid_t applied = 0;  ///< includes every write that was acknowledged before the request
};

/// Throws no_answer.
snapshot_admission admit_to_snapshot(const request&, signed_in&);

}  // namespace troupe::http
