#include "persistence/repair/survivors.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <tuple>

#include "base/resident_memory.hpp"
#include "cluster/members/history_relation.hpp"
#include "cluster/members/members_record.hpp"
#include "persistence/checkpoint/checkpoint_copy.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/directory/data_directory.hpp"
#include "persistence/directory/directory_state.hpp"
#include "persistence/directory/set_aside.hpp"
#include "persistence/directory/stopped_directory.hpp"
#include "persistence/lmdb/read_only_medium.hpp"
#include "persistence/log/commit_point.hpp"
#include "persistence/log/journal.hpp"
#include "persistence/log/lmdb_log.hpp"
#include "persistence/log/log_replay.hpp"
#include "persistence/log/record_order.hpp"
#include "persistence/store/file_io.hpp"
#include "schema/flat_message.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t readers_map_size = std::size_t{1} << 36;
constexpr std::size_t piece_bytes = std::size_t{1} << 20;

std::string what_of(const std::exception& e) {
  auto* damage = dynamic_cast<const data_damage*>(&e);
  return damage != nullptr ? damage->found() : e.what();
}

/// A learner logs the history of an epoch before it enters that epoch, so its last record counts too.
auto rank_of(const survivor& one) {
  return std::tuple(one.has_log, std::max(one.current_epoch, epoch_of(one.last)), one.last, one.trouble.empty(),
                    one.has_log ? 0 : one.checkpoint);
}

bool has_record_of_ensemble(const std::vector<zab::kept_members>& logged, std::uint64_t ensemble_id) {
  return std::ranges::any_of(logged, [&](const zab::kept_members& one) {
    const auto record = members::read_members(one.record);
    return record && record->members.identity.id == ensemble_id;
  });
}

}  // namespace

struct survivors::opened {
  std::shared_ptr<void> lock;
  std::unique_ptr<lmdb_log> log;
  std::unique_ptr<lmdb_state> state;
  std::unique_ptr<tree::database> tree;  ///< of `state`; at most one directory has it
  log_records journal;                   ///< behind what `log` has

  std::optional<shared_bytes> find(zxid_t) const;
  void add_logged_epochs(survivor&, zxid_t committed) const;
};

std::optional<shared_bytes> survivors::opened::find(zxid_t zxid) const {
  for (const auto& r : journal)
    if (r.zxid == zxid) return r.payload;
  if (!log) return std::nullopt;
  auto found = log->find(std::array{zxid}, piece_bytes).records;
  return found.empty() ? std::nullopt : std::optional(found.front().payload);
}

void survivors::opened::add_logged_epochs(survivor& about, zxid_t committed) const {
  // Only the record itself proves that the log before it is the committed history.
  if (committed <= about.checkpoint || !find(committed)) return;
  auto epochs = about.first <= about.checkpoint ? about.epochs : epoch_chain{};
  const auto append = [&](const log_record& record) {
    if (record.zxid <= about.checkpoint || record.zxid > committed) return;
    if (const auto id = zab::epoch_id_of(record); id != 0 || !epochs.empty()) epochs.append(record.zxid, id);
  };
  log->visit(std::max(about.first, about.checkpoint), [&](zxid_t zxid, const std::optional<std::string_view>& payload) {
    if (payload)
      append({zxid, shared_bytes::copy_of(*payload)});
    else if (zxid < committed)
      epochs = {};  // A chain has no gaps.
  });
  std::ranges::for_each(journal, append);
  about.epochs = std::move(epochs);
}

survivors::survivors(const std::vector<std::filesystem::path>& directories, const progress& told) {
  for (const auto& directory : directories) {
    if (!check_directory(directory)) fail_file(directory, "open", ENOENT);
    const auto found = read_directory(directory);
    refuse_unfinished(found);
    std::error_code ignored;
    if (!std::filesystem::exists(directory / "log", ignored) && !std::filesystem::exists(directory / "state", ignored))
      throw storage_error(directory.string() + ": is not the data directory of a node; specify the node's data-dir");
    found.require_known_level();
    add(directory, read_only_medium(), lock_for_reading(directory), part_of(told, list_.size(), directories.size()));
  }
}

survivors::survivors(const std::vector<std::filesystem::path>& directories,
                     const std::function<medium&(const std::filesystem::path&)>& medium_of, const progress& told) {
  for (const auto& directory : directories)
    add(directory, medium_of(directory), nullptr, part_of(told, list_.size(), directories.size()));
}

