#include "cluster/zab/member_history.hpp"

#include <algorithm>
#include <utility>

#include "base/assertion.hpp"
#include "cluster/members/addresses.hpp"

namespace troupe::zab {

member_history::member_history(membership configured, const std::vector<kept_members>& found,
                               const std::vector<member>& file)
    : configured_(std::move(configured)), file_(configured_) {
  for (const auto& one : file)
    if (file_.find(one.id) == nullptr) file_.members.push_back(one);
  for (auto& one : found) {
    auto says = members::read_members(one.record);
    assert_that(says.has_value(), "what is kept of the members names them", {{"zxid", one.record.zxid}});
    entries_.push_back({one, std::move(*says)});
  }
  decide();
}

void member_history::on_file(const membership& file) {
  file_.from_file = file.from_file;
  for (const auto& one : file.members) {
    if (!file.from_file || one.address.port == 0) continue;
    std::erase_if(file_.members, [&](const member& known) { return known.id == one.id; });
    file_.members.push_back(one);
  }
  decide();
}

void member_history::decide() {
  logged_ = entries_.empty() ? configured_ : entries_.back().says.members;
  if (!entries_.empty() && !entries_.back().kept.committed) {
    const auto& before = entries_.size() == 1 ? configured_ : entries_[entries_.size() - 2].says.members;
    // The founding record changes nothing, so a file that lists others gives them no right to lead.
    const bool founds = logged_.identity.since == logged_zxid();
    for (auto& m : before.members)
      if (!founds && before.votes(m.id) && !logged_.votes(m.id)) logged_.may_still_lead.push_back(m.id);
  }
  now_ = lacks_announced() ? announced_ : logged_;
  now_ = with_usable_addresses(std::move(now_), file_);
  publish_committed();
}

void member_history::publish_committed() {
  // The move is complete, so the ensemble may change all addresses again.
  if (file_.moved && last_committed() && shares_address(file_, entries_.front().says.members)) file_.moved = false;
  const auto committed = committed_identity();
  now_.binding_id = logged_.is_provisional() ? 0 : committed.id;
  now_.committed_instances = lacks_announced() ? announced_.identity.instances : committed.instances;
}

bool member_history::is_bound(const node_instance& who) const {
  return std::ranges::all_of(entries_, [&](const entry& one) {
    const auto& list = one.says.members;
    const auto& instances = list.identity.instances;
    return instances.of(who.node) == who.instance || instances.bound.empty() || list.find(who.node) == nullptr;
  });
}

bool member_history::is_like_copy(instance_id instance) const {
  const auto retires = [&](const entry& one) { return one.says.members.identity.instances.is_retired(instance); };
  return began_with_data(instance) || std::ranges::any_of(entries_, retires);
}

void member_history::peer_committed(zxid_t zxid) {
  const auto binds_others = [&](const entry& one) {
    return one.kept.record.zxid == zxid && one.says.members.identity.instances != committed_identity().instances;
  };
  if (std::ranges::any_of(entries_, binds_others)) committed(zxid);
}

ensemble_identity member_history::committed_identity() const {
  return last_committed() ? entries_.front().says.members.identity : ensemble_identity{};
}

void member_history::join_move(const membership& original) { file_.moved = !shares_address(file_, original); }

void member_history::announced(zxid_t zxid, membership list) {
  announced_zxid_ = zxid;
  announced_ = std::move(list);
  decide();
}

/// After the log has got a members record from a leader.
void member_history::drop_superseded_announcement() {
  const auto id = entries_.back().says.members.identity.id;
  if (logged_zxid() >= announced_zxid_ || (id != 0 && id != announced_.identity.id)) announced_zxid_ = 0;
}

bool member_history::forget_announcement() {
  if (std::exchange(announced_zxid_, 0) == 0) return false;
  decide();
  return true;
}

bool member_history::appended(const log_records& records) {
  bool any = false;
  for (auto& record : records) {
    if (!entries_.empty() && record.zxid <= entries_.back().kept.record.zxid) continue;  // learned before
    auto says = members::read_members(record);
    if (!says) continue;
    // The log keeps the payload in a buffer with many others.
    entries_.push_back({{{record.zxid, shared_bytes::copy_of(record.payload.view())}, false}, std::move(*says)});
    any = true;
  }
  if (!any) return false;
  drop_superseded_announcement();
  decide();
  return true;
}

bool member_history::truncated(zxid_t last) {
  const auto gone = std::erase_if(entries_, [&](auto& e) { return !e.kept.committed && e.kept.record.zxid > last; });
  if (gone != 0) decide();
  return gone != 0;
}

bool member_history::learned(const log_record& record) {
  // The checkpoint replaces the log. An uncommitted record that stayed would pass for committed with the next commit.
  if (last_committed() && last_committed()->zxid >= record.zxid) return truncated(0);
  auto says = members::read_members(record);
  assert_that(says.has_value(), "a leader's checkpoint comes with a record that names members",
              {{"zxid", record.zxid}});
  entries_.clear();
  entries_.push_back({{record, true}, std::move(*says)});
  drop_superseded_announcement();
  decide();
  return true;
}

bool member_history::committed(zxid_t up_to) {
  if (entries_.empty() || entries_.back().kept.committed) return false;
  std::size_t last = 0;
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    if (entries_[i].kept.record.zxid > up_to) break;
    entries_[i].kept.committed = true;
    last = i;
  }
  if (last > 0) entries_.erase(entries_.begin(), entries_.begin() + static_cast<std::ptrdiff_t>(last));
  if (logged_.may_still_lead.empty() || !entries_.back().kept.committed) {
    publish_committed();  // introductions::announce_commit passes it on.
    return false;
  }
  decide();
  return true;
}

std::vector<kept_members> member_history::kept() const {
  std::vector<kept_members> out;
  out.reserve(entries_.size());
  for (auto& e : entries_) out.push_back(e.kept);
  return out;
}

const log_record* member_history::last_committed() const {
  if (entries_.empty() || !entries_.front().kept.committed) return nullptr;
  return &entries_.front().kept.record;
}

const shared_bytes* member_history::open_end() const {
  if (entries_.empty() || !entries_.back().kept.committed || entries_.back().says.end.empty()) return nullptr;
  return &entries_.back().says.end;
}

bool member_history::settled() const {
  return entries_.empty() || (entries_.back().kept.committed && entries_.back().says.end.empty());
}

}  // namespace troupe::zab
