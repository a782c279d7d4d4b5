#include "cluster/members/membership.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <cinttypes>
#include <cstdio>
#include <map>

#include "base/crc32c.hpp"
#include "base/text.hpp"

namespace troupe::zab {

namespace {

const member* find_in(const std::vector<member>& list, node_id id) {
  for (auto& one : list)
    if (one.id == id) return &one;
  return nullptr;
}

bool votes_in(const std::vector<member>& list, node_id id) {
  auto* one = find_in(list, id);
  return one && !one->observer && one->weight > 0;
}

struct share {
  std::uint64_t all = 0, have = 0;
  bool is_majority() const { return have * 2 > all; }
};

/// A group without weight does not count.
bool majority_of_groups(const std::vector<member>& list, const std::bitset<256>& in) {
  std::map<std::uint32_t, share> groups;
  for (auto& one : list) {
    if (one.observer || one.weight == 0) continue;
    groups[one.group].all += one.weight;
    if (in.test(one.id)) groups[one.group].have += one.weight;
  }
  share of_groups;
  for (auto& [number, group] : groups) {
    ++of_groups.all;
    of_groups.have += group.is_majority() ? 1 : 0;
  }
  return of_groups.is_majority();
}

bool majority_of(const std::vector<member>& list, const std::bitset<256>& in) {
  share votes;
  for (auto& one : list) {
    if (one.observer) continue;
    if (one.group != 0) return majority_of_groups(list, in);
    votes.all += one.weight;
    if (in.test(one.id)) votes.have += one.weight;
  }
  return votes.is_majority();
}

}  // namespace

std::string ensemble_identity::text() const {
  std::array<char, 17> digits{};
  std::snprintf(digits.data(), digits.size(), "%016" PRIx64, id);
  return digits.data();
}

const member* membership::find(node_id id) const { return find_in(members, id); }

bool membership::votes(node_id id) const { return votes_in(members, id) || votes_in(former, id); }

bool membership::may_lead(node_id id) const {
  return votes(id) || std::find(may_still_lead.begin(), may_still_lead.end(), id) != may_still_lead.end();
}

bool membership::quorum(const std::vector<node_id>& ids) const {
  std::bitset<256> in;
  for (auto id : ids) in.set(id);
  return majority_of(members, in) && (former.empty() || majority_of(former, in));
}

std::size_t membership::voters() const {
  return static_cast<std::size_t>(
      std::count_if(members.begin(), members.end(), [](auto& one) { return !one.observer && one.weight > 0; }));
}

std::uint32_t membership::voters_digest() const {
  std::uint32_t digest = 0;
  for (const auto& one : members) {
    if (one.observer || one.weight == 0) continue;
    const auto text = std::to_string(one.id) + ' ' + std::to_string(one.weight) + ' ' + std::to_string(one.group);
    digest += persistence::crc32c(text);
  }
  return digest | 1;
}

membership between(const membership& before, const std::vector<member>& after) {
  membership both{after, {}, before.version};
  for (auto& one : before.members) {
    if (one.leaving) continue;
    both.former.push_back(one);
    if (find_in(after, one.id)) continue;
    auto leaving = one;
    leaving.observer = true;
    leaving.leaving = true;
    both.members.push_back(leaving);
  }
  return both;
}

std::string ids_text(const membership& all) {
  return joined(all.members, ", ", [](const auto& one) { return std::to_string(one.id); });
}

std::string another_ensemble(node_id peer, std::uint64_t theirs, std::uint64_t ours) {
  const auto our_data =
      ours == 0 ? "restored, imported or standalone data" : "the data of ensemble " + ensemble_identity{ours}.text();
  return "ensemble id mismatch: node " + std::to_string(peer) + " belongs to ensemble " +
         ensemble_identity{theirs}.text() + ", but this node has " + our_data;
}

}  // namespace troupe::zab
