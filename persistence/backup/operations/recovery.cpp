#include "persistence/backup/operations/recovery.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include "base/hex.hpp"
#include "base/resident_memory.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/backup/ownership/timelines.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/new_history.hpp"

namespace troupe::backup {

using persistence::storage_error;

namespace {

bool have_forked(const persistence::survivor& one, const persistence::survivor& other) {
  return conflicts(zab::relate({.epochs = one.epochs}, {.epochs = other.epochs}));
}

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
  for (const auto& one : all.list())
    for (const auto& other : all.list())
      if (have_forked(one, other))
        throw storage_error(
            one.directory.string() + " and " + other.directory.string() +
            " are forks: each has committed writes that the other lacks. Compare them with `troupe diff`, "
            "and name only the directories of the fork that you want to recover");
}

void describe_tree(recovery_source& source, const tree::database& tree, std::int64_t time_ms) {
  source.zxid = tree.zxid();
  source.time_ms = time_ms;
  source.znodes = tree.node_count();
  source.sum = tree.sum();
  source.epochs = tree.epochs();
}

/// For an empty repository. On another machine its path differs from the recorded one, and it may not be mounted.
void require_no_backups_expected(environment& env, const std::filesystem::path& data) {
  require_known_repository(env, data);
  const auto name = recorded_backups(env, data).base_name;
  if (name.empty()) return;
  throw persistence::storage_error("it has no base backup, although " + data.string() + " remembers the backup " +
                                   name + "; check its location, and that it is mounted");
}

/// A node that finds corruption moves its files to DIR/damaged, which may then have the only copy of acknowledged writes.
/// A node that has given way to another ensemble does the same, so files of another ensemble or fork are left out.
std::unique_ptr<persistence::survivors> open_with_damaged(environment& env,
                                                          const std::vector<std::filesystem::path>& named,
                                                          const progress& told) {
  auto directories = named;
  const auto has_files = [&](const std::filesystem::path& data) {
    auto& files = env.medium_of(data);
    return persistence::read_directory(data, files).has_data();
  };
  for (const auto& directory : named) {
    const auto damaged = directory / "damaged";
    const auto is_same = [&](const auto& other) {
      return has_files(other) && env.canonical(other) == env.canonical(damaged);
    };
    if (has_files(damaged) && std::ranges::none_of(directories, is_same)) directories.push_back(damaged);
  }
  auto all = env.open_survivors(directories, told);
  const auto& found = all->list();
  const auto added = found.begin() + static_cast<std::ptrdiff_t>(named.size());
  const auto identified = std::find_if(found.begin(), added, [](const auto& one) { return one.ensemble_id != 0; });
  for (auto one = added; one != found.end(); ++one) {
    const bool is_fork = std::any_of(found.begin(), added, [&](const auto& other) { return have_forked(*one, other); });
    const bool is_foreign = identified != added && one->ensemble_id != 0 && one->ensemble_id != identified->ensemble_id;
    if (!is_fork && !is_foreign) continue;
    env.warn(one->directory.string() + " is not used, because it belongs to another ensemble or fork");
    std::erase(directories, one->directory);
  }
  if (directories.size() == found.size()) return all;
  all.reset();
  return env.open_survivors(directories, told);
}

/// With --in-place: those of --data, except for copies inside another one, such as DIR/damaged.
std::vector<std::filesystem::path> directories_to_fill(environment& env, const recovery_request& request) {
  if (!request.in_place) return request.into;
  std::set<std::string> named;
  for (const auto& directory : request.data) named.insert(env.canonical(directory).string());
  std::vector<std::filesystem::path> out;
  for (const auto& directory : named) {
    const auto contains_it = [&](const std::string& other) { return directory.starts_with(other + "/"); };
    if (std::none_of(named.begin(), named.end(), contains_it)) out.emplace_back(directory);
  }
  return out;
}

/// A drill stays a drill, even if only its mark is readable.
bool has_drill_mark(environment& env, const std::vector<std::filesystem::path>& directories) {
  return std::ranges::any_of(directories, [&](const std::filesystem::path& data) {
    try {
      return persistence::read_directory(data, env.medium_of(data)).is_drill();
    } catch (const std::runtime_error& e) {
      env.warn(std::string("cannot tell whether this node belongs to a restore drill: ") + e.what());
      return false;
    }
  });
}

}  // namespace

