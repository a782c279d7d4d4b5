#include "cluster/status/survey_merge.hpp"

#include <algorithm>
#include <tuple>

#include "cluster/status/findings.hpp"
#include "cluster/status/fresh_reports.hpp"
#include "cluster/status/wording.hpp"

namespace troupe::status {

namespace {

auto knowledge_of(const ensemble_view& view) {
  const auto& own = *view.report_of(view.self);
  return std::tuple(own.leads(), own.has_leader(), std::ranges::count(view.nodes, true, &node_entry::connected));
}

node_entry& entry_for(ensemble_view& view, node_id id) {
  if (auto* known = view.find(id)) return *known;
  const auto place = std::ranges::upper_bound(view.nodes, id, {}, &node_entry::id);
  return *view.nodes.insert(place, {.id = id});
}

/// Until a node has been asked, nothing says that it is down.
ensemble_status status_without_reports(ensemble_view view) {
  for (const auto& member : view.members.members) {
    auto& entry = entry_for(view, member.id);
    entry.connected = true;
    entry.client_address = member.clients;
    if (is_wildcard(member.clients)) entry.client_address.host = member.address.host;
  }
  return {std::move(view)};
}

void add_answer(ensemble_view& view, const node_answer& answer) {
  auto& entry = entry_for(view, answer.id);
  entry.process = answer.process;
  if (answer.client_address.port != 0) entry.client_address = answer.client_address;
  if (answer.status) {
    entry.report = *answer.status->view.report_of(answer.id);
    entry.report_age_ms = 0;
    entry.deployed = entry.report->deployed;
  }
  if (!entry.deployed) entry.deployed = answer.deployed;
  if (answer.is_silent()) entry.disk = answer.disk;
}

/// Its peers notice the loss of a node only after a timeout, so what they report about it is out of date.
void forget_node(ensemble_view& view, const node_answer& silent) {
  for (auto& node : view.nodes) {
    if (!node.report) continue;
    std::erase_if(node.report->learners, [&](const auto& learner) { return learner.id == silent.id; });
    for (auto& link : node.report->links)
      if (link.peer == silent.id) link.connected = false;
    if (node.report->leader == silent.id) node.report->leader = 0;
  }
  auto& entry = entry_for(view, silent.id);
  entry.connected = false;
  entry.connection_problem = silent.problem;
  entry.cause = connection_cause::other;
  entry.report.reset();
}

/// That is expected while machines are swapped, in either direction.
void report_zookeeper(ensemble_status& merged, const node_answer& answer) {
  const auto is_swapping = [](const node_entry& node) {
    return node.report && (node.report->is_on_way_back() || node.report->mirror == mirror_problem::awaits_machines);
  };
  const auto& view = merged.view;
  if (!view.is_down(answer.id) || std::ranges::any_of(view.nodes, is_swapping)) return;
  finding found{"zookeeper-serves", severity::critical, answer.id,
                node_text(answer.id) + " does not run: " + answer.problem + ", and Troupe does not get those writes"};
  found.remedies.push_back({"If you are in the middle of `troupe migrate in`, go on with that machine."});
  found.remedies.push_back(
      {"Otherwise choose the tree to keep. For Troupe's, stop ZooKeeper on all machines, move its folders version-2 "
       "away, and "
       "start the nodes. For ZooKeeper's, stop the nodes, and migrate again. The other tree's writes are lost.",
       "",
       {},
       true});
  found.since_ms = view.now_ms;
  merged.findings.insert(merged.findings.begin(), std::move(found));
}

}  // namespace

bool is_same_ensemble(const ensemble_view& one, const ensemble_view& other) {
  if (one.name != other.name) return false;
  if (one.members.identity.id != 0 && other.members.identity.id != 0)
    return one.members.identity.id == other.members.identity.id;
  return std::ranges::equal(one.members.members, other.members.members, {}, &zab::member::address,
                            &zab::member::address);
}

const node_answer* best_informed(const std::vector<node_answer>& answers) {
  const node_answer* best = nullptr;
  for (const auto& answer : answers) {
    if (!answer.status) continue;
    if (best == nullptr || knowledge_of(answer.status->view) > knowledge_of(best->status->view)) best = &answer;
  }
  return best;
}

ensemble_status merge_answers(const ensemble_view& configured, const std::vector<node_answer>& answers) {
  const auto* best = best_informed(answers);
  auto merged = best != nullptr ? best->status.value() : status_without_reports(configured);
  auto& view = merged.view;
  // Only a known process is certainly the node. Any address may lead to another ensemble, or be closed to this machine.
  const auto counts = [&](const node_answer& answer) {
    if (answer.process != process_state::unknown) return true;
    if (answer.status) return is_same_ensemble(view, answer.status->view);
    return view.find(answer.id) != nullptr;
  };
  for (const auto& answer : answers)
    if (counts(answer)) add_answer(view, answer);
  for (const auto& answer : answers) {
    const bool is_evidence = answer.process != process_state::unknown || best == nullptr;
    if (answer.is_silent() && is_evidence && counts(answer)) forget_node(view, answer);
  }
  align_figures(view);
  merged.findings = diagnose(view, merged.findings);
  for (const auto& answer : answers)
    if (answer.is_zookeeper && counts(answer)) report_zookeeper(merged, answer);
  return merged;
}

}  // namespace troupe::status
