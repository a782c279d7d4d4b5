#include "persistence/backup/repository/restoring.hpp"

#include <algorithm>
#include <future>
#include <stdexcept>
#include <utility>

#include "base/hand_over.hpp"
#include "cluster/tree/look_ahead.hpp"
#include "persistence/backup/repository/corrupted_files.hpp"
#include "persistence/backup/repository/log_junction.hpp"
#include "persistence/backup/repository/log_sequence.hpp"
#include "persistence/backup/repository/test_findings.hpp"
#include "persistence/backup/repository/time_limit.hpp"
#include "persistence/checkpoint/checkpoint_copy.hpp"

namespace troupe::backup {

using persistence::storage_error;
using persistence::zxid_text;

namespace {

bool reaches(const contents& all, const manifest& m, const moment& when) {
  if (when.zxid) return m.checkpoint <= *when.zxid && (when.allow_gap || *when.zxid <= all.end_of(m));
  // One that ends before that time holds it too: nobody wrote in between, as far as is known.
  if (when.time_ms) return m.checkpoint_ms <= *when.time_ms;
  return true;
}

bool is_later(const log_record& r, const moment& when) {
  if (when.zxid) return r.zxid > *when.zxid;
  return when.time_ms && time_of(r) > *when.time_ms;
}

bool is_worth_threads(const store& from, const manifest& base) {
  constexpr std::uint64_t min_bytes = std::uint64_t{4} << 20;
  return base.bytes >= min_bytes && !from.gentle();
}

/// A wrong checksum takes precedence over the errors of `read`, because it explains them.
void read_verified(const store& from, const manifest& base, const saved_file& file,
                   const std::function<void(container_reader&)>& read, const progress& told) {
  const auto check = [&] { file.check_sum(base, no_progress); };
  if (!is_worth_threads(from, base)) {
    check();
    return file.read(read, told);
  }
  auto checked = std::async(check);
  try {
    file.read(read, told);
  } catch (...) {
    checked.get();
    throw;
  }
  checked.get();
}

using unpacked = std::pair<part, shared_bytes>;

/// One file after another; the records end where the moment is.
class restoration {
 public:
  /// A scheduled restore test reserves no memory for the rows in advance, because it checks the free memory while the tree grows.
  restoration(const store& from, const manifest& base, const moment& when)
      : from_(from),
        when_(when),
        rows_(is_worth_threads(from, base) ? std::min<std::uint64_t>(base.rows, base.bytes) : 0) {}

  /// For a large backup, one thread unpacks the rows while another builds the tree.
  void read_base(container_reader& parts, const manifest& m) {
    const auto unpack = [&](const std::function<void(unpacked)>& give) {
      while (auto next = parts.next()) give({next->first, shared_bytes::take(std::move(next->second))});
    };
    persistence::hand_over<unpacked>(is_worth_threads(from_, m), unpack,
                                     [&](const unpacked& next) { add_base(next, m.checkpoint); });
    end_rows(m.checkpoint);
  }
  void read_log(container_reader& parts, const manifest& base, const log_piece& file) {
    last_listed_ = file.last;
    if (done_)
      junction_.reset();
    else
      junction_.emplace(*to_, file);
    for (auto next = parts.next(); next; next = parts.next()) add_records(next->second);
    require_log_of(base, parts.label());
    if (junction_) junction_->finish(parts.label());
  }
  time_limit& limit() { return limit_; }
  bool done() const { return done_; }
  /// These three require that the base backup has been read.
  const restored_tree& result() const { return *to_; }
  zxid_t zxid() const { return to_->tree().zxid(); }
  std::unique_ptr<restored_tree> take_result() { return std::move(to_); }

 private:
  static constexpr std::size_t records_in_a_step = 100;

