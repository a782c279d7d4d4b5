#include "cluster/status/ensemble_status.hpp"

#include <algorithm>

namespace troupe::status {

namespace {

/// The node's row in the leader's report. Null if there is none.
const learner_report* learner_row(const ensemble_view& view, node_id id) {
  const auto* leader = view.report_of(view.leader());
  if (leader == nullptr) return nullptr;
  const auto found = std::ranges::find(leader->learners, id, &learner_report::id);
  return found == leader->learners.end() ? nullptr : &*found;
}

bool serves(sync_state sync) { return sync == sync_state::in_sync; }

}  // namespace

const node_entry* ensemble_view::find(node_id id) const {
  const auto found = std::ranges::find(nodes, id, &node_entry::id);
  return found == nodes.end() ? nullptr : &*found;
}

node_entry* ensemble_view::find(node_id id) {
  const auto found = std::ranges::find(nodes, id, &node_entry::id);
  return found == nodes.end() ? nullptr : &*found;
}

const node_report* ensemble_view::report_of(node_id id) const {
  const auto* node = find(id);
  return node != nullptr && node->report ? &*node->report : nullptr;
}

const link_report* ensemble_view::link_of(node_id from, node_id to) const {
  const auto* report = report_of(from);
  if (report == nullptr) return nullptr;
  const auto found = std::ranges::find(report->links, to, &link_report::peer);
  return found == report->links.end() ? nullptr : &*found;
}

bool ensemble_view::is_down(node_id id) const {
  const auto* node = find(id);
  if ((node != nullptr && node->connected) || id == leader() || learner_row(*this, id) != nullptr) return false;
  return std::ranges::none_of(nodes, [&](const node_entry& peer) {
    const auto* link = link_of(peer.id, id);
    return link != nullptr && link->connected;
  });
}

std::string ensemble_view::unnamed_host_of(node_id id) const {
  std::string host;
  for (const auto& peer : nodes) {
    const auto* link = link_of(peer.id, id);
    if (link == nullptr || !link->connected) continue;
    if (link->calls_from.empty()) return {};
    host = link->calls_from;
  }
  return host;
}

endpoint ensemble_view::client_address_of(const node_entry& node) const {
  const auto host = unnamed_host_of(node.id);
  if (host.empty() || !node.report) return node.client_address;
  const auto& own = node.report->client_address;
  return is_wildcard(own) ? endpoint{host, own.port} : own;
}

node_id ensemble_view::leader() const {
  const node_report* newest = nullptr;
  for (const auto& node : nodes) {
    if (!node.report || !node.report->has_leader() || node.report->leader == 0) continue;
    // A follower may not have noticed yet that its leader has stepped down.
    const auto* named = report_of(node.report->leader);
    if (named != nullptr && !named->leads() && named->epoch >= node.report->epoch) continue;
    if (newest == nullptr || node.report->epoch > newest->epoch) newest = &*node.report;
  }
  return newest != nullptr ? newest->leader : node_id{0};
}

node_role ensemble_view::role_of(node_id id) const {
  if (const auto* report = report_of(id)) return report->role;
  if (id == leader()) return node_role::leader;
  if (const auto* row = learner_row(*this, id)) {
    if (!serves(row->sync)) return node_role::looking;
    const auto* member = members.find(id);
    return member != nullptr && !member->observer ? node_role::follower : node_role::observer;
  }
  const auto* link = link_of(leader(), id);
  return link != nullptr && !link->connected && !is_down(id) ? node_role::looking : node_role::unknown;
}

sync_state ensemble_view::sync_of(node_id id) const {
  const auto leading = leader();
  if (leading == 0) return sync_state::unknown;
  if (id == leading) return sync_state::in_sync;
  const auto* row = learner_row(*this, id);
  const auto* report = report_of(id);
  if (row != nullptr &&
      (report == nullptr || row->sync == sync_state::lagging || report->has_leader() == serves(row->sync)))
    return row->sync;
  // It has not noticed yet that the leader has lost it.
  if (const auto* link = link_of(leading, id); link != nullptr && !link->connected) return sync_state::unknown;
  // The node's own report is newer than the leader's list. A learner serves only once it has caught up.
  return report != nullptr && report->has_leader() ? sync_state::in_sync : sync_state::unknown;
}

std::optional<zxid_t> ensemble_view::zxid_of(node_id id) const {
  if (const auto* report = report_of(id)) return report->has_leader() ? report->zxid : report->last_logged;
  if (const auto* row = learner_row(*this, id)) return row->logged;
  return std::nullopt;
}

std::optional<std::int64_t> ensemble_view::lag_of(node_id id) const {
  const auto leading = leader();
  if (leading != 0 && id == leading) return 0;
  const auto* row = learner_row(*this, id);
  if (row == nullptr) return std::nullopt;
  const auto end = report_of(leading)->learners_compared_to;
  if (row->logged >= end) return 0;
  if (epoch_of(row->logged) != epoch_of(end)) return std::nullopt;
  return end - row->logged;
}

std::string ensemble_view::join_progress_of(node_id id) const {
  const auto* row = learner_row(*this, id);
  if (row == nullptr) return {};
  if (row->sync == sync_state::copying)
    return row->copied_percent == 0 ? "" : std::to_string(row->copied_percent) + " % copied";
  const auto lag = lag_of(id).value_or(0);
  return lag == 0 ? "" : "transactions left: " + std::to_string(lag);
}

std::vector<node_id> ensemble_view::voters_in_sync() const {
  std::vector<node_id> ids;
  for (const auto& node : nodes)
    if (members.votes(node.id) && sync_of(node.id) == sync_state::in_sync) ids.push_back(node.id);
  return ids;
}

bool ensemble_view::is_mirroring() const {
  return std::ranges::any_of(nodes,
                             [](const auto& node) { return node.report && node.report->role == node_role::mirror; });
}

const backup::status* ensemble_view::backups() const {
  const backup::status* best = nullptr;
  for (const auto& node : nodes) {
    if (!node.report || !node.report->backups) continue;
    const auto& state = *node.report->backups;
    if (state.active) return &state;
    if (best == nullptr || node.id == self) best = &state;
  }
  return best;
}

const char* name_of(node_role role) {
  switch (role) {
    case node_role::looking:
      return "looking";
    case node_role::leader:
      return "leader";
    case node_role::follower:
      return "follower";
    case node_role::observer:
      return "observer";
    case node_role::standalone:
      return "standalone";
    case node_role::read_only:
      return "read-only";
    case node_role::mirror:
      return "mirror";
    case node_role::unknown:
      break;
  }
  return "unknown";
}

const char* name_of(sync_state sync) {
  switch (sync) {
    case sync_state::catching_up:
      return "catching up";
    case sync_state::copying:
      return "copying";
    case sync_state::in_sync:
      return "in sync";
    case sync_state::lagging:
      return "lagging";
    case sync_state::unknown:
      break;
  }
  return "unknown";
}

const char* name_of(severity level) {
  if (level == severity::critical) return "critical";
  return level == severity::warning ? "warning" : "info";
}

}  // namespace troupe::status
