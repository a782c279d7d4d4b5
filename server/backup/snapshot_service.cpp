#include "server/backup/snapshot_service.hpp"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <thread>

#include "migration/zookeeper/snapshot.hpp"
#include "persistence/backup/repository/node_log.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/checkpoint/tree_loader.hpp"
#include "persistence/log/log_replay.hpp"
#include "schema/jute.hpp"
#include "server/backup/backup_service.hpp"
#include "server/backup/memory_guard.hpp"

namespace troupe::snapshot_service {

namespace {

using persistence::zxid_text;

constexpr std::size_t checkpoint_map_bytes = std::size_t{1} << 36;

persistence::lmdb_state open_checkpoint(const backup::node_files& node) {
  return {node.data / "state", checkpoint_map_bytes, *node.on};
}

/// A majority may commit a transaction before this node has written it. Only the record itself proves that the transaction log
/// before it is the committed history.
void await_on_disk(const backup::node_files& node, zxid_t applied) {
  constexpr std::chrono::seconds timeout{30};
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (!backup::node_log(node).record_at(applied) && open_checkpoint(node).zxid() < applied) {
    if (std::chrono::steady_clock::now() > deadline)
      throw std::runtime_error("the node has not written transaction " + zxid_text(applied) + " to its disk within " +
                               std::to_string(timeout.count()) + " s; ask another node");
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
}

void require_memory(backup_service::memory_guard& memory) {
  if (const auto shortage = memory.shortage_now(); !shortage.empty())
    throw std::runtime_error("a snapshot builds a second tree; " + shortage +
                             ". Raise `memory`, or use `troupe backup now`, which needs no second tree");
}

log_records read_records(const backup::node_files& node, zxid_t checkpoint, zxid_t applied,
                         backup_service::memory_guard& memory) {
  log_records records;
  if (checkpoint >= applied) return records;
  backup::node_log log(node);
  const bool is_there = !log.is_replaced() && log.read(checkpoint, applied, [&](const log_record& record) {
    require_memory(memory);
    records.push_back(record);
    return true;
  });
  if (!is_there || records.empty() || records.back().zxid != applied)
    throw std::runtime_error("the transaction log from " + zxid_text(checkpoint) + " to " + zxid_text(applied) +
                             " was trimmed or replaced while it was read; try again");
  return records;
}

std::unique_ptr<tree::database> read_tree(const options& o) {
  const backup::node_files node(o.data);
  backup_service::memory_guard memory(o.memory_bytes);
  await_on_disk(node, o.applied);
  auto state = open_checkpoint(node);
  persistence::tree_loader loader;
  std::optional<log_records> records;
  const auto checkpoint = state.for_each_row([&](const persistence::stored_entry& row) {
    // The transaction log is read as soon as the checkpoint is known, because a busy node has trimmed it by the last row.
    if (!records) records = read_records(node, state.zxid(), o.applied, memory);
    require_memory(memory);
    loader.add(row);
  });
  if (!records) records = read_records(node, checkpoint, o.applied, memory);
  auto db = checkpoint == 0 ? std::make_unique<tree::database>() : loader.finish(checkpoint);
  std::vector<tree::applied_change> changes;
  for (const auto& record : *records) {
    require_memory(memory);
    persistence::apply_record(*db, record, changes);
  }
  return db;
}

/// The caller may read slowly, and the node's tree may grow meanwhile.
[[noreturn]] void exit_at_memory_shortage(std::uint64_t memory_bytes) {
  backup_service::memory_guard memory(memory_bytes);
  while (memory.shortage_now().empty()) std::this_thread::sleep_for(std::chrono::milliseconds(20));
  std::_Exit(memory_shortage_status);
}

void write_output(std::string_view bytes) {
  if (std::fwrite(bytes.data(), 1, bytes.size(), stdout) != bytes.size() || std::fflush(stdout) != 0) std::_Exit(1);
}

void write_header(zxid_t zxid, std::int64_t bytes) {
  std::string header;
  jute::writer(header).numbers(zxid, bytes);
  write_output(header);
}

}  // namespace

void run(const options& o) {
  backup_service::lower_priority();
  std::unique_ptr<tree::database> db;
  std::int64_t bytes = 0;
  try {
    db = read_tree(o);
    // With the size in advance, an HTTP client notices a stream that ends early.
    zookeeper::write_snapshot_with_zxid(*db, [&](std::string_view piece) { bytes += std::ssize(piece); });
  } catch (const std::exception& e) {
    write_header(0, 0);
    write_output(e.what());
    std::_Exit(1);
  }
  write_header(db->zxid(), bytes);
  std::thread(exit_at_memory_shortage, o.memory_bytes).detach();
  zookeeper::write_snapshot_with_zxid(*db, write_output);
  std::_Exit(0);
}

}  // namespace troupe::snapshot_service