  void add_base(const unpacked& next, zxid_t checkpoint) {
    if (next.first != part::rows) {
      end_rows(checkpoint);
      return add_records(next.second.view());
    }
    if (to_) throw std::runtime_error("the file is corrupted: checkpoint rows follow its log records");
    persistence::for_each_entry(next.second, [&](const persistence::stored_entry& row) { rows_.add(row); });
    from_.step_done();
  }
  void end_rows(zxid_t checkpoint) {
    if (!to_) to_ = std::make_unique<restored_tree>(std::move(rows_), checkpoint);
    compare_digest();
  }
  void compare_digest() const {
    const auto& expected = when_.digest;
    if (expected.zxid == 0 || to_->tree().zxid() != expected.zxid || to_->tree().sum() == expected.sum) return;
    throw storage_error("the restored tree differs from the running ensemble's digest at " + zxid_text(expected.zxid));
  }
  void add_records(std::string_view records) {
    if (done_ && !when_.time_ms) return;
    log_records batch;
    for_each_record(records, [&](log_record r) { batch.push_back(std::move(r)); });
    for (const auto& r : batch) {
      tree::look_ahead(to_->tree(), batch, r, [](const log_record& next) { return tree::likely_path(next.payload); });
      if (junction_) junction_->add(r);
      if (r.zxid <= to_->tree().zxid() || r.zxid > last_listed_) continue;
      done_ = done_ || is_later(r, when_);
      if (done_) limit_.add_left_out(r);
      if (!done_) to_->apply(r);
      compare_digest();
      if (++records_ % records_in_a_step == 0) from_.step_done();
    }
  }

