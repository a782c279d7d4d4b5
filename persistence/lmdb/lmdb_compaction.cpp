/// Compaction of an LMDB file: its rows are copied unchanged to a new file without free pages, which then replaces it.

#include <cstdint>
#include <optional>
#include <string>

#include "persistence/lmdb/lmdb_env.hpp"
#include "persistence/lmdb/lmdb_replacement.hpp"
#include "persistence/store/file_io.hpp"

namespace troupe::persistence {

namespace {

void require_free_space(const lmdb_env& env, std::uint64_t needed_bytes) {
  if (const auto free_bytes = env.space().free_bytes; free_bytes < needed_bytes)
    throw storage_error(env.file().string() + ": only " + std::to_string(free_bytes >> 20) +
                        " MiB of free space are left for its copy; delete more znodes, or free some space");
}

/// The node's other files may grow meanwhile, and a failed write of theirs would stop the node. So the copy gives up first.
void copy_rows(lmdb_env& from, std::size_t tables, lmdb_replacement& to, std::uint64_t reserve_bytes,
               const std::function<void(std::size_t bytes)>& on_copied) {
  constexpr std::size_t check_every_bytes = std::size_t{1} << 20;
  std::size_t unchecked_bytes = 0;
  const auto txn = from.begin(table_txn::mode::read);
  for (std::size_t table = 0; table < tables; ++table) {
    const auto row = txn->cursor(table);
    for (bool any = row->first(); any; any = row->next()) {
      unchecked_bytes += row->value().size();
      if (unchecked_bytes >= check_every_bytes) {
        require_free_space(from, reserve_bytes + unchecked_bytes);
        from.drop_resident();
        on_copied(unchecked_bytes);
        unchecked_bytes = 0;
      }
      if (!to.append(table, row->key(), row->value()))
        throw data_damage(from.file().string() + ": the keys are out of order");
    }
  }
  to.sync();
}

}  // namespace

std::optional<std::string> lmdb_env::compact(const progress& of_bytes) {
  const auto live_bytes = used_bytes() - reusable_bytes();
  const bool was_reading_ahead = read_ahead_;
  std::optional<lmdb_replacement> replacement;
  try {
    const auto floor_bytes = health::disk_budget::compaction_floor_bytes(space().free_bytes);
    replacement.emplace(*this);
    read_ahead(true);
    std::size_t copied_bytes = 0;
    copy_rows(*this, tables_.size(), *replacement, floor_bytes, [&](std::size_t bytes) {
      copied_bytes += bytes;
      of_bytes(copied_bytes, live_bytes);
    });
  } catch (const data_damage&) {
    throw;
  } catch (const storage_error& error) {
    // Only the copy was written, so this file can still be trusted.
    replacement.reset();
    lmdb_staging::remove_unfinished(*this);
    read_ahead(was_reading_ahead);
    return error.what();
  }
  read_ahead(was_reading_ahead);
  replacement->commit();
  return std::nullopt;
}

}  // namespace troupe::persistence
