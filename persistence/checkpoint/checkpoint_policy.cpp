#include "persistence/checkpoint/checkpoint_policy.hpp"

#include <algorithm>
#include <utility>

namespace troupe::persistence {

namespace {

/// Free space changes slowly, and the policy runs on the thread that serves the clients.
constexpr std::int64_t measure_volumes_every_ms = 1'000;

}  // namespace

checkpoint_policy::checkpoint_policy(const checkpoint_settings& settings, checkpoint_callbacks callbacks,
                                     const tree::database& db, std::int64_t now_us)
    : settings_(settings), callbacks_(std::move(callbacks)), schedule_(settings.limits), parts_(settings.parts) {
  schedule_.replayed(settings.replayed);
  // No checkpoint has the replayed changes, and all of them may be deletes.
  deletes_.on_applied(db.delta_size(), 0, now_us);
}

checkpoint_effects checkpoint_policy::advance(tree::database& db, std::int64_t now_us) {
  const auto log_bytes = schedule_.log_bytes();
  const auto tree_bytes = db.memory_bytes();
  const auto part_bytes = parts_.bytes(tree_bytes);
  const bool collects = has_many_changes(db);
  const auto room_bytes = collects ? deferrable_bytes(tree_bytes, part_bytes, now_us / 1000) : 0;
  if (deletes_.wants_checkpoint()) schedule_.want(true, health::unlimited);
  if (!schedule_.begins(db.delta_size(), tree_bytes, room_bytes)) return {};

  checkpoint_effects out;
  out.began_spool = spool_if_outrun(db);
  if (spool_)
    out.changes = spool_->fill(db);
  else if (collects || collector_.has_begun())
    out.changes = collector_.collect(db, part_limit::max_copied_bytes(tree_bytes, part_bytes));
  else
    out.changes = db.take_changes(part_bytes, settings_.limits.page_bytes);
  if (!out.changes) {
    // The copy is not complete, so there is nothing to write yet, and the next step is due at once.
    schedule_.continues();
    schedule_.written();
    out.wants_turn = true;
    return out;
  }

  out.earlier_parts = std::move(spool_);
  deletes_.reset();
  if (out.changes->partial()) {
    schedule_.continues();
    parts_.on_partial(part_bytes, log_bytes);
  } else {
    parts_.reset();
  }
  return out;
}

/// Whether the changes are copied in steps. That needs spare memory, so it is not done on a node that is short of memory, or for a
/// checkpoint that is already being written in parts.
bool checkpoint_policy::has_many_changes(const tree::database& db) const {
  return db.delta_size() >= settings_.limits.entries && !parts_.has_begun() && !parts_.is_memory_short();
}

/// How far the transaction log may grow while scattered changes wait for one rewrite of the file. 0: they must not wait.
std::uint64_t checkpoint_policy::deferrable_bytes(std::uint64_t tree_bytes, std::size_t part_bytes,
                                                  std::int64_t now_ms) {
  if (now_ms >= next_measurement_ms_) {
    next_measurement_ms_ = now_ms + measure_volumes_every_ms;
    volumes_ = callbacks_.measure_volumes();
  }
  if (!settings_.disk.may_defer_checkpoint(volumes_, tree_bytes)) return 0;
  return part_limit::max_deferred_bytes(tree_bytes, part_bytes);
}

bool checkpoint_policy::spool_if_outrun(const tree::database& db) {
  if (!parts_.has_begun()) return false;
  const auto whole_bytes =
      tree::checkpoint_cost(db.memory_bytes(), db.node_count() + db.delta_size(), settings_.limits.page_bytes);
  const auto volumes = callbacks_.measure_volumes();
  if (!parts_.needs_spool(whole_bytes, settings_.disk.outrun_log_bytes(volumes))) return false;
  parts_.reset();
  spool_ = std::make_unique<checkpoint_spool>(callbacks_.open_scratch_file(), settings_.spool_part_bytes,
                                              settings_.disk.spool_bytes(volumes));
  return true;
}

void checkpoint_policy::after_applying(const tree::database& db, std::span<const log_record> applied,
                                       std::size_t znodes_before, std::int64_t now_us) {
  schedule_.applied(applied);
  deletes_.on_applied(znodes_before, db.node_count(), now_us);
}

void checkpoint_policy::on_free_memory(std::size_t free_bytes) {
  parts_.fit_to_free_memory(free_bytes);
  schedule_.set_memory_short(parts_.is_memory_short());
}

void checkpoint_policy::on_own_delete_limit(std::uint64_t bytes) {
  own_delete_bytes_ = bytes;
  limit_deletes();
}

void checkpoint_policy::on_followers_delete_limit(std::uint64_t bytes) {
  followers_delete_bytes_ = bytes;
  limit_deletes();
}

void checkpoint_policy::on_role(bool is_leader) {
  is_leader_ = is_leader;
  limit_deletes();
}

/// Converts the limit from bytes to deletes: each scattered delete makes LMDB write one new page.
void checkpoint_policy::limit_deletes() {
  const auto bytes = std::min(own_delete_bytes_, is_leader_ ? followers_delete_bytes_ : health::unlimited);
  deletes_.set_limit(bytes / settings_.limits.page_bytes);
}

void checkpoint_policy::drop_copies() {
  spool_.reset();
  collector_.reset();
}

void checkpoint_policy::on_tree_replaced() {
  drop_copies();
  schedule_.replaced();
  deletes_.reset();
  parts_.reset();
}

}  // namespace troupe::persistence
