#pragma once
/// The data of the znode of a named actor. It is text with one KEY=VALUE in each line, and readers ignore unknown keys:
///
///     address=10.0.0.7:4242
///     actor=5f0c...
///     tls=1
///     name=printer-2
///     accepts=caf::replies_to<@str>::with<@i32>
///     layouts=1
///     layout=8c1f0a3e5b7d9246 payment

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "schema/endpoint.hpp"

namespace troupe::named {

/// The fingerprints of message types, by the names that CAF sends.
using type_layouts = std::map<std::string, std::string>;

struct announcement {
  endpoint address{};
  /// Random, so that a stale znode never leads to another actor at a reused port.
  std::string actor{};
  std::set<std::string> accepts{};  ///< CAF's signatures of a typed actor
  std::string name{};               ///< the stable name of a member of a service; may be empty
  bool tls = false;                 ///< The port takes only TLS.
  type_layouts layouts{};           ///< of all types that the process knows
  bool operator==(const announcement&) const = default;
};

std::string to_text(const announcement&);
std::optional<announcement> parse_announcement(std::string_view);

}  // namespace troupe::named