  const store& from_;
  const moment& when_;
  persistence::tree_loader rows_;
  std::unique_ptr<restored_tree> to_;  ///< null until all rows are loaded
  time_limit limit_{when_.zxid ? std::nullopt : when_.time_ms};
  zxid_t last_listed_ = INT64_MAX;  ///< a merged file may go beyond the listing
  std::optional<log_junction> junction_;
  std::size_t records_ = 0;
  bool done_ = false;
};

std::string hint_of(const manifest& m, zxid_t good) {
  return "; the state before this file can be restored: --backup=" + m.name + " --to-zxid=" + zxid_text(good);
}

/// Runs `read`, and adds the hint to its errors.
void with_hint(const std::function<void()>& read, const manifest& m, zxid_t good) try {
  read();
} catch (const corrupted_file& e) {
  throw corrupted_file(e.what() + hint_of(m, good));
} catch (const unreadable_file& e) {
  throw unreadable_file(e.what() + hint_of(m, good), e.kind());
} catch (const storage_error& e) {
  throw storage_error(e.what() + hint_of(m, good));
}

void require_end_of(const log_piece& file, zxid_t reached) {
  if (reached != file.last) throw corrupted_file(file.name() + ": ends at " + zxid_text(reached));
}

/// For a restore that uses up the log of its base backup without passing the moment.
void require_nothing_later(const contents& all, const manifest& m, const moment& when) {
  const auto end = all.end_of(m);
  if (when.allow_gap || (when.zxid && *when.zxid <= end)) return;
  const auto covered = coverage_of(all, when.known_archived);
  const auto* next = covered.gap_after(end);
  // Without a moment, only this base backup and its own log are asked for.
  if (next != nullptr && ((next->cuts_off_log() && !next->new_timeline) || when.zxid || when.time_ms))
    throw archive_gap(next->refusal());
  const auto better = when.zxid || when.time_ms ? choose(all, when) : std::nullopt;
  if (when.zxid || (better && all.end_of(*better) > end))
    throw archive_gap("the log of the backup " + m.name + " ends at " + zxid_text(end) + ", before that moment" +
                      (better ? "; use the backup " + better->name : ""));
}

/// Avoids the files that are marked as corrupted, if others lead as far.
std::vector<log_piece> log_to_apply(const contents& all, const manifest& base, const moment& when) {
  const auto intact = without_marked_files(all);
  const bool suffices = intact.end_of(base) >= std::min(all.end_of(base), when.zxid.value_or(INT64_MAX));
  auto log = pieces_after(base.last, suffices ? intact.log : all.log);
  // Files after the moment must not be downloaded ahead.
  if (when.zxid) std::erase_if(log, [&](const log_piece& file) { return file.after >= *when.zxid; });
  return log;
}

/// Where the log of `base` ends, the records in a later base backup may continue the history, with the times of another clock.
void add_later_backups(const store& from, contents all, const manifest& base, time_limit& limit) try {
  const auto end = all.end_of(base);
  const auto covered = coverage_of(all);
  const auto range = std::ranges::find_if(covered.ranges, [&](const auto& one) { return one.last >= end; });
  if (range == covered.ranges.end() || range->last == end) return;
  std::erase_if(all.bases, [&](const manifest& other) {
    return other.checkpoint > range->last || conflicts(relate(lineage_of(other), lineage_of(base)));
  });
  for_each_record(from, all, end + 1, [&](const log_record& record) {
    limit.add_left_out(record);
    return true;
  });
} catch (const corrupted_file&) {
  // The restore does not need this file, and could not go beyond it.
} catch (const unreadable_file& e) {
  if (e.kind() != problem_kind::key_mismatch) throw;
}

const manifest* base_before(const store& from, const contents& all, const manifest& m) {
  const auto leads_there = [&](const manifest& other) {
    return other.checkpoint < m.checkpoint && m.checkpoint <= all.end_of(other) && from.can_read(other) &&
           !conflicts(relate(lineage_of(other), lineage_of(m)));
  };
  const auto found = std::find_if(all.bases.rbegin(), all.bases.rend(), leads_there);
  return found == all.bases.rend() ? nullptr : &*found;
}

/// If `base_file` is not null, it receives the file of the base backup for a second read. Otherwise a downloaded base backup is
/// removed before the log is read. The restore ends early if `suffices` returns true after a log file.
std::unique_ptr<restored_tree> rebuild(const store& from, const contents& all, const manifest& m, const moment& when,
                                       const progress& told, std::optional<saved_file>* base_file,
                                       const std::function<bool(const restored_tree&)>& suffices = {}) {
  // Only the records have times; any other request can be refused before the work.
  if (!when.time_ms) require_nothing_later(all, m, when);
  restoration to(from, m, when);
  const auto log = log_to_apply(all, m, when);
  // A list of the store tells no sizes.
  constexpr std::uint64_t bytes_of_a_piece = 256 << 10;
  const auto all_bytes = m.bytes + log.size() * bytes_of_a_piece;
  std::optional<saved_file> file(from.open(m));
  read_verified(
      from, m, *file, [&](container_reader& parts) { to.read_base(parts, m); },
      [&](std::uint64_t done, std::uint64_t) { told(done, all_bytes); });
  if (base_file != nullptr) base_file->emplace(std::move(*file));
  file.reset();
  for (log_sequence files(from, log); !files.at_end();) {
    told(m.bytes + files.files_read() * bytes_of_a_piece, all_bytes);
    if (when.zxid && (to.done() || to.zxid() >= *when.zxid)) break;
    const bool only_for_times = to.done();
    const auto apply_next_file = [&] {
      const auto read =
          files.read_next([&](container_reader& parts, const log_piece& range) { to.read_log(parts, m, range); });
      if (!to.done()) require_end_of(read, to.zxid());
    };
    try {
      with_hint(apply_next_file, m, to.zxid());
    } catch (const corrupted_file&) {
      if (only_for_times) break;  // Nothing after this file could be restored.
      throw;
    } catch (const unreadable_file& e) {
      if (only_for_times && e.kind() == problem_kind::key_mismatch) break;
      throw;
    }
    if (suffices && suffices(to.result())) break;
  }
  if (when.time_ms && !when.zxid && to.done()) add_later_backups(from, all, m, to.limit());
  to.limit().require_unambiguous(to.zxid());
  if (when.time_ms && !to.done()) require_nothing_later(all, m, when);
  if (to.zxid() == 0) throw storage_error("the backup " + m.name + " is empty");
  return to.take_result();
}

/// Reads the checkpoint of a base backup for the second time. Its rows must be those that the tree was built from.
void reread_rows(const saved_file& file, const persistence::state_sum& expected,
                 const persistence::row_visitor& visit) {
  const auto read = [&](container_reader& parts) {
    persistence::state_sum found;
    for (auto next = parts.next(); next && next->first == part::rows; next = parts.next())
      persistence::for_each_entry(shared_bytes::take(std::move(next->second)),
                                  [&](const persistence::stored_entry& row) {
                                    found.add(row.where, row.key, row.stored);
                                    visit(row);
                                  });
    if (found != expected) throw std::runtime_error("the file has changed during the restore; run the command again");
  };
  file.read(read, no_progress);
}

verdict verdict_of(const tree::database& tree) {
  return {tree.zxid(), tree.node_count(), tree.session_count(), {}, {}};
}

/// Follows the replay of one restore test, and ends it where an earlier test has done the rest.
class shared_replay {
 public:
  shared_replay(const store& from, const contents& all, const manifest& base, test_findings& findings)
      : from_(from), all_(all), base_(base), findings_(findings) {}

