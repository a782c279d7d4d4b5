#pragma once
/// The rows of a large checkpoint in key order. A write in place copies a page for each scattered row, and holds all those pages in
/// memory. A rewrite merges the rows with the old file into a new one, in small transactions, and leaves no free page.

#include <array>
#include <utility>
#include <vector>

#include "persistence/checkpoint/row_merger.hpp"
#include "persistence/store/state_chunk.hpp"
#include "persistence/store/tables.hpp"

namespace troupe::persistence {

class sorted_rows {
 public:
  /// The delta must outlive this object. Of several rows with one key, the last counts.
  explicit sorted_rows(const tree::state_delta&);

  template <class F>
  void for_each(F&& visit) const {
    for (const auto& rows : tables_)
      for (const auto& [key, row] : rows) visit(*row);
  }

  struct write_cost {
    std::size_t in_place_bytes = 0;  ///< of disk and of memory
    std::size_t rewrite_bytes = 0;   ///< of disk
  };
  /// `stored_rows`: how many the store has.
  write_cost estimate(table_store&, std::size_t stored_rows) const;

  /// For a row_merger. This object must outlive the stream.
  change_stream stream() const;

 private:
  std::array<std::vector<std::pair<std::uint64_t, const tree::state_entry*>>, table_count> tables_;
};

}  // namespace troupe::persistence
