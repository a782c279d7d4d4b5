#include "persistence/backup/recovery.hpp"

#include <algorithm>
#include "base/hex.hpp"
#include "persistence/backup/restoring.hpp"
#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/directory/new_history.hpp"

namespace troupe::backup {

using persistence::storage_error;

namespace {

/// Epochs and zxids of different ensembles say nothing about which data is newer.
void require_one_ensemble(const persistence::survivors& all) {
  const persistence::survivor* first = nullptr;
  for (const auto& one : all.list()) {
    if (one.ensemble_id == 0) continue;
    if (!first) first = &one;
    if (one.ensemble_id != first->ensemble_id)
      throw storage_error("ensemble id mismatch: " + first->directory.string() + " and " + one.directory.string() +
                          " belong to different ensembles. Look at each with `troupe tree`, and name only the "
                          "directories of the ensemble that you want to recover");
  }
}

void describe_tree(recovery_source& source, const tree::database& tree, std::int64_t time_ms) {
  source.zxid = tree.zxid();
  source.time_ms = time_ms;
  source.znodes = tree.node_count();
  source.sum = tree.sum();
}

}  // namespace

void recovery::survey_data(const persistence::survivors& all, const progress& told) {
  require_one_ensemble(all);
  auto& last = data_.last_epoch;
  for (const auto& one : all.list()) {
    last.epoch = std::max({last.epoch, one.accepted_epoch, epoch_of(one.last), epoch_of(one.checkpoint)});
    last.time_ms = std::max(last.time_ms, one.last_ms);
  }
  try {
    const auto& newest = all.newest();
    const auto identified = std::ranges::find_if(all.list(), [](const auto& one) { return one.ensemble_id != 0; });
    if (identified != all.list().end()) data_.origin.history = identified->history;
    data_.origin.mark = persistence::read_mark(newest.directory);
    data_.parent = data_.origin.history.id != 0 ? data_.origin.history : newest.history;
    auto rows = std::make_unique<persistence::memory_state>();
    const auto made = all.rebuild(*rows, told);
    describe_tree(data_, *made.tree, made.time_ms);
    data_.notes = made.notes;
    data_.lost_from = made.lost_from;
    data_.rows = std::move(rows);
  } catch (const storage_error& e) {
    data_.problem = e.what();
  }
}

void recovery::survey_repository(store& from, zxid_t known_archived, const progress& told) {
  try {
    read_repository(from, known_archived, told);
  } catch (const storage_error& e) {
    archive_.problem = e.what();
  }
}

void recovery::read_repository(store& from, zxid_t known_archived, const progress& told) {
  const auto all = from.list_readable();
  archive_.warnings = all.problems;
  archive_.once_held = std::max(known_archived, all.last_listed());
  if (!all.bases.empty()) archive_.last_epoch = known_epoch_of(from, all);
  all.require_newest();
  if (all.bases.empty()) {
    if (!all.problems.empty()) throw damaged_file(all.problems.back());
    return;
  }
  const auto covered = coverage_of(all, known_archived);
  if (const auto* open = covered.open_gap()) archive_.open_gap = *open;
  const auto& base = all.bases.back();
  archive_.origin = lineage_of(base);
  archive_.parent = parent_identity(base);
  archive_.taken_by = base.source;
  auto rows = std::make_unique<persistence::memory_state>();
  const auto restored = restore(from, all, base, {.allow_gap = true}, rows.get(), told);
  rows->write(restored->tree().take_delta());
  describe_tree(archive_, restored->tree(), restored->time_ms() != 0 ? restored->time_ms() : base.checkpoint_ms);
  archive_.rows = std::move(rows);
}

bool recovery::sources_differ_in_timeline() const {
  return data_.rows && archive_.rows && !same_timeline(data_.origin, archive_.origin);
}

void recovery::require_data_is_newest() const {
  if (!archive_.problem.empty())
    throw storage_error("the repository cannot be read, and may have later transactions than the data directories: " +
                        archive_.problem +
                        ". Nothing was changed; make the repository readable, or accept the loss with --use=data");
  if (sources_differ_in_timeline())
    throw invalid_request(
        "the repository is of another timeline or ensemble than the data directories; choose --use=repository or "
        "--use=data");
  if (archive_.zxid > data_.zxid)
    throw invalid_request("the repository is ahead of the data directories; choose --use=repository or --use=data");
  if (archive_.once_held > data_.zxid)
    throw storage_error("the repository once reached " + to_hex(archive_.once_held) +
                        ", beyond the data directories, but files are missing or corrupted. Nothing was changed; put "
                        "the files back, or accept the loss with --use=data");
}

recovery_plan recovery::plan(recovery_choice choice, destinations into, std::int64_t now_ms) const {
  if (choice == recovery_choice::undecided) require_data_is_newest();
  const recovery_source* source = &data_;
  if (choice == recovery_choice::repository) source = &archive_;
  if (!source->rows) throw storage_error("nothing can be recovered from that source; nothing was changed");
  into.require_usable();
  // The mark names the tree, so that nodes with different trees never serve together.
  const auto epoch =
      std::max(data_.last_epoch.epoch, archive_.last_epoch.epoch) + persistence::epochs_between_histories;
  const auto mark =
      mark_with_epoch("recovered-" + to_hex(source->zxid) + "-" + to_hex_digits(source->sum & 0xffffffffU, 8), epoch);
  const auto accepted = first_epoch({data_.last_epoch, archive_.last_epoch, {epoch_of(archive_.once_held)}}, now_ms);
  return {source, epoch, accepted, branch_from(source->parent, source->zxid, mark, epoch), std::move(into)};
}

std::filesystem::path recovery::execute(const recovery_plan& plan, const std::filesystem::path& directory,
                                        const progress& told) {
  const auto fill = [&](persistence::state_store& to) {
    constexpr std::size_t chunk_bytes = std::size_t{1} << 20;
    auto& rows = *plan.source->rows;
    const auto all_bytes = rows.size_bytes();
    for (std::uint32_t index = 0; !to.install_chunk(rows.read_chunk(index, chunk_bytes)); ++index)
      told(index * chunk_bytes, all_bytes);
    persistence::begin_new_history(*to.load(), plan.epoch, to);
    told(0, 0);  // the last moment at which the recovery can be interrupted
    return plan.founded;
  };
  const bool among_others = plan.into.directories.size() > 1;
  return plan.into.fill(directory, [&] {
    persistence::found_marked_directory(directory, plan.epoch, fill, among_others, plan.accepted_epoch);
  });
}

}  // namespace troupe::backup
