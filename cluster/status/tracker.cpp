#include "cluster/status/tracker.hpp"

#include <algorithm>
#include <set>

#include "cluster/status/findings.hpp"

namespace troupe::status {

namespace {

/// A node that listens on all addresses is reached at the host of its peer address.
endpoint reachable_address(endpoint address, const zab::member* member) {
  if (is_wildcard(address) && member != nullptr && member->address.port != 0) address.host = member->address.host;
  return address;
}

/// A finding that a graver failure hides is not resolved.
bool is_hidden(const finding& found, const ensemble_view& view) {
  if (!view.is_serving() && !view.is_mirroring()) return true;
  if (found.node != 0) return view.find(found.node) != nullptr && view.is_down(found.node);
  const bool needs_all_nodes = found.id == "mixed-releases" || found.id == "feature-level-not-raised" ||
                               (found.id.starts_with("backup-") && view.backups() == nullptr);
  return needs_all_nodes && !std::ranges::all_of(view.nodes, &node_entry::connected);
}

}  // namespace

void tracker::on_report(node_id from, node_report report, std::int64_t now_ms) {
  auto& known = peers_[from];
  report.id = from;
  known.deployed = report.deployed;
  known.report = std::move(report);
  known.reported_ms = now_ms;
}

tracker::effects tracker::update(const local_state& local, std::int64_t now_ms, std::int64_t wall_ms) {
  on_report(local.own.id, local.own, now_ms);
  effects fx;
  fx.status.view = make_view(local, now_ms, wall_ms);
  fx.status.findings = diagnose(fx.status.view);
  track(fx, now_ms);
  return fx;
}

node_entry tracker::entry_of(node_id id, const local_state& local, std::int64_t now_ms, std::int64_t wall_ms) {
  const auto contact = std::ranges::find(local.contacts, id, &node_entry::id);
  auto entry = contact != local.contacts.end() ? *contact : node_entry{.id = id};
  if (id == local.own.id) entry.connected = true;
  if (entry.connected) {
    entry.connection_problem.clear();
    entry.cause = connection_cause::other;
  }

  auto& known = peers_[id];
  if (known.connected != entry.connected || known.changed_wall_ms == 0) known.changed_wall_ms = wall_ms;
  known.connected = entry.connected;
  if (!entry.connected) {
    known.report.reset();
    if (known.deployed) known.deployed->pid = 0;  // it may belong to another process by now
  }
  entry.changed_ms = known.changed_wall_ms;
  entry.deployed = known.deployed;
  entry.report = known.report;
  if (known.report) {
    entry.report_age_ms = now_ms - known.reported_ms;
    // The report may have waited in a send queue.
    for (const auto& link : local.own.links)
      if (link.peer == id) entry.report_age_ms += link.round_trip_us / 1000;
    entry.known_level = known.report->known_level;
    entry.client_address = known.report->client_address;
  }
  const auto* member = local.members.find(id);
  if (entry.client_address.port == 0 && member != nullptr) entry.client_address = member->clients;
  entry.client_address = reachable_address(entry.client_address, member);
  return entry;
}

ensemble_view tracker::make_view(const local_state& local, std::int64_t now_ms, std::int64_t wall_ms) {
  std::set<node_id> ids{local.own.id};
  for (const auto& member : local.members.members) ids.insert(member.id);
  for (const auto& contact : local.contacts)
    if (contact.connected) ids.insert(contact.id);
  std::erase_if(peers_, [&](const auto& known) { return !ids.contains(known.first); });

  ensemble_view view{name_, local.own.id, wall_ms, local.members, {}};
  if (local.members.from_file && local.members.version != 0 && !local.members.moved)
    view.recorded = local.members.recorded;
  view.nodes.reserve(ids.size());
  for (const auto id : ids) view.nodes.push_back(entry_of(id, local, now_ms, wall_ms));
  return view;
}

void tracker::track(effects& fx, std::int64_t now_ms) {
  for (auto& found : fx.status.findings) {
    const auto [place, is_new] = findings_.try_emplace({found.id, found.node});
    auto& tracked = place->second;
    if (is_new)
      tracked.first_seen_ms = now_ms;
    else
      found.since_ms = tracked.last.since_ms;
    tracked.last = found;
    tracked.last_seen_ms = now_ms;
    if (now_ms - tracked.first_seen_ms < settle_ms) continue;

    const bool is_news = !tracked.logged_ms || found.level > tracked.logged_level;
    const auto repeat_ms = found.level == severity::critical ? repeat_critical_ms : repeat_warning_ms;
    if (!is_news && (found.level == severity::info || now_ms - *tracked.logged_ms < repeat_ms)) continue;
    fx.log.push_back({is_news ? notice::kind::raised : notice::kind::repeated, found});
    tracked.logged_ms = now_ms;
    tracked.logged_level = found.level;
  }
  for (auto place = findings_.begin(); place != findings_.end();) {
    auto& tracked = place->second;
    if (tracked.logged_ms && is_hidden(tracked.last, fx.status.view)) tracked.last_seen_ms = now_ms;
    const auto absent_ms = now_ms - tracked.last_seen_ms;
    // Two short spells, such as two elections in a row, do not add up to one that is logged.
    if (absent_ms == 0 || (tracked.logged_ms && absent_ms < settle_ms)) {
      ++place;
      continue;
    }
    if (tracked.logged_ms) fx.log.push_back({notice::kind::resolved, tracked.last});
    place = findings_.erase(place);
  }
}

}  // namespace troupe::status
