#include "cluster/watch/replay_index.hpp"

#include <algorithm>
#include <limits>

#include "base/work.hpp"
#include "cluster/watch/transaction_changes.hpp"

namespace troupe::watch {

namespace {

constexpr std::size_t max_indexed_watches = 1'024;

// FNV-1a, because one pass over a path yields the hashes of all its ancestors.
constexpr std::uint64_t fnv_basis = 14695981039346656037ULL;
constexpr std::uint64_t fnv_prime = 1099511628211ULL;

constexpr std::uint64_t fnv_add(std::uint64_t hash, char next) {
  return (hash ^ static_cast<unsigned char>(next)) * fnv_prime;
}

constexpr std::uint64_t fnv_of(std::string_view path) {
  auto hash = fnv_basis;
  for (const char next : path) hash = fnv_add(hash, next);
  return hash;
}

void add_once(std::vector<zxid_t>& list, zxid_t zxid) {
  count_work(1);
  if (list.empty() || list.back() != zxid) list.push_back(zxid);
}

}  // namespace

zxid_t replay_index::matches::first_after(zxid_t zxid) const {
  count_work(1 + lists_.size() / 2);
  auto first = std::numeric_limits<zxid_t>::max();
  for (const auto* list : lists_) {
    const auto next = std::upper_bound(list->begin(), list->end(), zxid);
    if (next != list->end()) first = std::min(first, *next);
  }
  return first;
}

void replay_index::add(const log_record& record) {
  const transaction_changes changes(record.payload, {});
  for (const auto& change : changes.list) add_path(change.path, record.zxid);
  ++size_;
}

void replay_index::add_path(std::string_view path, zxid_t zxid) {
  auto parent = fnv_of("/");
  add_once(at_or_below_[parent], zxid);
  auto hash = fnv_basis;
  for (std::size_t i = 0; i < path.size(); ++i) {
    if (i > 0 && path[i] == '/') {
      parent = hash;
      add_once(at_or_below_[parent], zxid);
    }
    hash = fnv_add(hash, path[i]);
  }
  add_once(at_or_below_[hash], zxid);
  add_once(at_or_child_[hash], zxid);
  add_once(at_or_child_[parent], zxid);
}

std::optional<replay_index::matches> replay_index::find(const line& its_line) const {
  std::size_t watches = 0;
  for (const auto& [number, one] : its_line.subscribers)
    watches += one->returned ? one->returned->persistent.size() + one->returned->persistent_recursive.size() : 1;
  if (watches > max_indexed_watches) return {};
  count_work(watches);
  matches found;
  const auto look_up = [&](const table& in, std::string_view path) {
    if (const auto list = in.find(fnv_of(path)); list != in.end()) found.lists_.push_back(&list->second);
  };
  for (const auto& [number, one] : its_line.subscribers) {
    if (!one->returned) {
      look_up(one->scope == subscription_scope::subtree ? at_or_below_ : at_or_child_, one->path);
      continue;
    }
    for (const auto& path : one->returned->persistent) look_up(at_or_child_, path);
    for (const auto& path : one->returned->persistent_recursive) look_up(at_or_below_, path);
  }
  return found;
}

}  // namespace troupe::watch