void survivors::add(const std::filesystem::path& directory, medium& on, std::shared_ptr<void> lock,
                    const progress& told) {
  auto& from = *opened_.emplace_back(std::make_unique<opened>());
  auto& about = list_.emplace_back();
  about.directory = directory;
  from.lock = std::move(lock);
  auto attempt = [&](const auto& look) {
    try {
      look();
    } catch (const std::exception& e) {
      if (std::ranges::count(about.trouble, what_of(e)) == 0) about.trouble.push_back(what_of(e));
    }
  };
  about.owner = "an unknown node";
  const auto files = read_directory(directory, on);
  attempt([&] { about.owner = files.owner_text(); });
  release_tree();
  attempt([&] {
    auto state = std::make_unique<lmdb_state>(directory / "state", readers_map_size, on);
    from.tree = state->load(told);
    about.epochs = from.tree->epochs();
    about.has_checkpoint = true;
    about.checkpoint = state->zxid();
    from.state = std::move(state);
  });
  attempt([&] {
    const lmdb_log_settings settings{
        .directory = directory / "log", .map_size_bytes = readers_map_size, .journaled = true, .mendable = true};
    from.log = std::make_unique<lmdb_log>(settings, on);
    const auto state = from.log->state();
    about.has_log = true;
    about.first = state.base;
    about.last = state.last;
    about.current_epoch = state.current_epoch;
    about.accepted_epoch = state.accepted_epoch;
    // What the only voter has logged is committed, so its observers may have the founding record.
    const bool decides_alone = !*files.origin;
    about.history = files.history_of(state.members, decides_alone ? INT64_MAX : about.checkpoint);
    // Until the founding record, each node of an imported ensemble has another id.
    if (decides_alone || has_record_of_ensemble(state.members, about.history.id)) about.ensemble_id = about.history.id;
  });
  // A recovery also keeps a founding record that this node did not know to be committed.
  if (from.log && about.history.id == 0)
    attempt([&] { about.history = files.history_of(from.log->state().members, INT64_MAX); });
  // A recovery from the checkpoint alone still descends from this ensemble, and so may use its backup repository.
  if (about.history.id == 0) attempt([&] { about.history = files.history_without_log(); });
  if (!from.log) return;
  attempt([&] {
    if (from.log->journal().id == 0) return;
    journal newest(directory / "log" / "journal", from.log->journal(), on);
    for (auto& r : newest.read_to_end()) {
      if (!continues(about.last, r.zxid, r.payload.view()))
        throw data_damage(newest.place() + ": does not match the transaction log");
      about.last = r.zxid;
      from.journal.push_back(std::move(r));
    }
    newest.require_intact_end();
  });
  attempt([&] {
    if (const auto last = from.find(about.last))
      about.last_ms = wire::flat_message(*last).get<wire::Transaction>().getTimeMs();
  });
  attempt([&] { from.add_logged_epochs(about, read_commit_point(directory, on)); });
  attempt([&] { from.log->check_high_water(about.last, (directory / "log").string()); });
  attempt([&] {
    const auto damaged = from.log->damaged(about.first);
    if (!damaged.empty())
      throw data_damage((directory / "log").string() + ": " + std::to_string(damaged.size()) +
                        " records are corrupt, the first is " + zxid_text(damaged.front()));
  });
}

survivors::~survivors() = default;
const std::vector<survivor>& survivors::list() const { return list_; }

const survivor& survivors::newest() const {
  const auto found = std::ranges::max_element(list_, {}, rank_of);
  if (found == list_.end() || (!found->has_log && found->checkpoint == 0))
    throw storage_error("none of these directories has a readable transaction log or checkpoint");
  return *found;
}

std::optional<survivors::stretch> survivors::next_stretch(zxid_t after, bool is_committed,
                                                          const std::vector<bool>& used_up) const {
  std::optional<stretch> next;
  for (std::size_t index = 0; index < list_.size(); ++index) {
    const auto& one = list_[index];
    if (!one.has_log || after < one.first || after > one.last) continue;
    if (used_up[index]) continue;
    // Every log that goes beyond a committed transaction has that transaction in its history.
    if (!is_committed && after != one.first && !opened_[index]->find(after)) continue;
    if (!next || rank_of(one) > rank_of(list_[next->index])) next = stretch{index, one.last, false};
  }
  if (!next) return next;
  for (const auto& newer : list_)
    if (rank_of(newer) > rank_of(list_[next->index]) && newer.first > after && opened_[next->index]->find(newer.first))
      return stretch{next->index, newer.first, true};
  return next;
}

