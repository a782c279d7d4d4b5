#include "persistence/log/log_replay.hpp"

#include <algorithm>

#include "base/made_in_order.hpp"
#include "cluster/tree/look_ahead.hpp"
#include "schema/flat_message.hpp"

namespace troupe::persistence {

namespace {

/// A batch stays in the CPU's cache until it is applied.
constexpr std::size_t replay_batch_bytes = std::size_t{512} << 10;
/// They are few, because a batch may be one very large record.
constexpr std::size_t replay_batches_ahead = 2;
/// A smaller log is not worth a thread.
constexpr std::size_t threaded_replay_bytes = std::size_t{8} << 20;

/// Unlike log_store::read, this does not stop the store at a corrupt record. It then returns nothing.
zab::zab_peer::log_read_result read_intact(log_store& log, zxid_t after, std::size_t max_bytes) {
  const auto reading = log.begin_read(after, max_bytes);
  if (!reading) return log.read(after, max_bytes);
  try {
    return reading->finish();
  } catch (const data_damage&) {
    return {-1, {}, false};
  }
}

/// Within an epoch the zxids count the records, so only the end of each epoch is read.
std::uint64_t count_records(log_store& log, zxid_t after, zxid_t last) {
  std::uint64_t count = 0;
  while (last > after && epoch_of(last) != epoch_of(after) && counter_of(last) != 0) {
    count += counter_of(last);
    last = read_intact(log, make_zxid(epoch_of(last), 0), 1).position;
  }
  return count + static_cast<std::uint64_t>(std::max(last, after) - after);
}

}  // namespace

void apply_record(tree::database& to, const log_record& record, std::vector<tree::applied_change>& changes) {
  changes.clear();
  wire::flat_message message(record.payload);
  const auto transaction = message.get<wire::Transaction>();
  const auto id = to.epochs().last_id();
  if (id != 0 && epoch_of(record.zxid) == epoch_of(to.zxid()) && transaction.getEpochId() != id)
    throw std::logic_error("transaction " + zxid_text(record.zxid) + " is of another fork of the history than " +
                           zxid_text(to.zxid()));
  to.apply(record.zxid, transaction, changes);
}

void apply_records(tree::database& db, std::span<const log_record> records) {
  std::vector<tree::applied_change> changes;
  for (const auto& record : records) {
    tree::look_ahead(db, records, record, [](const log_record& next) { return tree::likely_path(next.payload); });
    apply_record(db, record, changes);
    if (db.level() > known_level) throw storage_error(too_old_for(db.level(), known_level));
  }
}

replayed_log replay_log(log_store& log, tree::database& db, zxid_t last, const progress& report) {
  replayed_log done{.tree_bytes_before = db.memory_bytes()};
  if (last <= db.zxid()) return done;
  const auto total = count_records(log, db.zxid(), last);
  using batches = made_in_order<zxid_t, log_records>;
  // Each batch names the next one, so only one thread at a time uses the log.
  const auto read_batch = [&](std::size_t, zxid_t after) {
    batches::made out;
    auto found = read_intact(log, after, replay_batch_bytes);
    if (found.position != after) return out;
    out.result = std::move(found.records);
    if (!out.result.empty() && out.result.back().zxid < last) out.rest.push_back(out.result.back().zxid);
    while (!out.result.empty() && out.result.back().zxid > last) out.result.pop_back();
    return out;
  };
  batches work({db.zxid()}, log.size_bytes() < threaded_replay_bytes ? 0 : 1, read_batch, replay_batches_ahead);
  work.use([&](const log_records& records) {
    apply_records(db, records);
    db.take_quota_warnings();  // They were logged when the transactions were new.
    done.transactions += records.size();
    for (const auto& record : records) {
      done.bytes += stored_bytes(record);
      done.largest_record_bytes = std::max<std::uint64_t>(done.largest_record_bytes, stored_bytes(record));
    }
    report(done.transactions, total);
  });
  return done;
}

}  // namespace troupe::persistence
