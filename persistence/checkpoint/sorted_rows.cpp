#include "persistence/checkpoint/sorted_rows.hpp"

#include <algorithm>
#include <string>

#include "persistence/store/log_store.hpp"

namespace troupe::persistence {

sorted_rows::sorted_rows(const tree::state_delta& delta) {
  for (const auto& row : delta.entries) tables_[static_cast<std::size_t>(row.where)].emplace_back(row.key, &row);
  for (auto& rows : tables_) {
    std::sort(rows.begin(), rows.end());
    const auto has_same_key = [](const auto& a, const auto& b) { return a.first == b.first; };
    rows.erase(rows.begin(), std::unique(rows.rbegin(), rows.rend(), has_same_key).base());
  }
}

sorted_rows::write_cost sorted_rows::estimate(table_store& store, std::size_t stored_rows) const {
  const auto page_bytes = store.page_size();
  const auto live_bytes = store.used_bytes() - store.reusable_bytes();
  const auto usual_row_bytes = live_bytes / std::max<std::size_t>(stored_rows, 1);
  std::size_t changed_bytes = 0;
  std::size_t copied_bytes = 0;
  std::size_t added_bytes = 0;
  const auto txn = store.begin(table_txn::mode::read);
  for (std::size_t table = 0; table < table_count; ++table) {
    const auto stored = txn->cursor(table);
    const auto last_key = stored->last() ? stored->key() : 0;
    std::uint64_t previous_key = 0;
    for (const auto& [key, row] : tables_[table]) {
      (key > last_key ? added_bytes : changed_bytes) += row->value.size();
      // Rows with close keys share a page.
      const auto distance = std::min<std::uint64_t>(key - std::exchange(previous_key, key), page_bytes);
      if (key <= last_key) copied_bytes += std::min<std::size_t>(distance * usual_row_bytes, page_bytes);
    }
  }
  return {std::max(changed_bytes, std::min(copied_bytes, live_bytes)) + added_bytes,
          std::max(changed_bytes, live_bytes) + added_bytes};
}

std::pair<state_sum, state_sum> sorted_rows::merge(table_store& from, table_replacement& to,
                                                   const std::function<void(std::uint64_t old_rows)>& on_merged) const {
  constexpr std::size_t report_every_bytes = std::size_t{1} << 20;
  std::size_t unreported_bytes = 0;
  state_sum before;
  state_sum after;
  std::string sealed;
  const auto txn = from.begin(table_txn::mode::read);
  for (const auto where : table_order) {
    const auto table = static_cast<std::size_t>(where);
    const auto append = [&](std::uint64_t key, std::string_view stored) {
      if (!to.append(table, key, stored)) throw data_damage(from.file().string() + ": the keys are out of order");
      after.add(where, key, stored);
      unreported_bytes += stored.size();
      if (unreported_bytes < report_every_bytes) return;
      unreported_bytes = 0;
      on_merged(before.count);
    };
    const auto old = txn->cursor(table);
    auto next = tables_[table].begin();
    const auto end = tables_[table].end();
    for (bool has_old = old->first(); has_old || next != end;) {
      const bool takes_old = has_old && (next == end || old->key() <= next->first);
      const bool takes_new = next != end && (!has_old || next->first <= old->key());
      if (takes_old) {
        if (old->value().size() < sealed_header_bytes)
          throw data_damage(from.file().string() + ": entry " + std::to_string(old->key()) + " is corrupt");
        before.add(where, old->key(), old->value());
        if (!takes_new) append(old->key(), old->value());
        has_old = old->next();
      }
      if (!takes_new) continue;
      const auto& row = *(next++)->second;
      if (row.value.empty()) continue;
      sealed.resize(sealed_header_bytes + row.value.size());
      seal(where, row.key, row.value, sealed.data());
      append(row.key, sealed);
    }
  }
  return {before, after};
}

}  // namespace troupe::persistence
