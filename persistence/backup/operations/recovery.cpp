#include "persistence/backup/operations/recovery.hpp"

#include <algorithm>
#include <set>
#include <utility>
#include "base/hex.hpp"
#include "base/resident_memory.hpp"
#include "persistence/backup/operations/replacement_input.hpp"
#include "persistence/backup/ownership/admission.hpp"
#include "persistence/backup/ownership/known_repository.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/new_history.hpp"
#include "persistence/repair/healing.hpp"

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

}  // namespace

/// With --in-place: those of --data, except for copies inside another one, such as DIR/damaged.
std::vector<std::filesystem::path> recovery::targets() const {
  if (!request_.in_place) return request_.into;
  std::set<std::string> named;
  for (const auto& directory : request_.data) named.insert(env_.canonical(directory).string());
  std::vector<std::filesystem::path> out;
  for (const auto& directory : named) {
    const auto contains_it = [&](const std::string& other) { return directory.starts_with(other + "/"); };
    if (std::none_of(named.begin(), named.end(), contains_it)) out.emplace_back(directory);
  }
  return out;
}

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
    const auto& stores = newest.directory;
    const bool has_only_stores =
        stores.filename() == "damaged" && !persistence::was_given_up(stores, env_.medium_of(stores));
    const auto owner = has_only_stores ? stores.parent_path() : stores;
    data_.origin.mark = *persistence::read_directory(owner, env_.medium_of(owner)).mark;
    data_.parent = data_.origin.history.id != 0 ? data_.origin.history : newest.history;
    for (const auto& one : all.list())
      if (data_.parent.id == 0 && one.history.id != 0) data_.parent = one.history;
    *rebuilt_ = all.rebuild(told);
    describe_tree(data_, *rebuilt_->tree, rebuilt_->time_ms);
    data_.notes = rebuilt_->notes;
    data_.lost_from = rebuilt_->lost_from;
    data_.rows = [files = survivors_, rebuilt = rebuilt_](persistence::state_store& to, const progress& written) {
      auto made = rebuilt->tree ? std::exchange(*rebuilt, {}) : files->rebuild();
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
  read_repository(persistence::part_of(told, 1, steps));
  archive_.problem = repository_.problem;
  release_free_memory();
  survey_data(*survivors_, persistence::part_of(told, steps - 1, steps));
  survivors_->unlock();
  if (!env_.has_repository() && !data_.rows) throw storage_error(data_.problem);
}

void recovery::read_repository(const progress& told) try {
  contents all;
  repository_ = view_repository(env_, request_.configured_data, request_.data, &all);
  if (all.bases.empty()) return;
  auto& from = env_.repository();
  const auto covered = coverage_of(all, repository_.once_held);
  if (const auto* open = covered.open_gap()) archive_.open_gap = *open;
  const auto& base = all.bases.back();
  archive_.origin = lineage_of(base);
  archive_.parent = parent_in_repository(env_, base);
  archive_.taken_by = base.source;
  const auto start = choose_base(all, {}, {});
  survivors_->release_tree();
  const auto restored = restore(from, all, start, {.allow_gap = true}, told);
  describe_tree(archive_, restored->tree(), restored->time_ms() != 0 ? restored->time_ms() : base.checkpoint_ms);
  archive_.rows = [&from, all, start, of_data = rebuilt_](persistence::state_store& to, const progress& written) {
    of_data->tree.reset();
    release_free_memory();
    return restore_into(to, from, all, start, {.allow_gap = true}, written)->take_tree();
  };
  repository_.end.epochs = archive_.epochs;
  repository_.end.last = archive_.zxid;
} catch (const storage_error& e) {
  repository_.problem = e.what();
}

orders::position recovery::data_position() const {
  if (!data_.rows) return {};
  // The recovered data includes the uncommitted tail of its log, which a later leader may have dropped.
  const auto common = zab::last_common_zxid(data_.epochs, archive_.epochs);
  const auto epochs = epoch_of(common) == epoch_of(data_.zxid) ? data_.epochs.up_to(common) : data_.epochs;
  return {data_.origin.mark, data_.origin.history, epochs, epoch_of(data_.zxid), data_.zxid};
}

