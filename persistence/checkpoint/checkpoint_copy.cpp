#include "persistence/checkpoint/checkpoint_copy.hpp"

#include <algorithm>
#include <deque>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/hand_over.hpp"
#include "cluster/tree/state_changes.hpp"
#include "persistence/checkpoint/row_merger.hpp"

namespace troupe::persistence {

namespace {

constexpr std::size_t copied_chunk_bytes = std::size_t{256} << 10;
/// A smaller tree is not worth a thread.
constexpr std::size_t threaded_copy_bytes = std::size_t{8} << 20;

bool is_stored_before(const tree::state_entry& one, const tree::state_entry& other) {
  return row_position(one.where, one.key) < row_position(other.where, other.key);
}

/// The pending changes of a tree as a change_stream. The rows of znodes are made in steps, because all of them would double the memory.
class pending_changes {
 public:
  /// The tree hands out all other changes no later than its first changed znode.
  explicit pending_changes(tree::database& tree) : tree_(tree) {
    tree_.sort_changes();
    while (znodes_.empty() && tree_.delta_size() != 0) take_step();
    std::ranges::sort(others_, is_stored_before);
  }

  const tree::state_entry* next() {
    if (znodes_.empty() && tree_.delta_size() != 0) {
      const auto others_before = others_.size();
      take_step();
      if (others_.size() != others_before)
        throw std::logic_error("checkpoint: the tree has handed out its changes in an unexpected order");
    }
    const bool takes_znode =
        others_.empty() || (!znodes_.empty() && is_stored_before(znodes_.front(), others_.front()));
    auto& from = takes_znode ? znodes_ : others_;
    if (from.empty()) return nullptr;
    current_ = std::move(from.front());
    from.pop_front();
    return &current_;
  }

 private:
  void take_step() {
    constexpr std::size_t page_bytes = sizeof(tree::state_entry);  // No page is copied, but each row takes an entry.
    auto step = tree_.take_changes(tree::checkpoint_cost(copied_chunk_bytes, 0), page_bytes).take_rows();
    for (auto& row : step.entries) {
      const bool is_znode = row.where == tree::table::nodes && !row.value.empty();
      (is_znode ? znodes_ : others_).push_back(std::move(row));
    }
  }

  tree::database& tree_;
  std::deque<tree::state_entry> znodes_;
  std::deque<tree::state_entry> others_;  ///< deleted znodes, and the rows of the other tables
  tree::state_entry current_;
};

/// Packs the rows of a tree into the chunks of an install.
class chunk_packer {
 public:
  chunk_packer(const tree::database& tree, std::function<void(zab::snap_chunk)> give)
      : zxid_(tree.zxid()), expected_znodes_(tree.node_count()), give_(std::move(give)) {}

  void add(const stored_entry& row) {
    if (!rows_.empty() && bytes_.size() + row.stored.size() > copied_chunk_bytes) give_chunk(false);
    // The rows point into the buffer, so it may grow only while it is empty.
    if (rows_.empty()) bytes_.reserve(std::max(copied_chunk_bytes, row.stored.size()));
    bytes_.append(row.stored);
    rows_.push_back({row.where, row.key, std::string_view(bytes_).substr(bytes_.size() - row.stored.size())});
    if (row.where == tree::table::nodes) ++znodes_;
  }

  void finish() {
    if (znodes_ != expected_znodes_)
      throw std::logic_error("checkpoint: the copy has " + std::to_string(znodes_) + " znodes, but the tree has " +
                             std::to_string(expected_znodes_));
    give_chunk(true);
  }

 private:
  void give_chunk(bool is_last) {
    zab::snap_chunk chunk{zxid_, index_++, is_last, build_chunk(rows_)};
    chunk.percent = static_cast<std::uint8_t>(100 * znodes_ / expected_znodes_);
    rows_.clear();
    bytes_.clear();
    give_(std::move(chunk));
  }

  zxid_t zxid_;
  std::size_t expected_znodes_;
  std::function<void(zab::snap_chunk)> give_;
  std::string bytes_;
  std::vector<stored_entry> rows_;
  std::size_t znodes_ = 0;
  std::uint32_t index_ = 0;
};

}  // namespace

void copy_checkpoint(const row_source& base, tree::database& changed, state_store& into, const progress& report) {
  const auto make_chunks = [&](const std::function<void(zab::snap_chunk)>& give) {
    pending_changes changes(changed);
    chunk_packer chunks(changed, give);
    row_merger merger([&] { return changes.next(); }, [&](const stored_entry& row) { chunks.add(row); });
    base([&](const stored_entry& row) { merger.add(row); });
    merger.finish();
    chunks.finish();
  };
  // Several chunks wait between the threads, and each may be as large as the largest value.
  const bool is_threaded = changed.memory_bytes() >= threaded_copy_bytes && changed.oversized_value_bytes() == 0;
  hand_over<zab::snap_chunk>(is_threaded, make_chunks, [&](const zab::snap_chunk& chunk) {
    report(chunk.percent, 100);
    into.install_chunk(chunk);
  });
}

void copy_checkpoint(lmdb_state& base, tree::database& changed, state_store& into, const progress& report) {
  copy_checkpoint([&](const row_visitor& visit) { base.for_each_row(visit); }, changed, into, report);
}

}  // namespace troupe::persistence
