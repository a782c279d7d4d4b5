/// The checkpoint as a tree. Who waits for a node to start waits for this: several threads read ranges of the rows and make
/// znodes of them, one hangs them into the tree.

#include <algorithm>
#include <thread>

#include "base/made_in_order.hpp"
#include "persistence/checkpoint/lmdb_state.hpp"
#include "persistence/checkpoint/tree_loader.hpp"
#include "persistence/lmdb/read_ahead.hpp"
#include "persistence/lmdb/row_prefetch.hpp"

namespace troupe::persistence {

namespace {

/// A checkpoint of so many bytes is worth more threads, but not all of a large machine's: one thread hangs up what they make.
constexpr std::size_t share_from = std::size_t{8} << 20, most_threads = 4;
/// What one thread makes at a time.
constexpr std::size_t range_bytes = std::size_t{1} << 20, range_rows = 4096;
constexpr std::size_t drop_resident_after = std::size_t{12} << 20;  // of all threads together
constexpr std::size_t max_ranges_ahead = 32;

}  // namespace

struct lmdb_state::serials {
  std::uint64_t first, last;
};

void lmdb_state::load_table(tree_loader& into, tree::table t) {
  const auto txn = env_->begin(table_txn::mode::read);
  const auto c = txn->cursor(index_of(t));
  for (bool any = c->first(); any; any = c->next()) {
    verified(t, c->key(), c->value());
    into.add({t, c->key(), c->value()});
  }
}

znode_batch lmdb_state::read_znodes(const serials& wanted, std::shared_ptr<tree::slabs> memory,
                                    std::vector<serials>& rest) {
  constexpr auto nodes = tree::table::nodes;
  znode_batch out(std::move(memory));
  const auto txn = env_->begin(table_txn::mode::read);
  const auto c = txn->cursor(index_of(nodes));
  std::size_t taken = 0;
  row_prefetch ahead;
  for (bool any = c->at_or_after(wanted.first); any && c->key() <= wanted.last; any = c->next()) {
    if (++taken > range_rows ||
        out.bytes > 2 * range_bytes) {  // serials are not spread evenly: others may help with the rest
      const auto middle = c->key() + (wanted.last - c->key()) / 2;
      rest.push_back({c->key(), middle});
      if (middle < wanted.last) rest.push_back({middle + 1, wanted.last});
      break;
    }
    ahead.before(c->value());
    verified(nodes, c->key(), c->value());
    out.add(c->key(), c->value());
  }
  return out;
}

void lmdb_state::load_znodes(tree_loader& into, const progress& told) {
  serials all{};
  {
    const auto txn = env_->begin(table_txn::mode::read);
    const auto c = txn->cursor(index_of(tree::table::nodes));
    if (!c->first()) return;
    all.first = c->key();
    c->last();
    all.last = c->key();
  }
  const auto bytes = env_->used_bytes();
  const auto threads =
      bytes < share_from ? 1 : std::clamp<std::size_t>(std::thread::hardware_concurrency(), 1, most_threads);
  // Two pieces at least: damaged keys may be as far apart as numbers can be.
  const auto width = (all.last - all.first) / (bytes / range_bytes + 2) + 1;
  std::vector<serials> pieces;
  for (auto from = all.first;; from += width) {
    const bool is_last = all.last - from < width;
    pieces.push_back({from, is_last ? all.last : from + width - 1});
    if (is_last) break;
  }
  std::vector<std::shared_ptr<tree::slabs>> memory;
  for (std::size_t i = 0; i < threads; ++i) memory.push_back(std::make_shared<tree::slabs>(threads > 1));
  std::vector<std::size_t> since_drop(threads);
  const auto read_range = [&](std::size_t thread, const serials& wanted) {
    made_in_order<serials, znode_batch>::made out;
    out.result = read_znodes(wanted, memory[thread], out.rest);
    // While the tree grows, the pages that it came from need not count as well.
    since_drop[thread] += out.result.bytes;
    if (since_drop[thread] >= drop_resident_after / threads) {
      env_->drop_resident();
      since_drop[thread] = 0;
    }
    return out;
  };
  made_in_order<serials, znode_batch> work(pieces, threads - 1, read_range, max_ranges_ahead);
  work.use([&](znode_batch next) {
    into.add(std::move(next));
    told(into.sum().count, rows());
  });
}

std::unique_ptr<tree::database> lmdb_state::load_unguarded(const progress& told) {
  if (zxid_ == 0) return std::make_unique<tree::database>();
  read_ahead(*env_, true);
  prefetch(*env_);
  const auto prefetching = env_->used_bytes() < share_from ? std::jthread() : prefetch_whole(*env_);
  tree_loader loader(rows());
  std::unique_ptr<tree::database> out;
  try {
    for (auto t : table_order)
      if (t == tree::table::nodes)
        load_znodes(loader, told);
      else
        load_table(loader, t);
    require_sum(loader.sum());
    out = loader.finish(zxid_);
  } catch (const storage_error&) {
    throw;
  } catch (const std::runtime_error& e) {
    throw data_damage(env_->file().string() + ": " + e.what());
  }
  sum_ = loader.sum();
  env_->drop_resident();
  read_ahead(*env_, false);
  return out;
}

}  // namespace troupe::persistence
