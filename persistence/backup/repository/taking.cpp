#include "persistence/backup/repository/taking.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/hand_over.hpp"
#include "cluster/members/history_relation.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/checkpoint/state_sum.hpp"
#include "persistence/directory/directory_state.hpp"

namespace troupe::backup {

using persistence::storage_error;

namespace {

constexpr std::size_t map_size = std::size_t{1} << 36;
/// A checkpoint of so many bytes is worth a thread that reads it, while this one compresses.
constexpr std::size_t read_apart_from = std::size_t{8} << 20;

/// After each part, whoever takes the backup may rest. A large one is a millisecond of work, and a whole block of zstd.
std::size_t part_bytes(const node_files& node) { return node.gently ? gentle_step_bytes : 128 << 10; }

/// Some rows of the checkpoint as of `checkpoint`.
struct rows_part {
  zxid_t checkpoint;
  shared_bytes rows;
};

struct all_rows {
  persistence::state_sum sum;
  level_t level = first_level;
  epoch_chain epochs;
};

/// Every row, in parts.
all_rows read_rows(persistence::lmdb_state& state, std::size_t bytes_each, const std::function<void(rows_part)>& give) {
  std::vector<persistence::stored_entry> entries;
  all_rows all;
  std::size_t bytes = 0;
  const auto flush = [&] {
    if (entries.empty()) return;
    give({state.zxid(), persistence::build_chunk(entries)});
    entries.clear();
    bytes = 0;
  };
  const auto take = [&](const persistence::stored_entry& row) {
    entries.push_back(row);
    all.sum.add(row.where, row.key, row.stored);
    all.level = persistence::level_in(row).value_or(all.level);
    if (row.where == tree::table::meta && row.key == tree::epochs_key)
      all.epochs = tree::epochs_in_row(row.stored.substr(persistence::sealed_header_bytes), state.zxid());
    bytes += row.stored.size() + 24;
    if (bytes >= bytes_each) flush();
  };
  state.for_each_row(take, flush);
  return all;
}

/// Spools the log after the checkpoint, and returns its size.
std::uint64_t read_log(const node_files& node, zxid_t checkpoint, zxid_t committed, log_spool& to, manifest& m) {
  m.checkpoint = m.last = checkpoint;
  node_log log(node);
  std::string records;
  std::uint64_t bytes = 0;
  std::optional<log_record> newest;
  const bool there = log.read(checkpoint, committed, [&](const log_record& r) {
    if (m.checkpoint_ms == 0) m.checkpoint_ms = time_of(r);  // it was reached by then
    append_record(records, r);
    if (records.size() >= part_bytes(node)) to.add(std::exchange(records, {}));
    bytes += persistence::stored_bytes(r);
    m.last = r.zxid;
    ++m.records;
    if (const auto id = zab::epoch_id_of(r); id != 0) m.epochs.append(r.zxid, id);
    newest = r;
    return true;
  });
  if (!there)
    throw storage_error(node.data.string() +
                        ": the transaction log after the checkpoint was trimmed while it was read; try again");
  if (newest) m.last_ms = time_of(*newest);
  m.epoch = log.epoch();
  m.history = log.lineage_at(m.last).history;
  if (!records.empty()) to.add(std::move(records));
  return bytes;
}

/// The log stands behind the rows, but is read as soon as the checkpoint is known: a busy node has trimmed it by the last row.
void copy_data(const node_files& node, zxid_t committed, container_writer& to, log_spool& log, manifest& m,
               const persistence::progress& told) {
  persistence::lmdb_state state(node.data / "state", map_size, *node.on);
  std::uint64_t expected = state.size_bytes();
  std::uint64_t done = 0;
  const auto add = [&](part what, std::string_view bytes) {
    to.add(what, bytes);
    if (node.gently) to.flush();
    done += bytes.size();
    told(std::min(done, expected), expected);
  };
  bool has_log = false;
  const auto begin = [&](zxid_t checkpoint) {
    if (!std::exchange(has_log, true)) expected += read_log(node, checkpoint, committed, log, m);
  };
  all_rows all;
  persistence::hand_over<rows_part>(
      !node.gently && expected >= read_apart_from,
      [&](const auto& give) { all = read_rows(state, part_bytes(node), give); },
      [&](const rows_part& next) {
        begin(next.checkpoint);
        add(part::rows, next.rows.view());
      });
  m.rows = all.sum.count;
  m.digest = all.sum.hash;
  m.level = all.level;
  begin(state.zxid());
  for (const auto& of_log : m.epochs.spans()) all.epochs.append(of_log);
  m.epochs = std::move(all.epochs);
  log.drain([&](std::string_view records) { add(part::records, records); });
}

std::string ensemble_in(const persistence::directory_state& files) {
  const auto& owner = *files.owner;
  return owner && owner->node != 0 ? owner->ensemble : "";
}

}  // namespace

compression compression_for(const node_files& node) {
  if (node.gently) return compression::normal;
  std::error_code error;
  const auto bytes = std::filesystem::file_size(node.data / "state" / "data.mdb", error);
  return !error && bytes >= read_apart_from ? compression::threaded : compression::normal;
}

manifest read_node(const node_files& node, zxid_t committed, std::int64_t now_ms, container_writer& to, log_spool& log,
                   const persistence::progress& told) {
  const auto& data = node.data;
  const auto files = persistence::read_directory(data, *node.on);
  if (!files.has_log)
    throw storage_error(data.string() + ": is not the data directory of a node; name a node's data-dir");
  manifest m;
  m.source = files.owner_text();
  m.ensemble = ensemble_in(files);
  m.timeline = files.mark->text();
  m.taken_ms = now_ms;
  copy_data(node, committed, to, log, m, told);
  if (m.history.id == 0) m.instance = files.instance->value_or(0);
  if (m.last == 0)
    throw storage_error(data.string() + ": there is nothing to back up: no transaction was ever written");
  if (m.checkpoint_ms == 0) m.checkpoint_ms = m.taken_ms;
  if (m.last_ms == 0) m.last_ms = m.checkpoint_ms;
  m.name = name_of(m.epoch, m.last);
  return m;
}

}  // namespace troupe::backup
