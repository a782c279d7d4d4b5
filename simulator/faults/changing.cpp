/// Changes of the ensemble itself, at random moments: others belong to it, another node leads, or its feature level rises.

#include "schema/jute.hpp"
#include "simulator/faults/faults.hpp"

namespace troupe::sim {

bool faults::change_members() {
  auto& chance = change_members_.chance;
  const auto& now = nodes_.membership();
  std::vector<zab::member> next;
  const auto kind = chance.draw(4);
  const auto one = nodes_.any_node(chance);
  const bool in_groups = kind == 3 && world_.set.groups;
  for (auto id : nodes_.ids()) {
    const auto* m = now.find(id);
    auto member = m && !m->leaving ? *m : ensemble::member_of(id);
    bool belongs = m && !m->leaving;
    if (kind == 0 && id == one) belongs = !belongs;
    if (kind == 1 && id == one) member.observer = !member.observer;
    if (kind >= 2) {  // everybody anew
      belongs = !chance.one_in(4);
      member.observer = chance.one_in(4);
      member.group = in_groups ? chance.between<std::uint32_t>(1, 3) : 0;
    }
    if (belongs) next.push_back(member);
  }
  // Nobody could repair the data of a voter that decides alone.
  for (auto id : nodes_.ids())
    if ((nodes_.at(id).damaged || recovering_ == id) && zab::membership{next}.quorum({id})) return false;
  return nodes_.reconfigure(next);
}

bool faults::hand_over() {
  auto& chance = hand_over_.chance;
  if (chance.one_in(2)) return nodes_.hand_over();
  std::string body;
  jute::writer(body).i32(nodes_.any_node(chance));
  return nodes_.ask_leader(zk::op::hand_over, std::move(body));
}

/// The operator does not check that all nodes are upgraded, so the leader has to.
void faults::ask_for_level() {
  const auto leaders_level = [this] {
    const auto leader = nodes_.leader();
    return leader != 0 ? nodes_.at(leader).processor->database().level() : first_level;
  };
  if (leaders_level() != base_level || !nodes_.ask_leader(zk::op::raise_level, {})) return;
  constexpr std::int64_t answer_within_us = 200'000;
  world_.after(answer_within_us, [this, leaders_level] {
    world_.count(leaders_level() == known_level ? "feature level raised" : "feature level not raised");
  });
}

}  // namespace troupe::sim