  /// True if an earlier test has applied the rest of the log to an equal tree. Throws if that test failed at a file that is still unreadable.
  bool joins_earlier(const restored_tree& restored) {
    const auto zxid = restored.tree().zxid();
    if (!start_) start_.emplace(zxid, state_of(restored));
    reached_ = verdict_of(restored.tree());
    const auto earlier = findings_.replays.find(zxid);
    if (earlier == findings_.replays.end() || earlier->second.start != state_of(restored)) return false;
    reached_ = earlier->second.reached;
    const auto rest = pieces_after(reached_->last, all_.log);
    if (rest.empty()) return true;
    // The earlier test failed at this file. If the file is readable, the cause was an outage or a transaction, so this replay continues.
    with_hint([&] { read_through(rest.front()); }, base_, reached_->last);
    reached_ = verdict_of(restored.tree());
    return false;
  }
  /// For a replay that has ended, also by a failure.
  void record() const {
    if (start_) findings_.replays[start_->first] = {start_->second, reached_.value()};
  }
  /// Nothing if the base backup has no log file.
  const std::optional<verdict>& reached() const { return reached_; }

 private:
  test_findings::replay_state state_of(const restored_tree& restored) const {
    const auto& tree = restored.tree();
    std::uint64_t session_sum = 0;
    tree.for_each_session([&](session_id id, const auto&) { session_sum += derived_id(std::to_string(id)); });
    return {.of = test_findings::owner_of(base_),
            .tree_sum = tree.sum(),
            .session_sum = session_sum,
            .znodes = tree.node_count(),
            .level = tree.level(),
            .epoch = tree.epochs().last_id(),
            .time_ms = restored.time_ms()};
  }
  void read_through(const log_piece& file) const {
    read_or_merged(from_, file, [&](container_reader& parts) { read_log_of(base_, parts); });
  }

