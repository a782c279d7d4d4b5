#include <algorithm>
#include <stdexcept>

#include "cluster/tree/database_impl.hpp"
#include "cluster/tree/node_row.hpp"
#include "schema/expiring.hpp"

namespace troupe::tree {

using wire::view;

namespace {

/// So many znodes go into the index together.
constexpr std::size_t indexed_at_once = 64;

std::string_view table_name(table t) {
  switch (t) {
    case table::meta:
      return "meta";
    case table::nodes:
      return "nodes";
    case table::sessions:
      return "sessions";
    case table::acls:
      return "acls";
  }
  return "unknown table";
}

[[noreturn]] void refuse(table where, std::uint64_t key, const std::runtime_error& why) {
  throw std::runtime_error("checkpoint: " + std::string(table_name(where)) + " " + std::to_string(key) + ": " +
                           why.what());
}

void prefetch(const znode* z) {
  const auto* p = reinterpret_cast<const char*>(z);
  __builtin_prefetch(p, 1);
  __builtin_prefetch(p + 64, 1);
}

}  // namespace

void database::impl::load_node(std::uint64_t serial, std::string_view row) {
  std::uint64_t its_sum = 0;
  const auto made = make_znode(memory, serial, row, its_sum);
  try {
    check(made);
  } catch (...) {
    znode::free(memory, made.node);
    throw;
  }
  sum += its_sum;
  take(made);
}

void database::impl::check(const made_znode& made) {
  if (made.node->serial <= last_serial) throw std::runtime_error("its key does not ascend");
  if (made.parent != 0)
    find_parent(made.parent);
  else if (root)
    throw std::runtime_error("a second root, or one with a name");
}

void database::impl::take(const made_znode& made) {
  auto* z = made.node;
  if (made.parent != 0) {
    const auto path = loaded_paths.child_of(*last_parent, z->name());
    hang(z, *last_parent, path.size());
    unindexed.emplace_back(path_index::hash(path), z);
  } else {
    root = z;
    ++node_count;
    data_size += 1 + z->data_size;
    count_value(z->data_size);
  }
  last_serial = z->serial;
  // The rows of the built-in znodes do not count their children.
  if (z->has(znode::has_children) || z->czxid == 0 || lists_leaves) by_serial.emplace_back(z->serial, z);
  if (z->has(znode::has_owner)) {
    if (const auto owner = z->expiry().owner; expires(owner)) {
      let_expire(z, owner);
    } else {
      auto& s = sessions[owner];
      s.id = owner;
      own(z, s);
    }
  }
  acls.acquire(z->acl());
  if (!made.summed) {
    if (acls.knows(z->acl()))
      sum += sum_of(*z);
    else
      unsummed.push_back(z);
  }
  if (unindexed.size() == indexed_at_once) index_loaded();
}

void database::impl::find_parent(std::uint64_t serial) {
  if (last_parent && last_parent->self->serial == serial) return;  // siblings often come in a row
  const auto at = std::ranges::lower_bound(by_serial, serial, {}, [](const auto& listed) { return listed.first; });
  if (at == by_serial.end() || at->first != serial) {
    if (lists_leaves) throw std::runtime_error("its parent is missing");
    list_leaves();
    return find_parent(serial);
  }
  auto* z = at->second;
  last_parent = z->kids();
  if (!last_parent) {
    auto& kids = unexpected[z];
    if (!kids) kids = new children{.self = z, .pzxid = z->czxid};
    last_parent = kids;
  }
}

void database::impl::list_leaves() {
  lists_leaves = true;
  index_loaded();
  by_serial.clear();
  if (root) by_serial.emplace_back(root->serial, root);
  index.for_each([this](znode* z) { by_serial.emplace_back(z->serial, z); });
  std::ranges::sort(by_serial);
}

void database::impl::index_loaded() {
  // All at once: the CPU then looks up their pages side by side.
  for (const auto& [hash, z] : unindexed) index.prefetch_end(hash);
  for (; !unindexed.empty(); unindexed.pop_back()) index.append(unindexed.back().first, unindexed.back().second);
}

void database::impl::load_session(session_id id, wire::StateSession::Reader r) {
  auto& s = sessions[id];
  if (id == 0 || s.saved) throw std::runtime_error("the session id is 0 or a duplicate");
  s.id = id;
  s.saved = true;
  s.open = !r.getEnded();
  if (!s.open) ended.insert(id);
  s.info.timeout_ms = r.getTimeoutMs();
  if (!s.set_secret(wire::view(r.getSecret())))
    throw std::runtime_error("the session's password does not have 16 bytes");
  s.info.secret_is_waived = r.getSecretIsWaived();
}

epoch_chain epochs_in_row(std::string_view value, zxid_t checkpoint) {
  epoch_chain chain;
  decode<wire::StateEpochs>(value, [&](wire::StateEpochs::Reader row) {
    const auto spans = row.getSpans();
    for (unsigned i = 0; i < spans.size(); ++i) {
      const epoch_span next{spans[i].getId(), spans[i].getFirst(),
                            i + 1 == spans.size() ? checkpoint : spans[i].getLast()};
      if (!chain.can_append(next)) throw std::runtime_error("checkpoint: its epochs are out of order");
      chain.append(next);
    }
  });
  return chain;
}

void database::expect(std::size_t entries) { impl_->expected = entries; }

void database::begin_loading() {
  auto& d = *impl_;
  if (d.loading) return;
  if (zxid_ != 0 || d.saved_serial != 1) throw std::logic_error("database: load into one that is in use");
  d.clear();
  d.loading = true;
  d.index.reserve(d.expected);
}

void database::load(table where, std::uint64_t key, std::string_view value) {
  auto& d = *impl_;
  begin_loading();
  try {
    switch (where) {
      case table::meta:
        if (key == next_serial_key)
          decode<wire::StateMeta>(value, [&](auto r) { d.loaded_next_serial = r.getNextSerial(); });
        if (key == level_key) decode<wire::StateLevel>(value, [&](auto r) { d.level = d.saved_level = r.getLevel(); });
        if (key == epochs_key) d.loaded_epochs = value;
        return;
      case table::nodes:
        return d.load_node(key, value);
      case table::sessions:
        return decode<wire::StateSession>(value, [&](auto r) { d.load_session(static_cast<session_id>(key), r); });
      case table::acls:
        return decode<wire::StateAcl>(value, [&](auto r) { d.acls.load(key, view(r.getAcl())); });
    }
    throw std::runtime_error("no such table");
  } catch (const std::runtime_error& error) {
    refuse(where, key, error);
  }
}

void database::load(made_znodes&& some) {
  constexpr std::size_t ahead = 8;  // another processor has them in its cache
  auto& d = *impl_;
  begin_loading();
  if (std::find(d.lent.begin(), d.lent.end(), some.memory_) == d.lent.end()) d.lent.push_back(some.memory_);
  d.sum += some.sum_;
  for (auto& i = some.taken_; i < some.made_.size();) {
    if (i + ahead < some.made_.size()) prefetch(some.made_[i + ahead].node);
    const auto& next = some.made_[i];
    const auto serial = next.node->serial;
    try {
      d.check(next);
      ++i;  // from here on it is the tree's
      d.take(next);
    } catch (const std::runtime_error& error) {
      refuse(table::nodes, serial, error);
    }
  }
}

void database::loaded(zxid_t zxid) {
  auto& d = *impl_;
  if (!d.loading) {  // an empty checkpoint: what a new database has stays as it is
    zxid_ = zxid;
    return;
  }
  if (!d.root) throw std::runtime_error("checkpoint: there is no root");
  if (!d.loaded_epochs.empty()) d.epochs = epochs_in_row(std::exchange(d.loaded_epochs, {}), zxid);
  d.index_loaded();
  if (const auto* twin = d.index.arrange()) throw std::runtime_error("checkpoint: a second " + d.path_of(*twin));
  if (const auto id = d.acls.loaded(); id != 0)
    throw std::runtime_error("checkpoint: a znode has ACL " + std::to_string(id) + ", which is missing");
  for (auto& [id, s] : d.sessions)
    if (!s.saved)
      throw std::runtime_error("checkpoint: " + d.path_of(*s.ephemerals.front()) + " belongs to session " +
                               std::to_string(id) + ", which is missing");
  for (const auto id : d.ended)
    if (d.sessions.at(id).ephemerals.empty())
      throw std::runtime_error("checkpoint: the orphans of session " + std::to_string(id) + " are missing");
  for (const auto* z : d.unsummed) d.sum += d.sum_of(*z);
  d.next_serial = std::max(d.loaded_next_serial, d.last_serial + 1);
  d.saved_serial = d.next_serial;
  // Not `= {}`, which keeps the memory.
  std::vector<const znode*>().swap(d.unsummed);
  decltype(d.by_serial)().swap(d.by_serial);
  for (const auto& from : d.lent) d.memory.adopt(*from);
  d.lent.clear();
  for (auto [z, kids] : std::exchange(d.unexpected, {})) d.children_changed(*d.with_kids(z, kids));
  d.last_parent = nullptr;
  d.loaded_paths = {};
  d.loading = false;
  d.find_quotas();
  zxid_ = zxid;
}

}  // namespace troupe::tree