orders::node_state recovery::state_of_data(const local_node& here) const {
  orders::node_state all{.id = here.id, .data = data_position()};
  for (const auto& directory : request_.data) {
    const auto one = state_of_directory(env_, {.data = directory});
    if (one.members.voters() > all.members.voters()) all.members = one.members;
    if (one.fenced_by != 0) all.fenced_by = one.fenced_by;
    // A drill stays a drill, even if only its mark is readable.
    if (!data_.rows && one.data.mark.drill) all.data.mark = one.data.mark;
  }
  return all;
}

bool recovery::sources_differ_in_timeline() const {
  return data_.rows && archive_.rows && !are_comparable(data_position(), repository_.end);
}

recovery_loss recovery::loss_of(const recovery_source& chosen) const {
  const recovery_source* other = &data_;
  if (&chosen == &data_) other = &archive_;
  if (!env_.has_repository() || !other->problem.empty()) return recovery_loss::unknown;
  if (sources_differ_in_timeline()) return recovery_loss::other_timeline;
  if (other->zxid > chosen.zxid) return recovery_loss::later_transactions;
  return repository_.once_held > chosen.zxid ? recovery_loss::unknown : recovery_loss::nothing;
}

bool recovery::is_possible() const {
  return (data_.rows || archive_.rows) && (archive_.problem.empty() || request_.choice == recovery_choice::data);
}

recovery_plan recovery::plan(replacement_input around) const {
  const auto now_ms = env_.now_ms();
  around.directory = state_of_data(around.here);
  around.named_directories = request_.data.size();
  around.repository = repository_;
  around.now_ms = now_ms;
  const auto decided =
      plan_replacement(around, {replacement_kind::recover_stopped, request_.choice, request_.ignore_lease});
  // This form of the command does not ask before it writes.
  if (decided.from_repository && request_.choice == recovery_choice::undecided)
    throw invalid_request("the repository is ahead of the data directories; choose --use=repository or --use=data");
  const recovery_source* source = &data_;
  if (decided.from_repository) source = &archive_;
  if (!source->rows)
    throw storage_error("nothing can be recovered from that source; nothing was changed" +
                        (source->problem.empty() ? "" : ": " + source->problem));
  auto directories = targets();
  for (const auto& directory : directories) env_.require_usable(directory, request_.in_place);
  // The mark names the tree, so that nodes with different trees never serve together.
  const auto epoch =
      std::max(data_.last_epoch.epoch, repository_.last_epoch.epoch) + persistence::epochs_between_histories;
  restore_id id((request_.clone ? zab::lone_clone_prefix : recovered_prefix) + to_hex(source->zxid) + "-" +
                to_hex_digits(source->sum & 0xffffffffU, 8));
  id.drill = around.directory.data.mark.drill;
  id.epoch = epoch;
  const auto accepted =
      first_epoch({data_.last_epoch, repository_.last_epoch, {epoch_of(repository_.once_held)}}, now_ms);
  // Naming the repository of another ensemble must not make it that of the recovered ensemble.
  const bool is_foreign = source == &data_ && sources_differ_in_timeline();
  const auto repository =
      request_.clone ? inherited_repository{} : inherit_repository(env_, request_.data, !is_foreign);
  const auto parent = source->parent.id != 0 ? source->parent : repository_ancestor(repository.id);
  return {.source = source,
          .epoch = epoch,
          .accepted_epoch = accepted,
          .founded = branch_from(parent, source->zxid, id, epoch),
          .loss = loss_of(*source),
          .directories = std::move(directories),
          .repository = repository,
          .planned_ms = now_ms,
          .awaited_lease = decided.awaits_lease ? std::optional(repository_.lease) : std::nullopt};
}

void recovery::execute(const recovery_plan& plan, const progress& told,
                       const std::function<void(const written_directory&)>& on_written) const {
  if (plan.awaited_lease) await_lease_expiry(env_, *plan.awaited_lease, plan.planned_ms);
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
        env_.create({{.directory = directory}, plan.epoch, among_others, plan.accepted_epoch, request_.in_place}, fill);
    plan.repository.record_in(env_, directory);
    if (on_written) on_written({directory, set_aside});
  }
  wait_for_next_epoch(env_, plan.planned_ms);
}

}  // namespace troupe::backup
