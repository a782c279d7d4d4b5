#include "cluster/members/member_change.hpp"

#include <algorithm>
#include <charconv>
#include <set>

#include "cluster/members/member_lines.hpp"
#include "cluster/members/server_line.hpp"

namespace troupe::members {

namespace {

using zab::member;

change refused(zk::err error, std::string why) { return {{}, error, std::move(why)}; }
change bad(std::string why) { return refused(zk::err::bad_arguments, std::move(why)); }

std::vector<member> staying(const zab::membership& now) {
  std::vector<member> out;
  for (auto& m : now.members)
    if (!m.leaving) out.push_back(m);
  return out;
}

/// Empty: good.
std::string leave(std::vector<member>& list, std::string_view ids) {
  while (!ids.empty()) {
    const auto end = std::min(ids.find(','), ids.size());
    auto text = ids.substr(0, end);
    ids.remove_prefix(std::min(end + 1, ids.size()));
    text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
    text = text.substr(0, text.find_last_not_of(" \t") + 1);
    if (text.empty()) continue;
    node_id id = 0;
    const auto [rest, failed] = std::from_chars(text.data(), text.data() + text.size(), id);
    if (failed != std::errc{} || rest != text.data() + text.size())
      return "'" + std::string(text) + "' is not a node id: list the leaving nodes as in 4,5";
    if (id == 0) id = node_of_server_zero;
    if (std::erase_if(list, [&](auto& m) { return m.id == id; }) == 0)
      return "node " + std::to_string(id) + " is not a member";
  }
  return {};
}

std::string join(std::vector<member>& list, const std::string& lines) {
  auto joining = parse_lines(lines);
  if (!joining.error.empty()) return joining.error;
  for (auto& one : joining.members) {
    auto known = std::find_if(list.begin(), list.end(), [&](auto& m) { return m.id == one.id; });
    if (known == list.end()) {
      list.push_back(one);
      continue;
    }
    if (one.clients.port == 0) one.clients = known->clients;
    one.weight = known->weight;
    *known = one;
  }
  return {};
}

std::string repeats_address(const std::vector<member>& list) {
  std::set<std::string> seen;
  for (auto& m : list)
    if (!seen.insert(m.address.text()).second)
      return "two nodes have the address " + m.address.text() + ": give each node its own address";
  return {};
}

/// Configurations for containers have 0.0.0.0 in each node's own line. From the first change on all nodes have one list, and whoever
/// dialled that address would reach himself. A list with several of them is that of one machine, where they do work.
std::string lacks_own_address(const std::vector<member>& list) {
  const auto is_anywhere = [](const member& m) { return m.address.host == "0.0.0.0" || m.address.host == "::"; };
  if (std::count_if(list.begin(), list.end(), is_anywhere) != 1) return {};
  const auto& one = *std::find_if(list.begin(), list.end(), is_anywhere);
  if (one.observer) return {};  // An observer dials the voters itself.
  const auto id = std::to_string(one.id);
  return "node " + id + " would have the address " + one.address.text() +
         ", which other nodes cannot reach: first run `troupe member address " + id +
         " HOST:" + std::to_string(one.address.port) + "`";
}

}  // namespace

change changed(const zab::membership& now, const change_request& wanted) {
  change out;
  if (!wanted.members.empty()) {
    if (!wanted.joining.empty() || !wanted.leaving.empty())
      return bad("list either all members, or the joining and leaving nodes, but not both");
    auto all = parse_lines(wanted.members);
    if (!all.error.empty()) return bad(all.error);
    out.members = std::move(all.members);
  } else {
    if (wanted.joining.empty() && wanted.leaving.empty()) return bad("the request names no joining or leaving node");
    out.members = staying(now);
    const auto has_group = [](auto& m) { return m.group != 0; };
    if (std::any_of(out.members.begin(), out.members.end(), has_group))
      return bad("the members have groups: list all of them, with their groups");
    if (auto wrong = leave(out.members, wanted.leaving); !wrong.empty()) return bad(wrong);
    if (auto wrong = join(out.members, wanted.joining); !wrong.empty()) return bad(wrong);
  }
  if (auto wrong = repeats_address(out.members); !wrong.empty()) return bad(wrong);
  if (auto wrong = lacks_own_address(out.members); !wrong.empty()) return bad(wrong);
  std::sort(out.members.begin(), out.members.end(), [](auto& a, auto& b) { return a.id < b.id; });
  if (zab::membership{out.members}.voters() == 0) return bad("no voter would be left: keep at least one");
  return out;
}

change checked(const zab::membership& now, change next, const std::vector<node_id>& in_step) {
  if (next.error != zk::err::ok) return next;
  const auto is_in_step = [&](node_id id) { return std::find(in_step.begin(), in_step.end(), id) != in_step.end(); };
  const zab::membership after{next.members};
  std::string late;
  for (auto& m : next.members)
    if (after.votes(m.id) && !now.votes(m.id) && !is_in_step(m.id))
      late += (late.empty() ? "node " : ", node ") + std::to_string(m.id);
  if (!late.empty())
    return refused(zk::err::new_config_no_quorum,
                   late + " would become a voter, but is not in sync: start it, and wait until it serves");
  if (after.quorum(in_step)) return next;
  std::string missing;
  for (const auto& member : next.members)
    if (after.votes(member.id) && !is_in_step(member.id)) missing += "node " + std::to_string(member.id) + ", ";
  return refused(
      zk::err::new_config_no_quorum,
      "the voters of the new configuration that are in sync do not form a quorum: start " + missing + "then retry");
}

}  // namespace troupe::members
