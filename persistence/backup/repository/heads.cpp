#include "persistence/backup/repository/heads.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <ranges>

#include "base/hex.hpp"

namespace troupe::backup {

std::vector<series_id> heads_of(const timeline_states& all) {
  std::vector<series_id> heads;
  const auto first = last_old_series(all);
  for (const auto& [series, state] : all | std::views::reverse)
    if (state.has_manifest && series >= first && !state.is_retired()) heads.push_back(series);
  for (const auto& [series, state] : all | std::views::reverse)
    if (heads.empty() && state.has_manifest) heads.push_back(series);
  return heads;
}

series_id last_old_series(const timeline_states& all) {
  series_id last = 0;
  for (const auto& [series, state] : all)
    if (state.has_manifest && is_old_series(series)) last = series;
  return last;
}

bool share_member(const member_addresses& one, const member_addresses& other) {
  return one.empty() || other.empty() || std::ranges::find_first_of(one, other) != one.end();
}

std::string lease_name(series_id series) { return series_prefix(is_old_series(series) ? 0 : series) + "lease.json"; }

std::string retirement_name(series_id series) { return series_prefix(series) + "retired.json"; }

std::string to_json(const lease_record& lease, series_id series) {
  const nlohmann::json out{{"timeline", lease.timeline},
                           {"written", lease.written_ms},
                           {"expires", lease.expires_ms},
                           {"token", to_hex_digits(lease.token)},
                           {"series", series},
                           {"members", lease.members}};
  return out.dump(2) + "\n";
}

std::string to_json(const retirement& retired) {
  return nlohmann::json{{"last", retired.last}, {"expires", retired.expires_ms}}.dump(2) + "\n";
}

std::optional<lease_record> parse_lease(std::string_view text) try {
  const auto in = nlohmann::json::parse(text);
  lease_record lease{in.at("timeline").get<std::string>(), in.at("written").get<std::int64_t>(),
                     in.at("expires").get<std::int64_t>(), parse_hex_digits(in.value("token", "")).value_or(0)};
  // Release 0.11.0 adds a host name to a loopback address, and to the word "standalone".
  for (const auto& member : in.value("members", member_addresses{}))
    if (!member.starts_with("standalone")) lease.members.push_back(member.substr(0, member.find(' ')));
  return lease;
} catch (const nlohmann::json::exception&) {
  return std::nullopt;
}

std::optional<retirement> parse_retirement(std::string_view text) try {
  const auto in = nlohmann::json::parse(text);
  return retirement{in.at("last").get<zxid_t>(), in.at("expires").get<std::int64_t>()};
} catch (const nlohmann::json::exception&) {
  return std::nullopt;
}

}  // namespace troupe::backup
