#include "persistence/backup/worker/lease.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "persistence/backup/ownership/repository_id.hpp"
#include "persistence/directory/ensemble_mark.hpp"

namespace troupe::backup {

namespace {

constexpr auto lease_copy_name = "foreign-lease";
constexpr std::int64_t shortest_renewal_interval_ms = 1000;
constexpr std::int64_t longest_renewal_interval_ms = 10'000;

struct lease_record {
  std::string timeline;
  std::int64_t written_ms = 0;  ///< in a node's copy: when the node made the copy
  std::int64_t expires_ms = 0;
};

std::string lease_text(const lease_record& lease) {
  nlohmann::json out;
  out["timeline"] = lease.timeline;
  out["written"] = lease.written_ms;
  out["expires"] = lease.expires_ms;
  return out.dump(2) + "\n";
}

std::optional<lease_record> parse_lease(std::string_view text) {
  try {
    const auto in = nlohmann::json::parse(text);
    return lease_record{in.at("timeline").get<std::string>(), in.at("written").get<std::int64_t>(),
                        in.at("expires").get<std::int64_t>()};
  } catch (const nlohmann::json::exception&) {
    return std::nullopt;
  }
}

std::optional<lease_record> read_lease_copy(const node_files& node) {
  constexpr std::size_t longest_copy = 1024;
  const auto file = node.on->open(node.data / lease_copy_name, persistence::medium::mode::read);
  if (!file) return std::nullopt;
  // A corrupted copy differs from every lease, so a drill stays refused.
  return parse_lease(file->read_at(longest_copy, 0)).value_or(lease_record{});
}

}  // namespace

std::int64_t lease_renewal_interval_ms(std::int64_t archive_every_ms) {
  return 2 * std::clamp(archive_every_ms, shortest_renewal_interval_ms / 2, longest_renewal_interval_ms / 2);
}

std::int64_t lease_duration_ms(std::int64_t renewal_interval_ms) {
  constexpr std::int64_t takeover_allowance_ms = 10'000;
  return renewal_interval_ms + std::min(renewal_interval_ms, 2 * longest_renewal_interval_ms) + takeover_allowance_ms;
}

bool lease_renewal::step(task_host& host) {
  if (repository_id_ != 0) require_repository_id(host.repository(), repository_id_);
  const auto timeline = persistence::read_mark(node_.data, *node_.on);
  const auto now_ms = host.now_ms();
  host.repository().put_text(lease_name, lease_text({timeline, now_ms, now_ms + duration_ms_}));
  return true;
}

void foreign_lease::require_not_renewed() const {
  if (!renewed) return;
  throw backup_error(
      problem_kind::foreign_repository,
      "the repository belongs to another ensemble, which was still running after this ensemble was restored or "
      "recovered. For a restore drill, remove the key `backup` or name another repository. To replace the other "
      "ensemble, stop it and run `troupe backup now --take-over --config-file=FILE` on a node of this ensemble");
}

foreign_lease check_foreign_lease(const store& repository, const node_files& node, std::int64_t now_ms,
                                  persistence::medium* remember, bool refused) {
  if (!repository.has(lease_name)) return {};
  // A `put` command may be writing the file right now, so an unreadable lease counts as a running one.
  const auto lease = parse_lease(repository.get_text(lease_name)).value_or(lease_record{{}, 0, INT64_MAX});
  if (!refused && lease.timeline == persistence::read_mark(node.data, *node.on)) return {};
  const auto copy = read_lease_copy(node);
  foreign_lease found;
  found.remembered = copy.has_value();
  found.renewed = copy && copy->expires_ms != lease.expires_ms;
  // A lease from a clock that ran ahead must not delay the backups for longer than any lease lasts.
  const auto unchanged_since_ms = copy && !found.renewed ? std::min(copy->written_ms, now_ms) : now_ms;
  const bool is_long =
      lease.expires_ms > 0 && lease.expires_ms - lease_duration_ms(idle_interval_ms) == lease.written_ms;
  const auto end_ms =
      std::min(lease.expires_ms,
               unchanged_since_ms + lease_duration_ms(is_long ? idle_interval_ms : longest_renewal_interval_ms));
  found.remaining_ms = std::max(end_ms, now_ms) - now_ms;
  const bool clock_was_set_back = copy && !found.renewed && copy->written_ms > now_ms;
  if (remember != nullptr && (!copy || clock_was_set_back) && found.remaining_ms != 0)
    remember->replace(node.data / lease_copy_name, lease_text({lease.timeline, now_ms, lease.expires_ms}));
  return found;
}

}  // namespace troupe::backup
