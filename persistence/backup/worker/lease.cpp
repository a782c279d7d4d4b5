#include "persistence/backup/worker/lease.hpp"

#include <algorithm>
#include <format>
#include <functional>

#include "cluster/members/addresses.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe::backup {

namespace {

constexpr std::int64_t shortest_renewal_interval_ms = 1000;
constexpr std::int64_t longest_renewal_interval_ms = 10'000;

}  // namespace

void write_lease(task_host& host, const lease_renewal::request& wanted) {
  const auto timeline = persistence::read_directory(wanted.node.data, *wanted.node.on).mark->text();
  const auto now_ms = host.now_ms();
  const lease_record lease{timeline, now_ms, now_ms + wanted.duration_ms, wanted.token, wanted.members};
  host.repository().put_text(lease_name(wanted.series), to_json(lease, wanted.series));
}

member_addresses addresses_of(const zab::membership& list) {
  member_addresses all;
  for (const auto& one : list.members)
    if (zab::names_host(one.address)) all.push_back(std::to_string(one.id) + "=" + one.address.text());
  return all;
}

std::int64_t lease_renewal_interval_ms(std::int64_t archive_every_ms) {
  return 2 * std::clamp(archive_every_ms, shortest_renewal_interval_ms / 2, longest_renewal_interval_ms / 2);
}

std::int64_t lease_duration_ms(std::int64_t renewal_interval_ms) {
  constexpr std::int64_t takeover_allowance_ms = 10'000;
  return renewal_interval_ms + std::min(renewal_interval_ms, 2 * longest_renewal_interval_ms) + takeover_allowance_ms;
}

bool lease_renewal::step(task_host& host) {
  if (request_.repository_id != 0) require_repository_id(host.repository(), request_.repository_id);
  write_lease(host, request_);
  return true;
}

/// Works as the claim of a base backup does (repository/base_names.hpp), and has its form, so that pruning removes one that is left.
bool claim_lease(task_host& host, const lease_renewal::request& wanted) {
  auto& repository = host.repository();
  const auto start = base_prefix(wanted.series) + name_of(0, 0);
  const auto claim = std::format("{}_{:016x}.claim", start, wanted.token);
  repository.put_text(claim, "A worker is about to write the first lease.\n");
  const bool is_alone = std::ranges::none_of(repository.file_names_with(claim), [&](const std::string& name) {
    return name == lease_name(wanted.series) || (name.starts_with(start) && name != claim);
  });
  try {
    if (is_alone) write_lease(host, wanted);
    repository.file_names_with(lease_name(wanted.series));
  } catch (const unreadable_file&) {
    return is_alone;  // The claim stands in for the lease, whose renewals report the failure.
  }
  repository.withdraw_claim(claim);
  return is_alone;
}

lease_term read_lease_term(const store& repository, const member_addresses& watched) {
  auto names = repository.file_names();
  std::erase_if(names, std::not_fn(is_lease_name));
  lease_term longest{.watched = watched};
  for (const auto& name : names) {
    const auto lease = parse_lease(repository.get_text_unless_gone(name));
    if (lease && lease->expires_ms > longest.expires_ms && (names.size() == 1 || share_member(lease->members, watched)))
      longest = {lease->written_ms, lease->expires_ms, watched};
  }
  return longest;
}

}  // namespace troupe::backup
