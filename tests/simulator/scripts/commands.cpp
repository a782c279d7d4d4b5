/// The commands of a script. They send the requests that `troupe member` and `troupe transfer-leader` send.

#include <spdlog/fmt/fmt.h>

#include <algorithm>

#include "schema/jute.hpp"
#include "tests/simulator/scripts/script.hpp"

namespace troupe::sim {

namespace {

constexpr std::int64_t command_interval_ms = 200;

void put_entry(std::vector<zab::member>& members, const zab::member& entry) {
  std::erase_if(members, [&](const zab::member& one) { return one.id == entry.id; });
  members.push_back(entry);
  std::ranges::sort(members, {}, &zab::member::id);
}

}  // namespace

/// A quorum follows a leader, and no change of members is in progress.
bool script::is_settled() {
  std::string why;
  if (!nodes_.led(&why)) return false;
  const auto& one = at(leader());
  const auto& members = one.zab->members();
  return members.former.empty() && members.members == nodes_.membership().members &&
         one.zab->committed() >= one.members_logged;
}

void script::repeat_command(const std::string& name, const std::function<void()>& send,
                            const std::function<bool()>& is_done) {
  std::int64_t due_ms = 0;
  expect("`" + name + "` succeeds", [&] {
    if (!is_settled()) return false;
    if (is_done()) return true;
    if (world_.now_ms() < due_ms) return false;
    due_ms = world_.now_ms() + command_interval_ms;
    send();
    return false;
  });
}

void script::change_members(const std::string& name, const std::function<void(std::vector<zab::member>&)>& edit) {
  expect("the ensemble serves", [&] { return is_settled(); });
  const auto version = nodes_.membership().version;
  auto wanted = nodes_.membership().members;
  edit(wanted);
  const auto is_done = [&] {
    const auto& now = at(leader()).zab->members();
    const auto is_same = [](const zab::member& a, const zab::member& b) {
      return a.id == b.id && a.observer == b.observer && a.address == b.address;
    };
    return now.version > version && std::ranges::equal(now.members, wanted, is_same);
  };
  repeat_command(name, [&] { nodes_.reconfigure(wanted); }, is_done);
}

void script::add_voter(node_id id) {
  change_members(fmt::format("member add {}", id), [&](auto& members) { put_entry(members, entry_of(id)); });
}

void script::add_observer(node_id id) {
  change_members(fmt::format("member add {} --observer", id),
                 [&](auto& members) { put_entry(members, entry_of(id, true)); });
}

void script::remove_members(const node_list& ids) {
  change_members("member remove " + ids.text(), [&](auto& members) {
    std::erase_if(members, [&](const zab::member& one) { return std::ranges::count(ids, one.id) != 0; });
  });
}

void script::record_address(node_id id) {
  change_members(fmt::format("member address {}", id),
                 [&](auto& members) { put_entry(members, entry_of(id, !nodes_.votes(id))); });
}

void script::request_members(const node_list& voters) {
  announce("one reconfig to the voters " + voters.text());
  std::vector<zab::member> wanted;
  for (const auto id : voters) wanted.push_back(entry_of(id));
  if (!nodes_.reconfigure(wanted)) throw std::logic_error("request_members needs a leader");
}

void script::request_feature_level() {
  announce("raise-feature-level");
  if (!nodes_.ask_leader(zk::op::raise_level, {})) throw std::logic_error("request_feature_level needs a leader");
}

void script::transfer_leadership(node_id id) {
  std::string body;
  jute::writer(body).i32(id);
  repeat_command(
      fmt::format("transfer-leader --node={}", id), [&] { nodes_.ask_leader(zk::op::hand_over, body); },
      [&] { return leader() == id; });
}

}  // namespace troupe::sim