  const store& from_;
  const contents& all_;
  const manifest& base_;
  test_findings& findings_;
  std::optional<std::pair<zxid_t, test_findings::replay_state>> start_;  ///< after the first log file
  std::optional<verdict> reached_;
};

}  // namespace

void read_or_merged(const store& from, const log_piece& piece, const std::function<void(container_reader&)>& read) {
  log_sequence(from, {piece}).read_next([&](container_reader& parts, const log_piece&) { read(parts); });
}

std::optional<manifest> choose(const contents& all, const moment& when) {
  const auto found =
      std::find_if(all.bases.rbegin(), all.bases.rend(), [&](const auto& m) { return reaches(all, m, when); });
  if (found == all.bases.rend()) return std::nullopt;
  if (when.zxid && !all.corrupted.empty()) {
    auto unmarked = without_marked_files(all);
    unmarked.corrupted.clear();
    if (auto base = choose(unmarked, {.zxid = when.zxid})) return base;
  }
  // An earlier base backup stands in for a corrupted one if its log goes as far.
  const auto intact = std::find_if(found, all.bases.rend(), [&](const auto& m) {
    const auto needed = std::min(all.end_of(*found), when.zxid.value_or(INT64_MAX));
    return !all.corrupted.contains(m.file_name()) && reaches(all, m, when) && all.end_of(m) >= needed;
  });
  return intact != all.bases.rend() ? *intact : *found;
}

std::unique_ptr<restored_tree> restore(const store& from, const contents& all, const manifest& m, const moment& when,
                                       const progress& told) {
  return rebuild(from, all, m, when, told, nullptr);
}

std::unique_ptr<restored_tree> restore_into(persistence::state_store& into, const store& from, const contents& all,
                                            const manifest& m, const moment& when, const progress& told,
                                            const std::function<void(restored_tree&)>& extend) {
  std::optional<saved_file> base_file;
  auto restored = rebuild(from, all, m, when, persistence::part_of(told, 0, 2), &base_file);
  if (extend) extend(*restored);
  const auto rows = [&](const persistence::row_visitor& visit) { reread_rows(*base_file, restored->rows(), visit); };
  persistence::copy_checkpoint(rows, restored->tree(), into, persistence::part_of(told, 1, 2));
  return restored;
}

void for_each_record(const store& from, const contents& all, zxid_t first,
                     const std::function<bool(const log_record&)>& f) {
  auto last = first - 1;
  zxid_t last_listed = 0;  // A file that was merged since the listing may go further.
  bool wanted = true;
  const auto take = [&](container_reader& parts) {
    for (auto next = parts.next(); next && wanted; next = parts.next())
      if (next->first == part::records)
        for_each_record(next->second, [&](const log_record& r) {
          if (r.zxid <= last || r.zxid > last_listed || !wanted) return;
          last = r.zxid;
          wanted = f(r);
        });
  };
  // A later base backup of another node may have an earlier checkpoint, and so hold earlier transactions.
  auto bases = all.bases;
  std::ranges::stable_sort(bases, {}, &manifest::checkpoint);
  for (const auto& m : bases) {
    const auto end = all.end_of(m);
    const auto take_log = [&](container_reader& parts, const log_piece& range) {
      last_listed = range.last;
      take(parts);
      if (last <= end) require_log_of(m, parts.label());
    };
    const auto log = pieces_after(std::max(m.last, last), all.log);
    last_listed = m.last;
    if (m.last > last && wanted) from.open(m).read(take, no_progress);
    for (log_sequence files(from, log); wanted && !files.at_end();) {
      const auto read = files.read_next(take_log);
      if (wanted) require_end_of(read, last);
    }
  }
}

std::int64_t end_time_ms(const store& from, const contents& all, const restorable_range& range) {
  const auto piece =
      std::find_if(all.log.begin(), all.log.end(), [&](const log_piece& one) { return one.last == range.last; });
  if (range.last_ms != 0 || piece == all.log.end()) return range.last_ms;
  log_record last;
  const auto read_through = [&](container_reader& parts) {
    while (const auto next = parts.next())
      for_each_record(next->second, [&](log_record r) {
        if (r.zxid <= range.last) last = std::move(r);
      });
  };
  read_or_merged(from, *piece, read_through);
  require_end_of(*piece, last.zxid);
  return time_of(last);
}

verdict verify(const store& from, const contents& all, const manifest& m, const progress& told,
               tree::tree_sum ensemble_digest) {
  test_findings none;
  return verify(from, all, m, none, told, ensemble_digest);
}

verdict verify(const store& from, const contents& all, const manifest& m, test_findings& findings, const progress& told,
               tree::tree_sum ensemble_digest) {
  verdict out;
  tree_outline checkpoint;
  {
    auto unmarked = all;
    unmarked.corrupted.clear();  // A test that passes removes the marks, so it has to read those files.
    shared_replay replay(from, all, m, findings);
    std::unique_ptr<restored_tree> restored;
    try {
      restored = rebuild(from, unmarked, m, {.digest = ensemble_digest}, told, nullptr,
                         [&](const restored_tree& so_far) { return replay.joins_earlier(so_far); });
    } catch (const storage_error&) {
      replay.record();
      throw;
    }
    replay.record();
    const auto& rows = restored->rows();
    if (rows.count != m.rows || rows.hash != m.digest)
      throw storage_error("the backup " + m.name + " does not match the digest in its manifest; take a new backup");
    checkpoint = restored->checkpoint();
    out = replay.reached().value_or(verdict_of(restored->tree()));
  }
  const auto* other = base_before(from, all, m);
  if (other == nullptr) return out;
  const std::pair comparison(other->name, m.checkpoint);
  try {
    if (!findings.outlines.contains(comparison)) {
      const auto restored = restore(from, all, *other, {m.checkpoint, {}}, told);
      if (restored->tree().zxid() != m.checkpoint) return out;  // of another history
      findings.outlines[comparison] = outline_of(restored->tree());
    }
  } catch (const corrupted_file& e) {
    out.problem = std::string("the previous backup is corrupted: ") + e.what();
    return out;
  }
  if (findings.outlines.at(comparison) != checkpoint)
    throw storage_error("the backups " + other->name + " and " + m.name + " lead to different trees at " +
                        zxid_text(m.checkpoint) + ": take a new one on another node, and compare (troupe diff)");
  out.compared_with = other->name;
  return out;
}

}  // namespace troupe::backup
