#include "persistence/backup/worker/lease.hpp"

#include <sys/utsname.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "base/hex.hpp"
#include "base/text.hpp"
#include "cluster/members/addresses.hpp"
#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe::backup {

namespace {

constexpr std::int64_t shortest_renewal_interval_ms = 1000;
constexpr std::int64_t longest_renewal_interval_ms = 10'000;

struct lease_record {
  std::string timeline;
  std::int64_t written_ms = 0;
  std::int64_t expires_ms = 0;
  std::uint64_t token = 0;  ///< 0: written by release 0.4 or earlier, or by a take-over
  series_id series = 0;
  std::optional<std::int64_t> overruled{};  ///< only after a take-over: rival_lease::expires_ms of the new owner
  member_addresses addresses{};             ///< empty: the holder runs release 0.10 or earlier
};

std::string lease_text(const lease_record& lease) {
  nlohmann::json out;
  out["timeline"] = lease.timeline;
  out["written"] = lease.written_ms;
  out["expires"] = lease.expires_ms;
  if (lease.token != 0) out["token"] = to_hex_digits(lease.token);
  if (lease.series != 0) out["series"] = lease.series;
  if (lease.overruled) out["overruled"] = *lease.overruled;
  if (!lease.addresses.empty()) out["members"] = lease.addresses;
  return out.dump(2) + "\n";
}

std::optional<lease_record> parse_lease(std::string_view text) {
  try {
    const auto in = nlohmann::json::parse(text);
    return lease_record{in.at("timeline").get<std::string>(),
                        in.at("written").get<std::int64_t>(),
                        in.at("expires").get<std::int64_t>(),
                        parse_hex_digits(in.value("token", "")).value_or(0),
                        in.value("series", series_id{0}),
                        in.contains("overruled") ? std::optional(in.at("overruled").get<std::int64_t>()) : std::nullopt,
                        in.value("members", member_addresses{})};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

bool is_foreign(const std::optional<lease_record>& lease, const lease_claim& claim, std::uint64_t own_token) {
  // A `put` command may be writing the file right now, so only a former holder may disregard an unreadable lease.
  if (!lease) return !claim.continues || own_token == 0;
  // Machines that the ensemble has left may still know its token.
  if (claim.forked_from && lease->series <= *claim.forked_from) return true;
  if (lease->token != 0 && lease->token == own_token) return false;
  const bool has_other_holder = lease->token != 0 || (claim.has_epoch_ids && own_token == 0);
  // An ensemble that a restore has superseded renews its lease until its next listing check.
  return !claim.continues || (has_other_holder && lease->timeline == claim.timeline);
}

/// With a restore, the operator has chosen the machines as the successors. A recovery says no such thing, because it also shrinks a clone.
bool names_other_machines(const lease_record& lease, const lease_claim& claim, std::uint64_t own_token) {
  const bool may_be_clone = lease.timeline == claim.timeline || claim.timeline.starts_with(recovered_prefix);
  return lease.token != own_token && may_be_clone && !lease.addresses.empty() && !claim.addresses.empty() &&
         std::ranges::find_first_of(lease.addresses, claim.addresses) == lease.addresses.end();
}

}  // namespace

member_addresses addresses_of(const zab::membership& list) {
  utsname machine{};
  ::uname(&machine);
  const auto here = std::string(" on ") + machine.nodename;
  member_addresses all;
  for (const auto& one : list.members) {
    if (!zab::names_host(one.address)) continue;
    all.push_back(std::to_string(one.id) + "=" + one.address.text() + (is_loopback(one.address.host) ? here : ""));
  }
  if (all.empty()) all.push_back("standalone" + here);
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
  if (repository_id_ != 0) require_repository_id(host.repository(), repository_id_);
  const auto timeline = persistence::read_directory(node_.data, *node_.on).mark->text();
  const auto now_ms = host.now_ms();
  host.repository().put_text(lease_name,
                             lease_text({timeline, now_ms, now_ms + duration_ms_, token_, series_, {}, addresses_}));
  return true;
}

lease_term read_lease_term(const store& repository) {
  const auto lease =
      repository.has(lease_name) ? parse_lease(repository.get_text_unless_frozen(lease_name)) : std::nullopt;
  return lease ? lease_term{lease->written_ms, lease->expires_ms} : lease_term{};
}

void foreign_lease::require_no_other_owner() const {
  if (!other_machines.empty())
    throw lease_renewed(
        "members at other addresses (" + joined(other_machines, ", ", [](const std::string& one) { return one; }) +
        ") last used this repository. For a clone, remove the key `backup` or name another repository. If that "
        "ensemble has moved to these machines for good, run " +
        take_over_command + " on one of them");
  if (!renewed) return;
  throw lease_renewed(
      "the repository belongs to another ensemble, which was still running after this ensemble was cloned, restored or "
      "recovered. For a clone or a restore drill, remove the key `backup` or name another repository. To replace the "
      "other "
      "ensemble, stop it and run `troupe backup now --take-over --config-file=FILE` on a node of this ensemble");
}

lease_claim claim_of(const admission& admitted, const contents& all, member_addresses addresses) {
  return {admitted.writer.origin.mark.text(), !admitted.new_timeline,
          admitted.is_fork ? std::optional(all.series) : std::nullopt, admitted.writer.epochs.last_id() != 0,
          std::move(addresses)};
}

foreign_lease check_foreign_lease(const store& repository, const lease_claim& claim, const archive_state& known,
                                  std::int64_t now_ms) {
  if (!repository.has(lease_name)) return {};
  const auto parsed = parse_lease(repository.get_text_unless_frozen(lease_name));
  if (parsed && parsed->overruled) {
    if (known.rival.seen_ms == 0 || known.rival.expires_ms == *parsed->overruled) return {};
    return {.exists = true, .renewed = true, .rival = known.rival};
  }
  if (!is_foreign(parsed, claim, known.lease_token)) return {};
  const auto lease = parsed.value_or(lease_record{{}, 0, INT64_MAX});
  const auto& first = known.rival;
  const bool was_seen = first.seen_ms != 0 && first.token == lease.token;
  const bool has_changed = was_seen && first.expires_ms != lease.expires_ms;
  // On our own timeline the holder may be a worker of ours that is cut off. Such a worker gives up before its lease expires.
  foreign_lease found{
      .exists = true,
      .renewed = has_changed && (lease.timeline != claim.timeline || lease.written_ms > first.expires_ms),
      .other_machines = names_other_machines(lease, claim, known.lease_token) ? lease.addresses : member_addresses{}};
  // A lease from a clock that ran ahead must not delay the backups for longer than any lease lasts.
  const auto seen_ms = was_seen ? std::min(first.seen_ms, now_ms) : now_ms;
  const auto renewed_after_ms = has_changed ? lease_duration_ms(idle_interval_ms) : 0;
  const auto unchanged_since_ms = found.renewed ? now_ms : std::min(seen_ms + renewed_after_ms, now_ms);
  const bool is_long =
      lease.expires_ms > 0 && lease.expires_ms - lease_duration_ms(idle_interval_ms) == lease.written_ms;
  const auto end_ms =
      std::min(lease.expires_ms,
               unchanged_since_ms + lease_duration_ms(is_long ? idle_interval_ms : longest_renewal_interval_ms));
  found.remaining_ms = std::max(end_ms, now_ms) - now_ms;
  if (was_seen || found.remaining_ms != 0)
    found.rival = {lease.token, was_seen ? first.expires_ms : lease.expires_ms, seen_ms};
  return found;
}

bool needs_lease(const admission& admitted) {
  const auto& own = admitted.writer.epochs;
  return admitted.new_timeline ||
         (own.last_id() != 0 && admitted.archived != 0 && epoch_of(own.last()) > epoch_of(admitted.archived));
}

void end_foreign_lease(store& repository, const std::string& timeline, const rival_lease& overruled,
                       std::int64_t now_ms) {
  repository.put_text(lease_name, lease_text({timeline, now_ms, now_ms, 0, 0, overruled.expires_ms}));
}

}  // namespace troupe::backup
