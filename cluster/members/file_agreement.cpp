#include "cluster/members/file_agreement.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include "cluster/members/member_change.hpp"
#include "cluster/members/member_lines.hpp"

namespace troupe::members {

namespace {

using file_list = std::vector<members_file>;

template <class Condition>
std::vector<node_id> nodes_where(const file_list& files, const Condition& holds) {
  std::vector<node_id> ids;
  for (const auto& file : files)
    if (holds(file.listed)) ids.push_back(file.node);
  return ids;
}

std::vector<node_id> nodes_of(const file_list& files) {
  return nodes_where(files, [](const auto&) { return true; });
}

std::vector<node_id> other_voters(const zab::membership& list, const std::vector<node_id>& nodes) {
  std::vector<node_id> ids;
  for (const auto& one : list.members)
    if (list.votes(one.id) && std::ranges::count(nodes, one.id) == 0) ids.push_back(one.id);
  return ids;
}

/// A quorum of the present voters, or half of them together with all new voters.
bool are_enough(const std::vector<node_id>& nodes, const zab::membership& now, const zab::membership& edit) {
  return now.quorum(nodes) || (other_voters(edit, nodes).empty() && !now.quorum(other_voters(now, nodes)));
}

/// `agreeing`: the files that list the same voters as `edit`.
zab::membership agreed_members(const zab::membership& now, const zab::membership& edit, const file_list& agreeing) {
  std::map<node_id, zab::member> entries;
  for (const auto& one : now.members) entries.emplace(one.id, one);
  for (const auto& file : agreeing)
    for (const auto& one : file.listed.members) entries.emplace(one.id, one);
  zab::membership result;
  for (auto& named : entries) {
    auto& entry = named.second;
    const bool is_member = now.find(entry.id) != nullptr;
    const auto differs = [&](const zab::membership& listed) { return (listed.find(entry.id) != nullptr) != is_member; };
    const bool changes = are_enough(nodes_where(agreeing, differs), now, edit);
    if (is_member == changes) continue;
    const auto* listed = edit.find(entry.id);
    entry.observer = listed == nullptr || listed->observer;
    entry.weight = listed ? listed->weight : 1;
    entry.group = listed ? listed->group : 0;
    result.members.push_back(entry);
  }
  return result;
}

std::vector<node_id> nodes_that_list(const zab::member& entry, const file_list& files) {
  return nodes_where(files, [&](const zab::membership& listed) {
    return zab::names_host(entry.address) && listed.find(entry.id) && listed.find(entry.id)->address == entry.address;
  });
}

/// A recorded address stays while any file has it. A node's own line counts least, because it may be private or a wildcard.
void record_addresses(zab::member& entry, const zab::membership& now, const file_list& files) {
  const auto rank = [&](const zab::member& one) {
    const auto nodes = nodes_that_list(one, files);
    return 2 * std::ssize(nodes) - std::ranges::count(nodes, one.id);
  };
  auto best = entry;
  for (const auto& file : files)
    if (const auto* one = file.listed.find(entry.id); one && rank(*one) > rank(best)) best = *one;
  const bool is_new = now.version == 0 || now.moved || now.find(entry.id) == nullptr;
  const bool is_agreed = now.quorum(nodes_that_list(best, files)) || other_voters(now, nodes_of(files)).empty();
  const bool changes = is_new || (best.address != entry.address && rank(entry) == 0 && is_agreed);
  if (changes) {
    entry.address = best.address;
    entry.clients = best.clients;
    entry.election_port = best.election_port;
  }
  // A node moves its client port when its entry changes, so its own file decides, unless that is merely outdated.
  const auto own = std::ranges::find(files, entry.id, &members_file::node);
  if (own != files.end() && own->listed.find(entry.id) && (changes || own->edited))
    entry.clients = own->listed.find(entry.id)->clients;
}

/// Gives the node the vote that it has now. A new node observes, so that its peers know its address and admit its certificate.
void keep_vote(zab::member& entry, const zab::membership& now) {
  const auto* present = now.find(entry.id);
  entry.observer = present == nullptr || present->observer;
  entry.weight = present ? present->weight : 1;
  entry.group = present ? present->group : 0;
}

file_plan step_towards(const zab::membership& wanted, const std::vector<node_id>& agreeing, const zab::membership& now,
                       const std::vector<node_id>& in_sync) {
  // Without a quorum of the new voters, their files could undo the change, or a few nodes would be left to vote alone.
  const bool changes_votes = wanted.quorum(agreeing);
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
  plan.next = std::move(next);
  return plan;
}

file_plan plan_roles(const zab::membership& now, const file_list& files, const std::vector<node_id>& in_sync) {
  for (const auto& edit : files) {
    // A node that was removed must not bring itself back with the help of outdated files.
    if (!edit.edited || !now.find(edit.node)) continue;
    auto agreeing = files;
    std::erase_if(agreeing, [&](const auto& file) { return !has_same_voters(file.listed, edit.listed); });
    if (are_enough(nodes_of(agreeing), now, edit.listed))
      return step_towards(agreed_members(now, edit.listed, agreeing), nodes_of(agreeing), now, in_sync);
  }
  return {{now.members}};
}

}  // namespace

file_plan plan_from_files(const zab::membership& now, const std::vector<members_file>& files,
                          const std::vector<node_id>& in_sync) {
  if (!now.former.empty()) return {};
  const auto is_in_sync = [&](node_id id) { return std::ranges::count(in_sync, id) != 0; };
  auto counted = files;
  std::erase_if(counted, [&](const auto& file) { return file.listed.members.empty() || !is_in_sync(file.node); });
  auto plan = plan_roles(now, counted, in_sync);
  auto next = std::exchange(plan.next, {});
  std::erase_if(counted, [&](const auto& file) { return !now.find(file.node) && !next.find(file.node); });
  for (auto& entry : next.members) record_addresses(entry, now, counted);
  // The files are incomplete, and would cut off a member that runs.
  const auto is_left_out = [&](const zab::member& one) { return zab::is_unlisted(one) && is_in_sync(one.id); };
  const bool records_addresses = (now.version != 0 || now.moved) && now.quorum(nodes_of(counted)) &&
                                 to_config(next) != to_config({now.moved ? now.recorded : now.members}) &&
                                 std::ranges::none_of(next.members, is_left_out);
  if (has_same_members(now, next) && !records_addresses) return plan;
  const auto why = checked(now, changed(now, {{}, {}, to_lines(next.members)}), in_sync).why;
  if (!has_same_members(now, next)) plan.refusal = why;
  if (why.empty()) plan.next = std::move(next);
  return plan;
}

}  // namespace troupe::members