void recovery::survey_data(const persistence::survivors& all, const progress& told) {
  auto& last = data_.last_epoch;
  for (const auto& one : all.list()) {
    last.epoch = std::max({last.epoch, one.accepted_epoch, epoch_of(one.last), epoch_of(one.checkpoint)});
    if (one.accepted_epoch == 0 || !one.trouble.empty())
      last.epoch = std::max(last.epoch, last_recorded_epoch(env_, one.directory));
    last.time_ms = std::max(last.time_ms, one.last_ms);
  }
  try {
    const auto& newest = all.newest();
    data_.newest = newest;
    for (const auto& one : all.list())
      if (one.has_log && one.last > newest.last) data_.superseded.push_back(one);
    const auto identified = std::ranges::find_if(all.list(), [](const auto& one) { return one.ensemble_id != 0; });
    if (identified != all.list().end()) data_.origin.history = identified->history;
    const auto home = newest.directory.filename() == "damaged" ? newest.directory.parent_path() : newest.directory;
    data_.origin.mark = *persistence::read_directory(home, env_.medium_of(home)).mark;
    data_.parent = data_.origin.history.id != 0 ? data_.origin.history : newest.history;
    for (const auto& one : all.list())
      if (data_.parent.id == 0 && one.history.id != 0) data_.parent = one.history;
    *rebuilt_ = all.rebuild(told);
    describe_tree(data_, *rebuilt_->tree, rebuilt_->time_ms);
    data_.notes = rebuilt_->notes;
    data_.lost_from = rebuilt_->lost_from;
    data_.rows = [files = survivors_, kept = rebuilt_](persistence::state_store& to, const progress& written) {
      auto made = kept->tree ? std::exchange(*kept, {}) : files->rebuild();
      files->write(made, to, written);
      return std::move(made.tree);
    };
  } catch (const storage_error& e) {
    data_.problem = e.what();
  }
}

void recovery::survey(const progress& told) {
  const std::size_t steps = env_.has_repository() ? 3 : 2;
  survivors_ = open_with_damaged(env_, request_.data, persistence::part_of(told, 0, steps));
  data_.directories = survivors_->list();
  require_one_ensemble(*survivors_);
  try {
    if (env_.has_repository()) read_repository(persistence::part_of(told, 1, steps));
  } catch (const storage_error& e) {
    archive_.problem = e.what();
  }
  release_free_memory();
  survey_data(*survivors_, persistence::part_of(told, steps - 1, steps));
  survivors_->unlock();
  if (!env_.has_repository() && !data_.rows) throw storage_error(data_.problem);
}

void recovery::read_repository(const progress& told) {
  auto& from = env_.repository();
  const auto known_archived = known_archived_zxid(env_, request_.configured_data);
  const auto all = from.list_readable();
  archive_.warnings = all.problems;
  archive_.once_held = std::max(known_archived, all.last_listed());
  if (!all.bases.empty()) archive_.last_epoch = known_epoch_of(from, all);
  // Files whose manifest is lost still show epochs that the new ensemble must not use again.
  archive_.last_epoch.epoch =
      std::max(archive_.last_epoch.epoch, epoch_of(std::max(all.last_listed(), known_archived_zxid(env_, {}))));
  all.require_newest();
  if (all.bases.empty()) {
    if (!all.problems.empty()) throw damaged_file(all.problems.back());
    for (const auto& directory : request_.data) require_no_backups_expected(env_, directory);
    return;
  }
  const auto covered = coverage_of(all, known_archived);
  if (const auto* open = covered.open_gap()) archive_.open_gap = *open;
  const auto& base = all.bases.back();
  archive_.origin = lineage_of(base);
  archive_.parent = parent_in_repository(env_, base);
  archive_.taken_by = base.source;
  const auto start = choose_base(all, {}, {});
  const auto restored = restore(from, all, start, {.allow_gap = true}, nullptr, told);
  describe_tree(archive_, restored->tree(), restored->time_ms() != 0 ? restored->time_ms() : base.checkpoint_ms);
  archive_.rows = [&from, all, start, of_data = rebuilt_](persistence::state_store& to, const progress& written) {
    of_data->tree.reset();
    release_free_memory();
    return restore(from, all, start, {.allow_gap = true}, &to, written)->take_tree();
  };
}

