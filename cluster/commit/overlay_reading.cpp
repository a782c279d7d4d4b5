#include <capnp/serialize.h>

#include <algorithm>
#include <iterator>
#include <unordered_map>
#include <utility>

#include "base/work.hpp"
#include "cluster/commit/overlay.hpp"
#include "cluster/commit/transaction_builder.hpp"
#include "schema/records.capnp.h"

namespace troupe::commit {

namespace {

constexpr std::size_t pending_znodes_per_work = 8;

std::string_view view(bool there, capnp::Data::Reader d) {
  if (!there) return {};
  auto* bytes = reinterpret_cast<const char*>(d.begin());
  return {bytes ? bytes : "", d.size()};
}

/// The data that a change of a pending transaction sets. They lie in the transaction's bytes.
std::string_view data_in(const shared_bytes& transaction, std::uint32_t change) {
  capnp::ReaderOptions options;
  options.traversalLimitInWords = 1024 + transaction.size();
  capnp::FlatArrayMessageReader message(
      kj::arrayPtr(reinterpret_cast<const capnp::word*>(transaction.data()), transaction.size() / sizeof(capnp::word)),
      options);
  auto c = message.getRoot<wire::Transaction>().getChanges()[change];
  if (c.isCreate()) return view(c.getCreate().hasData(), c.getCreate().getData());
  return view(c.getSetData().hasData(), c.getSetData().getData());
}

bool directly_below(std::string_view path, std::string_view parent) {
  return path.size() > parent.size() + 1 && path.starts_with(parent) && path[parent.size()] == '/' &&
         path.find('/', parent.size() + 1) == path.npos;
}

}  // namespace

std::string_view overlay::data_of(std::string_view path, const transaction_builder& preparing) const {
  if (auto it = nodes_.find(path); it != nodes_.end()) {
    auto& n = it->second.state;
    if (n.data_txn == current()) return preparing.changes[n.data_change].data;
    if (n.data_txn > applied_) return data_in(transactions_[n.data_txn - applied_ - 1], n.data_change);
  }
  auto* n = db_->find(path);
  return n ? db_->data_of(*n) : std::string_view{};
}

std::vector<std::string> overlay::children_of(std::string_view path) const {
  std::vector<std::string> names, gone, out;
  const auto* n = db_->find(path);
  if (n) {
    names.reserve(db_->child_count(*n));
    db_->for_each_child(*n, [&](std::string_view name) { names.emplace_back(name); });
  }
  // The loop below visits every pending znode, so it is skipped if this znode's children are unchanged.
  const auto soon = look(path);
  if (soon.children == 0) return {};
  const bool has_same_children = n && soon.create_txn <= applied_ && soon.creates == db_->creates_of(*n) &&
                                 std::cmp_equal(soon.children, names.size());
  if (!has_same_children) {
    count_work(nodes_.size() / pending_znodes_per_work);
    auto below = path == "/" ? std::string_view{} : path;
    for (auto& [child, entry] : nodes_)
      if (directly_below(child, below)) (entry.state.exists ? names : gone).push_back(child.substr(below.size() + 1));
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  if (gone.empty()) return names;
  std::sort(gone.begin(), gone.end());
  std::set_difference(std::make_move_iterator(names.begin()), std::make_move_iterator(names.end()), gone.begin(),
                      gone.end(), std::back_inserter(out));
  return out;
}

zk::stat overlay::stat_of(std::string_view path, const transaction_builder& preparing) const {
  const auto soon = look(path);
  zk::stat stat{.czxid = undecided, .mzxid = undecided, .ctime = undecided, .mtime = undecided, .pzxid = undecided};
  if (soon.create_txn <= applied_) {
    const auto& node = *db_->find(path);
    stat = db_->stat_of(node);
    if (soon.creates != db_->creates_of(node) || soon.children != stat.num_children) stat.pzxid = undecided;
  }
  if (soon.data_txn > applied_) {
    stat.mzxid = undecided;
    stat.mtime = undecided;
  }
  stat.version = soon.version;
  stat.cversion = static_cast<std::int32_t>(2 * std::int64_t{soon.creates} - soon.children);
  stat.aversion = soon.aversion;
  stat.ephemeral_owner = soon.ephemeral_owner;
  stat.data_length = static_cast<std::int32_t>(data_of(path, preparing).size());
  stat.num_children = static_cast<std::int32_t>(soon.children);
  return stat;
}

std::optional<std::vector<std::string>> overlay::descendants_of(std::string_view path, std::size_t& room) const {
  constexpr std::size_t znode_cost = 64;
  const auto spend = [&room](std::size_t cost) {
    const bool fits = cost <= room;
    room -= std::min(cost, room);
    return fits;
  };
  // First those that the database has too. Each is read from `paths` again, in order to visit its children.
  std::vector<std::string> paths{std::string(path)};
  auto missing = look(path).children;
  for (std::size_t next = 0; next < paths.size(); ++next) {
    const auto* node = db_->find(paths[next]);
    if (!node) continue;
    const auto prefix = paths[next] + '/';
    if (!spend(db_->child_count(*node) * (znode_cost + prefix.size()))) return std::nullopt;
    bool fits = true;
    db_->for_each_child(*node, [&](std::string_view name) {
      fits = fits && spend(name.size());
      if (!fits) return;
      auto child = std::string(prefix).append(name);
      const auto soon = look(child);
      if (!soon.exists) return;
      missing += soon.children - 1;
      paths.push_back(std::move(child));
    });
    if (!fits) return std::nullopt;
  }
  if (missing != 0) {
    if (!spend(nodes_.size())) return std::nullopt;
    count_work(nodes_.size());
    const auto prefix = paths.front() + '/';
    for (const auto& [pending, entry] : nodes_) {
      if (!entry.state.exists || !pending.starts_with(prefix) || db_->find(pending)) continue;
      if (!spend(znode_cost + pending.size())) return std::nullopt;
      paths.push_back(pending);
    }
  }
  std::sort(paths.begin(), paths.end(), std::greater<>());
  paths.pop_back();  // `path` itself
  return paths;
}

void overlay::visit_children_before_current(std::string_view path, const name_windows::visitor& visit) const {
  std::unordered_map<std::string_view, bool> pending;  // names, and whether they are there
  const auto below = path == "/" ? std::string_view{} : path;
  if (nodes_.contains(path)) {  // a change of its children leaves an entry of its own
    for (auto& [child, entry] : nodes_)
      if (directly_below(child, below)) pending[std::string_view(child).substr(below.size() + 1)] = entry.state.exists;
    for (auto& t : nodes_touched_)
      if (directly_below(t.at->first, below))
        pending[std::string_view(t.at->first).substr(below.size() + 1)] = t.before.state.exists;
  }
  for (auto& [name, there] : pending)
    if (there) visit(name);
  if (auto* n = db_->find(path))
    db_->for_each_child(*n, [&](std::string_view name) {
      if (!pending.contains(name)) visit(name);
    });
}

extension::child_names overlay::some_children(std::string_view path, const extension::child_choice& wanted,
                                              std::size_t few) {
  if (look(path).children <= static_cast<std::int64_t>(few)) return extension::choose(children_of(path), wanted);

  // What the transaction in preparation has changed itself.
  std::vector<std::string_view> made, gone;
  std::size_t gone_behind = 0;
  const auto below = path == "/" ? std::string_view{} : path;
  for (auto& t : nodes_touched_) {
    const bool exists = t.at->second.state.exists;
    if (exists == t.before.state.exists || !directly_below(t.at->first, below)) continue;
    const auto name = std::string_view(t.at->first).substr(below.size() + 1);
    if (!name.starts_with(wanted.prefix)) continue;
    (exists ? made : gone).push_back(name);
    if (!exists && name > wanted.after) ++gone_behind;
  }
  auto enough = wanted;
  enough.most += gone_behind;
  auto out =
      listed_.find(path, enough, [&](const name_windows::visitor& v) { visit_children_before_current(path, v); });
  out.total += made.size();
  out.total -= gone.size();
  std::sort(gone.begin(), gone.end());
  const auto end = out.names.empty() ? std::string(wanted.after) : out.names.back();
  std::erase_if(out.names, [&](const std::string& n) { return std::binary_search(gone.begin(), gone.end(), n); });
  for (auto name : made)
    if (name > wanted.after && (!out.more || name < end)) out.names.emplace_back(name);
  std::sort(out.names.begin(), out.names.end());
  if (out.names.size() > wanted.most) {
    out.names.resize(wanted.most);
    out.more = true;
  }
  return out;
}

}  // namespace troupe::commit
