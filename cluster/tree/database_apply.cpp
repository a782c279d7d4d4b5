#include <stdexcept>

#include "base/hex.hpp"
#include "base/work.hpp"
#include "cluster/tree/database_impl.hpp"
#include "cluster/tree/hold.hpp"
#include "cluster/tree/path.hpp"
#include "schema/expiring.hpp"
#include "schema/flat_message.hpp"

namespace troupe::tree {

using wire::view;

namespace {

constexpr std::uint64_t work_of_change = 6;
constexpr std::uint64_t work_of_move = 4;

/// Why a change does not fit; `apply` adds where.
struct diverged : std::logic_error {
  using std::logic_error::logic_error;
};

}  // namespace

/// A znode and where the index points to it.
struct database::impl::place {
  std::uint64_t hash = 0;
  path_index::entry* entry = nullptr;  ///< null for the root
  znode* node = nullptr;

  place(const impl& db, std::string_view path) : hash(path_index::hash(path)) {
    if (path == "/") {
      node = db.root;
    } else {
      entry = db.index.find(hash, path);
      if (!entry) throw diverged("no such znode");
      node = path_index::node_of(*entry);
    }
  }
};

void database::impl::create(std::string_view path, zxid_t zxid, std::int64_t time_ms, wire::Create::Reader r,
                            applied_change& out) {
  const auto name = name_of(path);
  auto* parent = find(tree::parent_of(path));
  if (!parent) throw diverged("its parent is missing");
  if (name.empty() || name.size() > znode::max_name)
    throw diverged("a name of " + std::to_string(name.size()) + " bytes");
  if (parent == root && path.size() != name.size() + 1) throw diverged("a path that does not begin with one slash");
  if (find(path)) throw diverged("created, but exists");
  session_record* owner = nullptr;
  const auto goes_by_itself = expires(r.getEphemeralOwner());
  if (const auto id = r.getEphemeralOwner(); id != 0 && !goes_by_itself) {
    const auto at = sessions.find(id);
    if (at == sessions.end() || !at->second.open) throw diverged("its session " + to_hex(id) + " does not exist");
    owner = &at->second;
  }
  const auto data = r.hasData() ? view(r.getData()) : std::string_view{};
  const auto acl = acls.acquire(view(r.getAcl()));

  auto* z = znode::make(memory, name, data,
                        (owner != nullptr || goes_by_itself ? znode::has_owner : 0) | (acl != 0 ? znode::has_acl : 0));
  z->czxid = zxid;
  z->ctime_ms = time_ms;
  z->serial = next_serial++;
  if (acl != 0) z->set_acl(acl);
  parent = with_kids(parent);
  attach(z, *parent, path);
  if (owner) own(z, *owner);
  if (goes_by_itself) let_expire(z, r.getEphemeralOwner());
  parent->kids()->pzxid = zxid;
  parent->kids()->creates = r.getParentCreates();
  mark(z);
  mark(parent);
  sum += sum_of(*z);

  limited.add(path, {1, static_cast<std::int64_t>(data.size())});
  limits_set(path, data);

  out.what = applied_change::kind::created;
  out.st = stat_of(*z);
  out.acl = acl_of(*z);
  out.parent_acl = acl_of(*parent);
}

void database::impl::remove(std::string_view path, zxid_t zxid, applied_change& out) {
  const place at(*this, path);
  auto* z = at.node;
  if (!z->parent) throw diverged("the root cannot be deleted");
  if (z->child_count() > 0) throw diverged("deleted, but has " + std::to_string(z->child_count()) + " children");
  auto* parent = z->parent->self;

  out.what = applied_change::kind::deleted;
  out.acl = acl_of(*z);
  if (out.acl) out.st = stat_of(*z);
  out.parent_acl = acl_of(*parent);

  limited.add(path, {-1, -static_cast<std::int64_t>(z->data_size)});
  limited.remove(quotas::limited_by(path));
  sum -= sum_of(*z);

  index.erase(at.hash, at.entry);
  parent->kids()->remove(z);
  parent->kids()->pzxid = zxid;
  children_changed(*parent);
  mark(parent);
  unmark(z);
  if (z->has(znode::expires)) expiring.remove(z);
  if (z->is_ephemeral()) {
    const auto owner = z->owner();
    auto& list = owner.session->ephemerals;
    auto* last = list.back();
    list[owner.slot] = last;
    last->set_owner(owner);
    list.pop_back();
    --ephemeral_count;
    if (list.empty() && !owner.session->open) forget_session(owner.session->id);
  }
  acls.release(z->acl());
  --node_count;
  data_size -= path.size() + z->data_size;
  forget_value(z->data_size);
  parent_path_size -= path.size() - z->name().size();
  znode::free(memory, z);
}

void database::impl::set_data(std::string_view path, zxid_t zxid, std::int64_t time_ms, wire::SetData::Reader r,
                              applied_change& out) {
  const place at(*this, path);
  const auto data = r.hasData() ? view(r.getData()) : std::string_view{};
  data_size += data.size();
  data_size -= at.node->data_size;
  count_value(data.size());
  forget_value(at.node->data_size);
  limited.add(path, {0, static_cast<std::int64_t>(data.size()) - static_cast<std::int64_t>(at.node->data_size)});
  sum -= sum_of(*at.node);
  auto* z = znode::with_data(memory, znode::with(memory, at.node, znode::has_change), data);
  relocate(at.node, z, at.entry);
  z->set_change({zxid, time_ms, r.getVersion()});
  sum += sum_of(*z);
  if (z->has(znode::expires)) expiring.update(z);
  mark(z);
  limits_set(path, data);

  out.what = applied_change::kind::data_changed;
  out.st = stat_of(*z);
  out.acl = acl_of(*z);
}

void database::impl::set_acl(std::string_view path, wire::SetAcl::Reader r, applied_change& out) {
  const place at(*this, path);
  const auto acl = acls.acquire(view(r.getAcl()));
  sum -= sum_of(*at.node);
  auto* z = znode::with(memory, znode::with(memory, at.node, znode::has_aversion), znode::has_acl);
  relocate(at.node, z, at.entry);
  acls.release(z->acl());
  z->set_aversion(r.getVersion());
  z->set_acl(acl);
  sum += sum_of(*z);
  mark(z);

  out.what = applied_change::kind::acl_changed;
  out.st = stat_of(*z);
  out.acl = acl_of(*z);
}

void database::impl::open_session(wire::OpenSession::Reader r, applied_change& out) {
  const auto id = r.getSession();
  if (id == 0) throw diverged("a session with id 0");
  auto& s = sessions[id];
  if (ended.erase(id) != 0) s.open = true;
  if (!s.open) {
    s.id = id;
    s.open = true;
    // Closed and opened again between two checkpoints: the checkpoint still has the former one.
    s.saved = changed_sessions.contains(id);
  }
  s.info = {.timeout_ms = r.getTimeoutMs()};
  if (!s.set_secret(view(r.getSecret()))) throw diverged("a session's password that does not have 16 bytes");
  changed_sessions.insert(id);

  out.what = applied_change::kind::session_opened;
  out.session = id;
  out.timeout_ms = s.info.timeout_ms;
}

/// This outlasts a cancel of the hold, because a client that has got ZooKeeper's password has forgotten its secret.
void database::impl::waive_secrets() {
  for (auto& [id, s] : sessions) {
    if (!s.open || !s.info.secret) continue;
    s.info.secret_is_waived = true;
    changed_sessions.insert(id);
  }
}

void database::impl::close_session(session_id id, bool leaves_orphans, applied_change& out) {
  const auto at = sessions.find(id);
  if (at == sessions.end() || !at->second.open)
    throw diverged("closes session " + to_hex(id) + ", which does not exist");
  if (!at->second.ephemerals.empty() && !leaves_orphans)
    throw diverged("closes session " + to_hex(id) + ", which still has " + path_of(*at->second.ephemerals.front()));

  out.what = applied_change::kind::session_closed;
  out.session = id;
  out.timeout_ms = at->second.info.timeout_ms;

  if (at->second.ephemerals.empty()) return forget_session(id);
  at->second.open = false;
  ended.insert(id);
  changed_sessions.insert(id);
}

void database::impl::forget_session(session_id id) {
  const auto at = sessions.find(id);
  ended.erase(id);
  if (at->second.saved)
    changed_sessions.insert(id);
  else
    changed_sessions.erase(id);
  sessions.erase(at);
}

void database::impl::raise_level(level_t to) {
  if (to <= level) throw diverged("raises the level from " + std::to_string(level) + " to " + std::to_string(to));
  level = to;
}

void database::impl::compact() {
  struct moved_znode {
    std::uint64_t hash;
    const znode* from;
    znode* to;
  };
  std::vector<moved_znode> moves;
  path_builder paths;
  memory.compact([&](const void* old_place, void* new_place) {
    const auto* from = static_cast<const znode*>(old_place);
    auto* to = static_cast<znode*>(new_place);
    const auto path = from->parent ? paths.child_of(*from->parent, from->name()) : "/";
    count_work(work_of_move + work_of_bytes(path.size() + from->data_size));
    relocate(from, to, nullptr);
    if (from->parent) moves.push_back({path_index::hash(path), from, to});
  });
  // The CPU waits for many entries of the index at once.
  for (const auto& one : moves) index.prefetch(one.hash);
  for (const auto& one : moves) index.relocate(one.hash, one.from, one.to);
}

void database::apply(zxid_t zxid, wire::Transaction::Reader txn, std::vector<applied_change>& out) {
  if (zxid <= zxid_) throw std::logic_error("database: zxid " + to_hex(zxid) + " applied after " + to_hex(zxid_));
  if (impl_->loading) throw std::logic_error("database: zxid " + to_hex(zxid) + " applied while loading");
  if (const auto previous = txn.getPreviousZxid(); previous != 0 && previous != zxid_)
    throw std::logic_error("database: zxid " + to_hex(zxid) + " follows " + to_hex(previous) +
                           ", but was applied after " + to_hex(zxid_) + "; transactions are missing");
  const auto time_ms = txn.getTimeMs();
  for (auto change : txn.getChanges()) {
    count_work(work_of_change);
    auto& done = out.emplace_back();
    done.op = change.getOp();
    done.path = view(change.getPath());
    try {
      switch (change.which()) {
        case wire::Change::CHECK:
          break;
        case wire::Change::CREATE:
          impl_->create(done.path, zxid, time_ms, change.getCreate(), done);
          if (done.path == hold_path) impl_->waive_secrets();
          break;
        case wire::Change::DELETE:
          impl_->remove(done.path, zxid, done);
          break;
        case wire::Change::SET_DATA:
          impl_->set_data(done.path, zxid, time_ms, change.getSetData(), done);
          break;
        case wire::Change::SET_ACL:
          impl_->set_acl(done.path, change.getSetAcl(), done);
          break;
        case wire::Change::OPEN_SESSION:
          impl_->open_session(change.getOpenSession(), done);
          break;
        case wire::Change::CLOSE_SESSION:
          impl_->close_session(change.getCloseSession(), change.getLeavesOrphans(), done);
          break;
        case wire::Change::RAISE_LEVEL:
          impl_->raise_level(change.getRaiseLevel());
          break;
        default:
          throw diverged("a change of kind " + std::to_string(static_cast<unsigned>(change.which())) +
                         ", which this version of Troupe does not support; upgrade this node");
      }
    } catch (const std::logic_error& e) {
      throw std::logic_error("the database and its log have diverged: zxid " + to_hex(zxid) + ", path '" +
                             std::string(done.path) + "': " + e.what());
    }
    if (impl_->memory.is_compaction_due()) impl_->compact();
  }
  if (auto& chain = impl_->epochs; txn.getEpochId() != 0 || !chain.empty()) {
    chain.append(zxid, txn.getEpochId());
    if (chain.spans().back().first == zxid) impl_->epoch_began = true;
  }
  zxid_ = zxid;
}

}  // namespace troupe::tree
