/// Other ensembles than the first: the one that `troupe recover` makes, and the one that a wiped node bootstraps by itself.
/// The same zxid means different things in each, so each has an observer of its own.

#include <algorithm>

#include "persistence/directory/ensemble_mark.hpp"
#include "persistence/directory/history_file.hpp"
#include "persistence/directory/new_history.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "simulator/ensemble.hpp"

namespace troupe::sim {

namespace {

/// What persistence::survivors reads from a real directory.
struct salvage {
  std::vector<zab::snap_chunk> checkpoint;
  zxid_t checkpoint_zxid = 0;
  log_records records;  ///< after the checkpoint, committed or not
  epoch_t accepted_epoch = 0;
  zab::history_identity history;
};

persistence::storage open_stopped(node& n) {
  auto settings = small_storage(n.id);
  settings.decides_alone = !n.on_disk.medium().exists(settings.directory / "not-alone");
  n.on_disk.heal();
  return open_storage(n.on_disk, settings);
}

salvage salvage_from(node& survivor) {
  const auto opened = open_stopped(survivor);
  salvage out;
  out.checkpoint_zxid = opened.state->zxid();
  for (std::uint32_t index = 0; out.checkpoint_zxid != 0 && (index == 0 || !out.checkpoint.back().last); ++index)
    out.checkpoint.push_back(opened.state->read_chunk(index, std::size_t{1} << 20));
  out.records = opened.log->read(out.checkpoint_zxid, SIZE_MAX).records;
  out.accepted_epoch = opened.log->state().accepted_epoch;
  out.history = persistence::history_of(small_storage(survivor.id).directory, opened.log->state().members,
                                        opened.log->state().last, survivor.on_disk.medium());
  return out;
}

/// What persistence::found_directory writes into a real one. Returns the transaction that begins the new history.
log_record found(node& n, const salvage& from, epoch_t epoch, std::uint64_t id) {
  const auto opened = open_stopped(n);
  for (const auto& chunk : from.checkpoint) opened.state->install_chunk(chunk);
  const auto tree = opened.state->load();
  std::vector<tree::applied_change> changes;
  for (const auto& record : from.records) persistence::apply_record(*tree, record, changes);
  const auto history = from.history.child(id, tree->zxid());
  auto beginning = persistence::begin_new_history(*tree, epoch, *opened.state);
  const std::array<zab::persist_op, 3> begin{zab::set_accepted_epoch{epoch}, zab::reset_log{tree->zxid()},
                                             zab::set_current_epoch{epoch}};
  opened.log->write(begin);
  persistence::write_mark(small_storage(n.id).directory, std::to_string(id), n.on_disk.medium());
  persistence::write_history_file(small_storage(n.id).directory, history, n.on_disk.medium());
  return beginning;
}

}  // namespace

void ensemble::recover(node_id survivor, const std::vector<node_id>& into, const std::vector<zab::member>& members) {
  const auto saved = salvage_from(at(survivor));
  auto inherited = watch().committed();
  std::erase_if(inherited, [&](const auto& record) { return record.zxid > saved.checkpoint_zxid; });
  inherited.insert(inherited.end(), saved.records.begin(), saved.records.end());
  world_.count(inherited.back().zxid < watch().last_committed() ? "recovered with a loss" : "recovered without a loss");
  world_.trace([&] { return "a new ensemble is recovered from node " + std::to_string(survivor); });

  membership_ = {members};
  current_ = observers_.size();
  observers_.emplace_back(world_, membership_, ids_, std::move(inherited));
  const auto epoch = saved.accepted_epoch + persistence::epochs_between_histories;
  for (auto id : into) {
    wipe(id);
    watch().on_recovered(id, found(at(id), saved, epoch, current_));
  }
}

void ensemble::expect_stray(node_id id) {
  at(id).lineage = observers_.size();
  observers_.emplace_back(world_, zab::membership{at(id).file.members}, ids_);
}

void ensemble::check_apart(const node& from, const node& to, const zab::message& m) {
  // A leader that is down may have been wiped since it spoke.
  if (from.lineage == to.lineage || !to.up || to.zab->learners() == 0) return;
  const bool has_taken = std::holds_alternative<zab::truncated>(m.body) ||
                         std::holds_alternative<zab::snap_ack>(m.body) || std::holds_alternative<zab::ack>(m.body) ||
                         std::holds_alternative<zab::ack_new_leader>(m.body);
  if (!has_taken) return;
  world_.breach("ensembles_apart", "node " + std::to_string(from.id) + " is synchronised by node " +
                                       std::to_string(to.id) + ", which belongs to another ensemble");
}

}  // namespace troupe::sim