survivors::result survivors::rebuild(const progress& told) const {
  const auto& best = newest();
  const auto& from = *opened_[static_cast<std::size_t>(&best - list_.data())];
  // Checkpoints hold only what was committed, which is in every later history: that of another node does as well.
  const opened* base = nullptr;
  for (const auto& one : opened_)
    if (one->state && (base == nullptr || one->state->zxid() > base->state->zxid())) base = one.get();
  const bool own_fits = from.state && best.first <= best.checkpoint && base->state->zxid() <= best.last;
  if (own_fits && (best.trouble.empty() || best.checkpoint == base->state->zxid())) base = &from;
  if (base == nullptr)
    throw storage_error(best.directory.string() +
                        ": its checkpoint cannot be read, and no other checkpoint matches its transaction log");
  result out;
  if (base != &from)
    out.notes.push_back("the checkpoint of " + best.directory.string() + (from.state ? " is older" : " is corrupt") +
                        ": taken from another directory");
  while (opened_[out.base].get() != base) ++out.base;
  out.tree = std::move(opened_[out.base]->tree);
  release_tree();
  if (!out.tree) out.tree = base->state->load(part_of(told, 0, 2));
  const auto applied = part_of(told, 1, 2);

  std::vector<tree::applied_change> changes;
  std::size_t mended = 0;
  std::uint64_t records = 0;
  const auto all_records = records_between(base->state->zxid(), best.last);
  const auto note_time = [&](const shared_bytes& payload) {
    out.time_ms = wire::flat_message(payload).get<wire::Transaction>().getTimeMs();
  };
  // As a start does. What it leaves are the journal, and the records from the first corrupt one on.
  const auto replay_intact = [&](const opened& source, zxid_t last) {
    const auto report = [&](std::uint64_t done, std::uint64_t) { applied(records + done, all_records); };
    report(0, 0);
    const auto replayed = replay_log(*source.log, *out.tree, std::min(last, source.log->state().last), report);
    records += replayed.transactions;
    if (replayed.transactions != 0) note_time(source.find(out.tree->zxid()).value());
  };
  auto apply = [&](zxid_t zxid, std::optional<shared_bytes> payload) {
    applied(++records, all_records);
    if (out.lost_from != 0 || zxid <= out.tree->zxid()) return;
    for (auto other = opened_.begin(); !payload && other != opened_.end(); ++other)
      if (payload = (*other)->find(zxid); payload) ++mended;
    if (!payload) {
      out.lost_from = zxid;
      return;
    }
    apply_record(*out.tree, {zxid, *payload}, changes);
    note_time(*payload);
  };
  std::vector<bool> used_up(list_.size());
  bool is_committed = true;
  while (const auto next = next_stretch(out.tree->zxid(), is_committed, used_up)) {
    const auto before = out.tree->zxid();
    const auto& source = *opened_[next->index];
    try {
      replay_intact(source, next->last);
      source.log->visit(out.tree->zxid(), [&](zxid_t zxid, const std::optional<std::string_view>& payload) {
        if (zxid <= next->last) apply(zxid, payload ? std::optional(shared_bytes::copy_of(*payload)) : std::nullopt);
      });
      for (const auto& record : source.journal)
        if (record.zxid <= next->last) apply(record.zxid, record.payload);
    } catch (const data_damage& e) {
      out.notes.push_back(e.found());
    }
    if (out.tree->zxid() == before || !next->leads_to_newer_log) used_up[next->index] = true;
    if (&source != &from && out.tree->zxid() != before)
      out.notes.push_back("the transactions after " + zxid_text(before) + " up to " + zxid_text(out.tree->zxid()) +
                          " were taken from " + list_[next->index].directory.string());
    if (out.tree->zxid() != before) is_committed = next->leads_to_newer_log;
    // A corrupt log may have lost its end, which an older log may still have.
    if (out.lost_from != 0 || (!next->leads_to_newer_log && list_[next->index].trouble.empty())) break;
  }
  if (out.lost_from == 0 && out.tree->zxid() < best.last) out.lost_from = out.tree->zxid() + 1;
  if (mended != 0)
    out.notes.push_back(std::to_string(mended) + (mended == 1 ? " corrupt record was" : " corrupt records were") +
                        " taken from the other directories");
  if (out.tree->zxid() == 0) throw storage_error(best.directory.string() + ": no transaction can be read");
  return out;
}

void survivors::write(result& rebuilt, state_store& into, const progress& told) const {
  copy_checkpoint(*opened_[rebuilt.base]->state, *rebuilt.tree, into, told);
}

void survivors::release_tree() const {
  for (const auto& one : opened_) one->tree.reset();
  release_free_memory();
}

void survivors::unlock() {
  for (const auto& one : opened_) one->lock.reset();
}

}  // namespace troupe::persistence
