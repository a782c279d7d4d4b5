#pragma once
/// Makes the rows of a new checkpoint from those of an older one and the changes since, in one pass and in the order of the file.

#include <algorithm>
#include <functional>
#include <string>
#include <utility>

#include "persistence/store/state_chunk.hpp"

namespace troupe::persistence {

/// Rows are read and written in the order of this value.
inline std::pair<std::ptrdiff_t, std::uint64_t> row_position(tree::table where, std::uint64_t key) {
  return {std::ranges::find(table_order, where) - table_order, key};
}

/// Returns the changes by ascending row_position, each key once, and then nullptr. A change is valid until the next call.
using change_stream = std::function<const tree::state_entry*()>;

class row_merger {
 public:
  /// A row that `emit` gets is valid during the call.
  row_merger(change_stream changes, std::function<void(const stored_entry&)> emit)
      : changes_(std::move(changes)), emit_(std::move(emit)), next_(changes_()) {}

  /// Takes the next row of the older checkpoint.
  void add(const stored_entry& old);
  /// Emits the changes after the last of those rows.
  void finish();

 private:
  void emit_change();

  change_stream changes_;
  std::function<void(const stored_entry&)> emit_;
  const tree::state_entry* next_;
  std::string sealed_;
};

}  // namespace troupe::persistence
