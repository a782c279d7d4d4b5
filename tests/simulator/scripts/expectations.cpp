/// What a script can expect of its nodes.

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <stdexcept>

#include "cluster/status/ensemble_status.hpp"
#include "tests/simulator/scripts/script.hpp"

namespace troupe::sim {

namespace {

bool has_finding(const node& viewer, const std::function<bool(const status::finding&)>& matches) {
  const auto now = viewer.up ? viewer.stats->status.get() : nullptr;
  return now && std::ranges::any_of(now->findings, matches);
}

/// An expectation about no node would always hold.
void require_nodes(const node_list& ids) {
  if (ids.empty()) throw std::logic_error("this expectation needs at least one running node");
}

}  // namespace

void script::expect(const std::string& what, const std::function<bool()>& condition) {
  announce("expected: " + what);
  const auto limit_ms = nodes_.leads_within_ms();
  const auto end_ms = world_.now_ms() + limit_ms;
  while (!condition()) {
    if (world_.now_ms() > end_ms) throw std::runtime_error(fmt::format("expected within {} ms: {}", limit_ms, what));
    step();
  }
}

void script::expect_always(const std::string& what, const std::function<bool()>& condition) {
  announce("expected from now on: " + what);
  // An elected node gives up after the init timeout, which is the longest one. So this covers a second attempt too.
  const auto end_ms = world_.now_ms() + 2 * world_.set.init_timeout_ms + world_.set.link_timeout_ms;
  for (; world_.now_ms() < end_ms; step())
    if (!condition()) throw std::runtime_error("expected all the time: " + what);
}

bool script::are_in_sync(const node_list& ids) {
  require_nodes(ids);
  const auto& first = at(ids.front());
  if (first.role == commit::role::looking || first.zab->leader() == 0) return false;
  const auto& leading = at(first.zab->leader());
  if (leading.role != commit::role::leading || !leading.zab->members().former.empty()) return false;
  return std::ranges::all_of(ids, [&](node_id id) {
    const auto& one = at(id);
    if (one.role == commit::role::looking || one.epoch != leading.epoch || one.lineage != leading.lineage) return false;
    const auto& tree = one.processor->database();
    return tree.zxid() == leading.zab->last_logged() && (tree.level() == known_level || world_.set.upgrade != 0);
  });
}

void script::expect_in_sync(const node_list& ids) {
  expect(fmt::format("nodes {} are in sync", ids.text()), [&] { return are_in_sync(ids); });
}

void script::expect_service(const node_list& ids) {
  require_nodes(ids);
  const auto serves = [&](node_id id) { return at(id).role != commit::role::looking; };
  expect(fmt::format("nodes {} serve", ids.text()), [&] { return std::ranges::all_of(ids, serves); });
}

void script::expect_no_service(const node_list& ids) {
  require_nodes(ids);
  for (const auto id : ids)
    if (!at(id).in_service)
      throw std::logic_error(fmt::format("start node {} before expect_no_service: a stopped node never serves", id));
  const auto is_looking = [&](node_id id) { return at(id).role == commit::role::looking; };
  const auto none_serves = [&] { return std::ranges::all_of(ids, is_looking); };
  const auto what = fmt::format("none of the nodes {} serves", ids.text());
  expect(what, none_serves);
  expect_always(what, none_serves);
}

void script::expect_members(const node_list& voters, const node_list& observers) {
  std::vector<zab::member> wanted;
  for (const auto id : voters) wanted.push_back(entry_of(id));
  for (const auto id : observers) wanted.push_back(entry_of(id, true));
  node_list ids;
  for (const auto& one : wanted)
    if (at(one.id).in_service) ids.push_back(one.id);
  const auto has_them = [&](node_id id) {
    const auto& now = at(id).zab->members();
    return now.members.size() == wanted.size() && std::ranges::all_of(wanted, [&](const zab::member& one) {
             const auto* found = now.find(one.id);
             const bool is_standalone = at(id).file.members.empty();
             return found != nullptr && found->observer == one.observer &&
                    (is_standalone || found->address == one.address);
           });
  };
  expect(fmt::format("the voters are [{}], and the observers [{}]", voters.text(), observers.text()),
         [&] { return are_in_sync(ids) && std::ranges::all_of(ids, has_them); });
}

void script::expect_znodes(const node_list& ids, const znodes& wanted) {
  expect_in_sync(ids);
  for (const auto id : ids)
    if (const auto found = read_root(id); found != wanted)
      throw std::runtime_error(fmt::format("node {} has the znodes [{}] instead of [{}]", id, fmt::join(found, " "),
                                           fmt::join(wanted, " ")));
}

void script::expect_to_survive(const node_list& failing) {
  const auto write_next = [&] {
    expect_in_sync(running());
    write(running().front(), fmt::format("/survived-{}", groups_[nodes_.lineage()].written.size()));
  };
  write_next();
  kill(failing);
  write_next();
  expect_znodes(running(), groups_[nodes_.lineage()].written);
}

void script::expect_finding(node_id viewer, const std::string& id, const std::string& text) {
  const auto matches = [&](const status::finding& one) {
    return one.id == id && one.summary.find(text) != std::string::npos;
  };
  expect(fmt::format("the status on node {} has the finding {} '{}'", viewer, id, text),
         [&] { return has_finding(at(viewer), matches); });
}

void script::expect_remedy(node_id viewer, const std::string& id, const std::string& text) {
  const auto has_text = [&](const status::remedy& one) { return one.command.find(text) != std::string::npos; };
  const auto matches = [&](const status::finding& one) {
    return one.id == id && std::ranges::any_of(one.remedies, has_text);
  };
  expect(fmt::format("the finding {} on node {} has a command with '{}'", id, viewer, text),
         [&] { return has_finding(at(viewer), matches); });
}

void script::expect_no_warnings(const node_list& viewers) {
  require_nodes(viewers);
  expect(fmt::format("the status on nodes {} has no warning", viewers.text()), [&] {
    return std::ranges::all_of(viewers, [&](node_id id) {
      const auto now = at(id).up ? at(id).stats->status.get() : nullptr;
      return now && now->view.is_serving() && !now->has_warnings();
    });
  });
}

void script::expect_log(const std::string& text) {
  expect(fmt::format("a node logs '{}'", text), [&] { return has_logged(text); });
}

bool script::has_logged(const std::string& text) const {
  return std::ranges::any_of(log_lines_, [&](const std::string& line) { return line.find(text) != std::string::npos; });
}

}  // namespace troupe::sim
