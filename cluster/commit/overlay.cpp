#include "cluster/commit/overlay.hpp"

#include <algorithm>
#include <stdexcept>

#include "base/work.hpp"

namespace troupe::commit {

void overlay::reset(const tree::database* db) {
  db_ = db;
  level_ = db ? db->level() : first_level;
  nodes_.clear();
  sessions_.clear();
  transactions_.clear();
  marks_.clear();
  nodes_touched_.clear();
  sessions_touched_.clear();
  ephemeral_bytes_.clear();
  counted_.clear();
  quota_changes_.clear();
  quota_use_.clear();
  committed_ = applied_ = 0;
  pending_bytes_ = 0;
  listed_.clear();
}

node_state overlay::from_database(std::string_view path) const {
  node_state state;
  auto* node = db_->find(path);
  if (!node) return state;
  auto st = db_->stat_of(*node);
  state.exists = true;
  state.version = st.version;
  state.aversion = st.aversion;
  state.creates = db_->creates_of(*node);
  state.children = static_cast<std::int64_t>(db_->child_count(*node));
  state.ephemeral_owner = st.ephemeral_owner;
  state.goes_by_itself = db_->goes_by_itself(*node);
  state.acl = db_->acl_of(*node);
  return state;
}

node_state overlay::look(std::string_view path) const {
  auto it = nodes_.find(path);
  return it != nodes_.end() ? it->second.state : from_database(path);
}

bool overlay::session_alive(session_id id) const {
  auto it = sessions_.find(id);
  if (it != sessions_.end() && it->second.closing) return false;
  if (it != sessions_.end() && it->second.opened) return true;
  return db_->find_session(id) != nullptr;
}

std::vector<std::string> overlay::ephemerals_of(session_id id) const {
  auto out = db_->ephemerals_of(id);
  if (auto it = sessions_.find(id); it != sessions_.end())
    for (auto& ephemeral : it->second.ephemerals) out.push_back(ephemeral.path);
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  std::erase_if(out, [&](const std::string& path) {
    auto it = nodes_.find(path);  // what is not pending is as the database says
    return it != nodes_.end() && (!it->second.state.exists || it->second.state.ephemeral_owner != id);
  });
  return out;
}

std::vector<std::string> overlay::due(std::int64_t now_ms, std::size_t most, std::int64_t unused_timeout_ms,
                                      zxid_t emptied_by) const {
  auto paths = db_->due(now_ms, most, unused_timeout_ms, emptied_by);
  std::erase_if(paths, [&](const std::string& path) { return nodes_.contains(path); });
  return paths;
}

std::size_t overlay::ephemeral_bytes(session_id id) {
  if (const auto known = ephemeral_bytes_.find(id); known != ephemeral_bytes_.end()) return known->second;
  if (!session_alive(id)) return 0;
  // Nothing of them is pending: it would have been counted.
  auto& bytes = ephemeral_bytes_[id];
  db_->for_each_ephemeral(id, [&](const tree::znode& node) {
    bytes += ephemeral_cost(db_->path_of(node), db_->acl_of(node));
    return true;
  });
  return bytes;
}

std::vector<std::string> overlay::orphans_of(session_id id, std::size_t most_bytes) const {
  std::vector<std::string> paths;
  std::size_t bytes = 0;
  db_->for_each_ephemeral(id, [&](const tree::znode& node) {
    auto path = db_->path_of(node);
    const auto soon = look(path);
    if (soon.ephemeral_owner != id) return true;  // a client has deleted it, and perhaps made another
    bytes += ephemeral_cost(path, soon.acl);
    paths.push_back(std::move(path));
    return bytes < most_bytes;
  });
  return paths;
}

std::size_t overlay::ephemeral_cost(std::string_view path, const tree::acl_ref& acl) {
  return path.size() + 64 + tree::canonical_size(acl);
}

void overlay::count_ephemeral(session_id id, std::int64_t bytes) {
  if (!session_alive(id)) return;  // of an orphan
  ephemeral_bytes(id);  // before the first change, which may be rolled back: what the count begins with may not
  ephemeral_bytes_[id] += static_cast<std::size_t>(bytes);
  counted_.emplace_back(id, bytes);
}

bool overlay::fits_quotas(std::string_view path, tree::quota_use more) const {
  bool fits = true;
  db_->limited().for_each_above(path, [&](const std::string& at, const tree::quotas::quota& quota) {
    auto use = quota.use;
    if (auto it = quota_use_.find(at); it != quota_use_.end()) {
      use.count += it->second.count;
      use.bytes += it->second.bytes;
    }
    auto past = [](std::int64_t now, std::int64_t change, std::int64_t limit) {
      return change > 0 && limit >= 0 && now + change > limit;
    };
    if (past(use.count, more.count, quota.limits.hard_count) || past(use.bytes, more.bytes, quota.limits.hard_bytes))
      fits = false;
  });
  return fits;
}

void overlay::count_for_quotas(std::string_view path, tree::quota_use change) {
  db_->limited().for_each_above(path, [&](const std::string& at, const tree::quotas::quota&) {
    quota_changes_.push_back({current(), at, change});
    auto& sum = quota_use_[at];
    sum.count += change.count;
    sum.bytes += change.bytes;
  });
}

void overlay::forget_quota_change(const quota_change& change) {
  auto& sum = quota_use_[change.quota];
  sum.count -= change.change.count;
  sum.bytes -= change.change.bytes;
}

void overlay::begin() {
  if (!nodes_touched_.empty() || !sessions_touched_.empty())
    throw std::logic_error("overlay: transaction " + std::to_string(current()) + " was not finished");
}

node_state& overlay::touch(std::string_view path) {
  count_work(3);
  auto it = nodes_.find(path);
  bool inserted = it == nodes_.end();
  if (inserted) it = nodes_.emplace(std::string(path), node_entry{from_database(path), 0}).first;
  if (it->second.last != current()) {
    nodes_touched_.push_back({&*it, it->second, inserted});
    it->second.last = current();
  }
  return it->second.state;
}

overlay::session_entry& overlay::touch_session(session_id id) {
  auto [it, inserted] = sessions_.try_emplace(id);
  auto& session = it->second;
  if (session.last != current()) {
    sessions_touched_.push_back({id, session.opened, session.closing, session.last, inserted});
    session.last = current();
  }
  return session;
}

void overlay::add_ephemeral(session_id id, std::string_view path, const tree::acl_ref& acl) {
  count_ephemeral(id, static_cast<std::int64_t>(ephemeral_cost(path, acl)));
  touch_session(id).ephemerals.push_back({current(), std::string(path)});
}

void overlay::remove_ephemeral(session_id id, std::string_view path, const tree::acl_ref& acl) {
  count_ephemeral(id, -static_cast<std::int64_t>(ephemeral_cost(path, acl)));
}

void overlay::change_ephemeral(session_id id, std::string_view path, const tree::acl_ref& from,
                               const tree::acl_ref& to) {
  count_ephemeral(
      id, static_cast<std::int64_t>(ephemeral_cost(path, to)) - static_cast<std::int64_t>(ephemeral_cost(path, from)));
}

void overlay::open_session(session_id id) { touch_session(id).opened = true; }

void overlay::close_session(session_id id) {
  touch_session(id).closing = true;
  ephemeral_bytes_.erase(id);  // a close is never rolled back
}

void overlay::commit(shared_bytes transaction) {
  count_work(4 + work_of_bytes(transaction.size()) / 4);
  ++committed_;
  pending_bytes_ += transaction.size();
  transactions_.push_back(std::move(transaction));
  for (auto& touched : nodes_touched_) {
    marks_.push_back({committed_, touched.at, 0});
    const bool exists = touched.at->second.state.exists;
    if (listed_.empty() || exists == touched.before.state.exists) continue;
    exists ? listed_.created(touched.at->first) : listed_.deleted(touched.at->first);
  }
  for (auto& touched : sessions_touched_) marks_.push_back({committed_, nullptr, touched.id});
  nodes_touched_.clear();
  sessions_touched_.clear();
  counted_.clear();
}

void overlay::rollback() {
  for (; !quota_changes_.empty() && quota_changes_.back().number == current(); quota_changes_.pop_back())
    forget_quota_change(quota_changes_.back());
  for (auto& [id, bytes] : counted_) ephemeral_bytes_[id] -= static_cast<std::size_t>(bytes);
  for (auto& touched : nodes_touched_) {
    if (touched.inserted)
      nodes_.erase(nodes_.find(touched.at->first));
    else
      touched.at->second = std::move(touched.before);
  }
  for (auto& touched : sessions_touched_) {
    auto& session = sessions_.at(touched.id);
    while (!session.ephemerals.empty() && session.ephemerals.back().number == current()) session.ephemerals.pop_back();
    session.opened = touched.opened;
    session.closing = touched.closing;
    session.last = touched.last;
    if (touched.inserted) sessions_.erase(touched.id);
  }
  nodes_touched_.clear();
  sessions_touched_.clear();
  counted_.clear();
}

void overlay::forget_session(session_id id, std::uint64_t number) {
  auto it = sessions_.find(id);
  auto& ephemerals = it->second.ephemerals;
  while (!ephemerals.empty() && ephemerals.front().number <= number) ephemerals.pop_front();
  if (it->second.last == number) sessions_.erase(it);
}

void overlay::applied() {
  if (applied_ == committed_)
    throw std::logic_error("commit: a transaction was applied that this leader did not prepare (" +
                           std::to_string(committed_) + " were)");
  ++applied_;
  pending_bytes_ -= transactions_.front().size();
  transactions_.pop_front();
  for (; !quota_changes_.empty() && quota_changes_.front().number == applied_; quota_changes_.pop_front())
    forget_quota_change(quota_changes_.front());
  for (; !marks_.empty() && marks_.front().number == applied_; marks_.pop_front()) {
    auto& mark = marks_.front();
    if (!mark.node)
      forget_session(mark.session, applied_);
    else if (mark.node->second.last == applied_)
      nodes_.erase(nodes_.find(mark.node->first));
  }
}

}  // namespace troupe::commit
