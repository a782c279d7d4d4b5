#include "cluster/members/file_agreement.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/members/member_change.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::members {

namespace {

/// The files that list the same voters as one edited file.
class agreement {
 public:
  agreement(const zab::membership& now, const zab::membership& edit, std::vector<members_file> files)
      : now_(now), edit_(edit), files_(std::move(files)) {
    std::erase_if(files_, [&](const auto& file) { return !has_same_voters(file.listed, edit); });
  }

  bool is_quorum_of(const zab::membership& voters) const {
    return voters.quorum(nodes_where([](const auto&) { return true; }));
  }

  zab::membership wanted() const {
    std::set<node_id> ids;
    for (const auto& one : now_.members) ids.insert(one.id);
    for (const auto& file : files_)
      for (const auto& one : file.listed.members) ids.insert(one.id);
    zab::membership result;
    for (const auto id : ids)
      if (belongs(id)) result.members.push_back(entry_of(id));
    return result;
  }

 private:
  template <class Condition>
  std::vector<node_id> nodes_where(const Condition& holds) const {
    std::vector<node_id> ids;
    for (const auto& file : files_)
      if (holds(file.listed)) ids.push_back(file.node);
    return ids;
  }

  bool belongs(node_id id) const {
    const bool is_member = now_.find(id) != nullptr;
    const auto differs = [&](const zab::membership& listed) { return (listed.find(id) != nullptr) != is_member; };
    return now_.quorum(nodes_where(differs)) ? !is_member : is_member;
  }

  /// An entry with the address that a quorum lists. Among equals, the present entry stays.
  zab::member located(node_id id) const {
    std::vector<zab::member> entries;
    if (const auto* present = now_.find(id)) entries.push_back(*present);
    for (const auto& file : files_)
      if (const auto* listed = file.listed.find(id)) entries.push_back(*listed);
    const auto rank = [&](const zab::member& entry) {
      const auto agrees = [&](const zab::membership& listed) {
        return listed.find(id) && could_be_same_address(listed.find(id)->address, entry.address);
      };
      return std::pair(names_host(entry.address), now_.quorum(nodes_where(agrees)));
    };
    return *std::ranges::max_element(entries, {}, rank);
  }

  zab::member entry_of(node_id id) const {
    auto entry = located(id);
    const auto* listed = edit_.find(id);
    entry.observer = listed == nullptr || listed->observer;
    entry.weight = listed ? listed->weight : 1;
    entry.group = listed ? listed->group : 0;
    // A node moves its client port when its entry changes, so its own file decides, unless that is merely outdated.
    const auto own_file = std::ranges::find(files_, id, &members_file::node);
    const auto* own = own_file == files_.end() ? nullptr : own_file->listed.find(id);
    const bool stays = now_.version != 0 && now_.find(id) && now_.find(id)->address == entry.address;
    if (own && (!stays || (own_file->edited && own->clients.port != 0))) entry.clients = own->clients;
    return entry;
  }

  const zab::membership& now_;
  const zab::membership& edit_;
  std::vector<members_file> files_;
};

/// Gives the node the vote that it has now. A new node observes, so that its peers know its address and admit its certificate.
void keep_vote(zab::member& entry, const zab::membership& now) {
  const auto* present = now.find(entry.id);
  entry.observer = present == nullptr || present->observer;
  entry.weight = present ? present->weight : 1;
  entry.group = present ? present->group : 0;
}

bool is_a_change(const zab::membership& now, const zab::membership& next) {
  const auto moves_clients = [&](const zab::member& one) { return one.clients != now.find(one.id)->clients; };
  return !has_same_members(now, next) || (now.version != 0 && std::ranges::any_of(next.members, moves_clients));
}

file_plan step_towards(const agreement& agreed, const zab::membership& now, const std::vector<node_id>& in_sync) {
  const auto wanted = agreed.wanted();
  // Without a quorum of the new voters, their files could undo the change, or a few nodes would be left to vote alone.
  const bool changes_votes = agreed.is_quorum_of(wanted);
  file_plan plan;
  const auto is_in_sync = [&](node_id id) { return std::ranges::count(in_sync, id) != 0; };
  const auto is_late = [&](node_id id) { return wanted.votes(id) && !now.votes(id) && !is_in_sync(id); };
  for (const auto& entry : wanted.members)
    if (is_late(entry.id)) plan.late.push_back(entry.id);
  const auto must_wait = [&](node_id id) {
    // A healthy voter stays until its successor has arrived, so that the ensemble keeps its fault tolerance.
    const bool stands_in = !plan.late.empty() && now.votes(id) && !wanted.votes(id) && is_in_sync(id);
    return !changes_votes || is_late(id) || stands_in;
  };
  auto next = wanted;
  for (auto& entry : next.members)
    if (must_wait(entry.id)) keep_vote(entry, now);
  for (const auto& present : now.members)
    if (must_wait(present.id) && !wanted.find(present.id)) next.members.push_back(present);
  std::ranges::sort(next.members, {}, &zab::member::id);
  if (!is_a_change(now, next)) return plan;
  plan.refusal = checked(now, changed(now, {{}, {}, to_lines(next.members)}), in_sync).why;
  if (plan.refusal.empty()) plan.next = std::move(next);
  return plan;
}

}  // namespace

file_plan plan_from_files(const zab::membership& now, const std::vector<members_file>& files,
                          const std::vector<node_id>& in_sync) {
  if (!now.former.empty()) return {};
  auto counted = files;
  std::erase_if(counted, [&](const members_file& file) {
    return file.listed.members.empty() || std::ranges::count(in_sync, file.node) == 0;
  });
  for (const auto& file : counted) {
    // A node that was removed must not bring itself back with the help of outdated files.
    if (!file.edited || !now.find(file.node)) continue;
    const agreement agreed(now, file.listed, counted);
    if (agreed.is_quorum_of(now)) return step_towards(agreed, now, in_sync);
  }
  return {};
}

}  // namespace troupe::members
