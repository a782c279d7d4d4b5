#pragma once
/// The keys of TLS, for clients and between nodes.

#include <string>
#include <vector>

#include "actors/config/configuration_fields.hpp"

namespace troupe {

std::vector<configuration_field> tls_fields();
std::vector<configuration_field> link_tls_fields();

/// Keys that follow from others.
void derive_tls(node_config&, bool demand_is_set);

/// What no key can tell alone.
struct tls_complaint {
  std::string key;
  std::string what;
};
std::vector<tls_complaint> wrong_with_tls(const node_config&);

}  // namespace troupe
