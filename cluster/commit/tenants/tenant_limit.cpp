#include "cluster/commit/tenants/tenant_limit.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "cluster/tree/ip_prefix.hpp"
#include "cluster/tree/path.hpp"

namespace troupe::commit {

namespace {

constexpr std::size_t max_tenant_name_bytes = 512;
constexpr std::string_view tenant_field = "tenant=";

struct limit_field {
  std::string_view name;
  std::uint64_t tenant_limit::*value;
};
constexpr std::array<limit_field, 4> limit_fields{{{"requests=", &tenant_limit::requests},
                                                   {"bytes=", &tenant_limit::bytes},
                                                   {"watches=", &tenant_limit::watches},
                                                   {"connections=", &tenant_limit::connections}}};

bool is_tenant_name(std::string_view name) {
  if (name.size() > max_tenant_name_bytes || name.find('\n') != name.npos) return false;
  if (name.starts_with('/')) return tree::valid_path(name);
  const auto colon = name.find(':');
  if (colon == name.npos || colon + 1 == name.size()) return false;
  const auto scheme = name.substr(0, colon);
  if (scheme == "ip") return tree::parse_ip_prefix(name.substr(colon + 1)).has_value();
  return scheme == "digest" || scheme == "sasl" || scheme == "x509";
}

/// Removes the text up to the first separator from `rest`, and returns it.
std::string_view take_until(char separator, std::string_view& rest) {
  const auto taken = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(taken.size() + 1, rest.size()));
  return taken;
}

bool parse_field(std::string_view word, tenant_limit& to) {
  for (const auto& field : limit_fields) {
    if (!word.starts_with(field.name)) continue;
    const auto* end = word.data() + word.size();
    const auto result = std::from_chars(word.data() + field.name.size(), end, to.*field.value);
    return result.ec == std::errc{} && result.ptr == end;
  }
  return false;
}

/// Returns the problem, or an empty string.
std::string parse_limit_line(std::string_view line, tenant_limit& to) {
  while (!line.starts_with(tenant_field)) {
    if (!parse_field(take_until(' ', line), to)) return "write it like \"requests=100 watches=5 tenant=digest:ann\"";
  }
  to.tenant = line.substr(tenant_field.size());
  return problem_of(to);
}

}  // namespace

std::string problem_of(const tenant_limit& limit) {
  if (!is_tenant_name(limit.tenant))
    return "'" + limit.tenant.substr(0, max_tenant_name_bytes) +
           "' is not a tenant: write digest:USER, sasl:NAME, x509:SUBJECT, ip:ADDRESS[/BITS] or /PATH, in at most " +
           std::to_string(max_tenant_name_bytes) + " bytes";
  if (limit.is_subtree() && limit.connections != 0)
    return "the subtree " + limit.tenant + " has no connections: limit those of an identity or an address";
  if (std::max({limit.requests, limit.bytes, limit.watches, limit.connections}) > max_limit_value)
    return "a limit of " + limit.tenant + " is above " + std::to_string(max_limit_value) + ": use 0 for no limit";
  return {};
}

void put_limit(tenant_limits& limits, tenant_limit limit) {
  const auto same =
      std::find_if(limits.begin(), limits.end(), [&](const auto& other) { return other.tenant == limit.tenant; });
  if (same == limits.end()) {
    limits.push_back(std::move(limit));
  } else {
    *same = std::move(limit);
  }
}

std::string limits_text(const tenant_limits& limits) {
  std::string text;
  for (const auto& limit : limits) {
    for (const auto& field : limit_fields) {
      if (limit.*field.value != 0) text.append(field.name).append(std::to_string(limit.*field.value)).append(" ");
    }
    text.append(tenant_field).append(limit.tenant).append("\n");
  }
  return text;
}

parsed_limits parse_limits(std::string_view text) {
  parsed_limits result;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto line = take_until('\n', text);
    if (line.empty()) continue;
    tenant_limit limit;
    auto problem = parse_limit_line(line, limit);
    if (result.limits.size() == max_tenants) problem = "more than " + std::to_string(max_tenants) + " tenants";
    if (problem.empty()) {
      put_limit(result.limits, std::move(limit));
    } else if (result.problem.empty()) {
      result.problem = "line " + std::to_string(number) + ": " + problem;
    }
  }
  return result;
}

}  // namespace troupe::commit
