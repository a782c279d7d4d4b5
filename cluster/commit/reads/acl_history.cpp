#include "cluster/commit/reads/acl_history.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/tree/path.hpp"
#include "schema/flat_message.hpp"
#include "schema/jute.hpp"

namespace troupe::commit {

namespace {

constexpr std::size_t tombstone_overhead_bytes = 192;

tree::acl_ref decode_acl(std::string_view bytes) {
  if (bytes.empty()) return {};
  jute::reader in(bytes);
  return std::make_shared<const tree::indexed_acl>(zk::read_acl(in));
}

}  // namespace

void acl_history::reset(zxid_t zxid) {
  tombstones_.clear();
  bytes_ = 0;
  last_deletion_ = zxid;
  horizon_ = zxid;
  complete_after_ = zxid;
}

void acl_history::on_deleted(zxid_t zxid, const tree::applied_change& change) {
  // A znode that never had a child or another ACL needs no tombstone: each of its records has that ACL in it.
  if (change.st.cversion == 0 && change.st.aversion == 0) return;
  if (!restricts_reading(change.acl)) return;
  // The tombstones of this transaction must stay, because its changes are still to be published.
  if (bytes_ > max_bytes_ && zxid != last_deletion_) reset(last_deletion_);
  tombstones_[std::string(change.path)].emplace(zxid, tombstone{change.st.czxid, change.acl});
  bytes_ += tombstone_overhead_bytes + change.path.size() + tree::canonical_size(change.acl);
  last_deletion_ = zxid;
}

tree::acl_ref acl_history::acl_at_deletion(std::string_view path, zxid_t alive_at) const {
  const auto of_path = tombstones_.find(path);
  if (of_path == tombstones_.end()) return {};
  const auto next = of_path->second.lower_bound(alive_at);
  if (next == of_path->second.end() || next->second.created > alive_at) return {};
  return next->second.acl;
}

void acl_history::collect(const tree::database& db, const change_ref& change, path_acls& out) const {
  if (!restricts_anything(db)) return;
  const auto parent_size = tree::parent_of(change.path).size();
  const tree::indexed_acl* last_added = nullptr;
  const auto add = [&](std::string_view path, tree::acl_ref acl) {
    // Most znodes share their parent's ACL, and one check covers them all. The parent has an entry in any case,
    // because NodeChildrenChanged depends on the parent alone.
    if (acl.get() == last_added && path.size() < parent_size) return;
    if (!restricts_reading(acl)) return;
    last_added = acl.get();
    out.push_back({change.number, static_cast<std::uint32_t>(path.size()), std::move(acl)});
  };
  const tree::znode* node = nullptr;
  // The record of a deletion has the znode's last ACL itself.
  auto path = change.is_deletion ? tree::parent_of(change.path) : change.path;
  for (; !path.empty(); path = tree::parent_of(path)) {
    node = node ? db.parent_of(*node) : db.find(path);
    const auto created = node ? db.stat_of(*node).czxid : 0;
    // A younger znode of the same path is not the one that the change was about.
    if (node && created <= change.zxid) add(path, db.acl_of(*node));
    if (!node || created >= change.zxid) add(path, acl_at_deletion(path, change.zxid));
  }
}

path_acls acl_history::acls_of(const tree::database& db, const log_record& record) const {
  path_acls acls;
  wire::flat_message message(record.payload);
  std::uint32_t number = 0;
  for (const auto change : message.get<wire::Transaction>().getChanges()) {
    if (change.isCreate() || change.isDelete() || change.isSetData())
      collect(db, {record.zxid, number, wire::view(change.getPath()), change.isDelete()}, acls);
    ++number;
  }
  return acls;
}

std::optional<past_records_wanted> acl_history::add_acls(const tree::database& db, past_records& past) {
  if (!scan_ && !past.records.empty() && past.what.after < complete_after_) scan_ = log_scan{past.what, horizon_};
  if (scan_) return continue_scan(past);
  if (!restricts_anything(db)) return {};
  past.acls.reserve(past.records.size());
  for (const auto& record : past.records) past.acls.push_back(acls_of(db, record));
  return {};
}

std::optional<past_records_wanted> acl_history::continue_scan(past_records& past) {
  const auto request = scan_->request;
  if (scan_->horizon != horizon_) {  // what the scan had found was dropped meanwhile
    scan_.reset();
    return request;
  }
  if (past.records.empty()) {  // the log was trimmed meanwhile, so the requested records are gone too
    const auto base = past.too_old ? past.base : horizon_;
    past = {request, {}, true, std::min(base, request.upto)};
    scan_.reset();
    return {};
  }
  for (const auto& record : past.records)
    if (record.zxid <= horizon_) scan(record);
  const auto reached = past.records.back().zxid;
  if (reached < horizon_) return past_records_wanted{request.serial, request.conn, reached, horizon_};
  complete_after_ = request.after;
  scan_.reset();
  return request;
}

void acl_history::scan(const log_record& record) {
  auto& candidates = scan_->candidates;
  const auto add_candidate = [&](std::string_view path) {
    if (!candidates.contains(path)) candidates.emplace(path);
  };
  wire::flat_message message(record.payload);
  for (const auto change : message.get<wire::Transaction>().getChanges()) {
    if (change.isSetAcl()) add_candidate(wire::view(change.getPath()));
    if (!change.isDelete()) continue;
    const auto path = wire::view(change.getPath());
    add_candidate(tree::parent_of(path));
    const auto candidate = candidates.find(path);
    if (candidate == candidates.end()) continue;
    candidates.erase(candidate);
    auto acl = decode_acl(wire::view(change.getAclBefore()));
    if (restricts_reading(acl)) tombstones_[std::string(path)].emplace(record.zxid, tombstone{0, std::move(acl)});
  }
}

}  // namespace troupe::commit
