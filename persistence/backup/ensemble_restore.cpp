#include "persistence/backup/ensemble_restore.hpp"

#include <algorithm>
#include "base/hex.hpp"
#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/directory/new_history.hpp"

namespace troupe::backup {

namespace {

constexpr std::string_view before_zxid = "-at-";

epoch_t last_epoch_of(const contents& all, const manifest& base) {
  // Clients have also seen the transactions after a gap.
  return std::max(base.epoch, epoch_of(base.name == all.bases.back().name ? all.last_listed() : all.end_of(base)));
}

}  // namespace

std::optional<zxid_t> zxid_in_mark(std::string_view mark) {
  const auto begin = mark.find(before_zxid);
  if (begin == std::string_view::npos) return {};
  mark.remove_prefix(begin + before_zxid.size());
  return mark.starts_with("0x") ? parse_hex(mark.substr(0, mark.find('-'))) : std::nullopt;
}

void require_older_than_mark(const contents& all, const manifest& base, const std::string& mark) {
  const auto epoch = epoch_in_mark(mark);
  if (epoch && *epoch <= last_epoch_of(all, base))
    throw invalid_request("the backup " + base.name + " is younger than the mark " + mark +
                          ": that ensemble runs already; start this node on an empty data-dir");
}

ensemble_restore::ensemble_restore(const store& from, const contents& all, restore_request request, std::int64_t now_ms,
                                   std::uint32_t random)
    : store_(from), all_(all), request_(std::move(request)), random_(random) {
  require_older_than_mark(all, request_.base, request_.mark);
  request_.into.require_usable();
  plan_.parent = parent_identity(request_.base);
  if (!request_.mark.empty()) {
    // Each machine must get the same epoch, so its clock and its old data do not count.
    plan_.epoch = epoch_in_mark(request_.mark).value_or(first_epoch({{last_epoch_of(all, request_.base)}}, now_ms));
    return;
  }
  std::vector<known_epoch> sources{known_epoch_of(from, all), {epoch_of(request_.when.known_archived)}};
  for (const auto& directory : request_.into.directories) {
    try {
      if (const auto epoch = epoch_in_mark(persistence::read_mark(directory))) sources.push_back({*epoch});
    } catch (const std::runtime_error& e) {
      plan_.warnings.push_back(std::string("the epoch of the data to replace is unknown: ") + e.what());
    }
  }
  plan_.epoch = first_epoch(sources, now_ms);
}

restored_directory ensemble_restore::execute(const std::filesystem::path& directory, const progress& told) const {
  restored_directory result;
  const auto fill = [&](persistence::state_store& to) {
    const auto restored = restore(store_, all_, request_.base, request_.when, &to, told);
    result.zxid = restored->tree().zxid();
    result.time_ms = restored->time_ms() != 0 ? restored->time_ms() : request_.base.checkpoint_ms;
    persistence::begin_new_history(restored->tree(), plan_.epoch, to);
    result.znodes = restored->tree().node_count();
    told(1, 1);  // the last moment at which the restore can be interrupted
    result.mark = request_.mark;
    if (result.mark.empty())
      result.mark =
          mark_with_epoch(to_hex_digits(random_, 8) + std::string(before_zxid) + to_hex(result.zxid), plan_.epoch);
    return branch_from(plan_.parent, result.zxid, result.mark, plan_.epoch);
  };
  result.set_aside =
      request_.into.fill(directory, [&] { persistence::found_marked_directory(directory, plan_.epoch, fill); });
  return result;
}

}  // namespace troupe::backup