bool recovery::sources_differ_in_timeline() const {
  if (!data_.rows || !archive_.rows) return false;
  if (!same_timeline(data_.origin, archive_.origin)) return true;
  // The recovered data includes the uncommitted tail of its log, which a later leader may have dropped.
  const bool only_tail_differs = epoch_of(zab::last_common_zxid(data_.epochs, archive_.epochs)) == epoch_of(data_.zxid);
  return !only_tail_differs &&
         conflicts(zab::relate({data_.origin.history, data_.epochs}, {archive_.origin.history, archive_.epochs}));
}

recovery_loss recovery::loss_of(const recovery_source& chosen) const {
  const recovery_source* other = &data_;
  if (&chosen == &data_) other = &archive_;
  if (!env_.has_repository() || !other->problem.empty()) return recovery_loss::unknown;
  if (sources_differ_in_timeline()) return recovery_loss::other_timeline;
  if (other->zxid > chosen.zxid) return recovery_loss::later_transactions;
  return archive_.once_held > chosen.zxid ? recovery_loss::unknown : recovery_loss::nothing;
}

bool recovery::is_possible() const {
  return (data_.rows || archive_.rows) && (archive_.problem.empty() || request_.choice == recovery_choice::data);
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

recovery_plan recovery::plan() const {
  const auto choice = request_.choice;
  const auto now_ms = env_.now_ms();
  if (choice == recovery_choice::undecided) require_data_is_newest();
  const recovery_source* source = &data_;
  if (choice == recovery_choice::repository) source = &archive_;
  if (!source->rows)
    throw storage_error("nothing can be recovered from that source; nothing was changed" +
                        (source->problem.empty() ? "" : ": " + source->problem));
  auto directories = directories_to_fill(env_, request_);
  for (const auto& directory : directories) env_.require_usable(directory, request_.in_place);
  // The mark names the tree, so that nodes with different trees never serve together.
  const auto epoch =
      std::max(data_.last_epoch.epoch, archive_.last_epoch.epoch) + persistence::epochs_between_histories;
  const restore_id id{
      .drill = request_.drill || is_drill(data_.origin.mark) || (!data_.rows && has_drill_mark(env_, request_.data)),
      .name = "recovered-" + to_hex(source->zxid) + "-" + to_hex_digits(source->sum & 0xffffffffU, 8),
      .epoch = epoch};
  const auto accepted = first_epoch({data_.last_epoch, archive_.last_epoch, {epoch_of(archive_.once_held)}}, now_ms);
  // Naming the repository of another ensemble must not make it that of the recovered ensemble.
  const bool is_foreign = source == &data_ && sources_differ_in_timeline();
  const auto repository = inherit_repository(env_, request_.data, !is_foreign);
  const auto parent = source->parent.id != 0 ? source->parent : repository_ancestor(repository.id);
  return {.source = source,
          .epoch = epoch,
          .accepted_epoch = accepted,
          .founded = branch_from(parent, source->zxid, id, epoch),
          .loss = loss_of(*source),
          .directories = std::move(directories),
          .repository = repository,
          .planned_ms = now_ms};
}

void recovery::execute(const recovery_plan& plan, const progress& told,
                       const std::function<void(const written_directory&)>& on_written) const {
  const auto fill = [&](persistence::state_store& to) {
    const auto written = plan.source->rows(to, told);
    if (written->zxid() != plan.source->zxid || written->sum() != plan.source->sum)
      throw storage_error("the source has changed since the recovery was planned; run the command again");
    persistence::begin_new_history(*written, plan.epoch, to);
    told(0, 0);  // the last moment at which the recovery can be interrupted
    return plan.founded;
  };
  const bool among_others = plan.directories.size() > 1;
  for (const auto& directory : plan.directories) {
    const auto set_aside =
        env_.create({directory, request_.in_place, plan.epoch, plan.accepted_epoch, among_others}, fill);
    plan.repository.record_in(env_, directory);
    if (on_written) on_written({directory, set_aside});
  }
  wait_for_next_epoch(env_, plan.planned_ms);
}

}  // namespace troupe::backup
