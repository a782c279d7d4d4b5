#pragma once
/// The keys of who gets in by a certificate, and of the audit trail.

#include <vector>

#include "actors/config/configuration_fields.hpp"

namespace troupe {

std::vector<configuration_field> access_fields();

}  // namespace troupe
