#include "actors/status/status_actor.hpp"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "cluster/members/member_lines.hpp"
#include "cluster/status/access_rules.hpp"
#include "cluster/status/codec.hpp"
#include "cluster/status/findings.hpp"
#include "cluster/status/member_rules.hpp"
#include "cluster/status/wording.hpp"
#include "schema/version.hpp"

namespace troupe::actors {

namespace {

/// Turning on members-from-file asks for the file's list, so it counts as an edit. Turning off reconfig in a zoo.cfg asks for no
/// change: ZooKeeper would have written every reconfig into that file.
zab::membership tracked_list(const msg::listed_members& file, const status::deployment& deployed) {
  return file.members.from_file || deployed.is_zoo_cfg ? file.members : zab::membership{};
}

/// With reconfig on, releases up to 0.6.0 stored the fingerprint of an empty list, which says nothing about the file.
std::optional<std::string> stored_fingerprint(const environment& env, const status::deployment& deployed) {
  const auto stored = env.listed_fingerprint();
  const bool is_of_no_list = stored == members::edit_detector(0, {}, {}).take_fingerprint();
  return deployed.is_zoo_cfg && is_of_no_list ? std::nullopt : stored;
}

}  // namespace

status_actor::status_actor(caf::actor_config& cfg, caf::execution_unit* host, status_settings settings,
                           const environment& env, node_stats& stats, status::deployment deployed,
                           const msg::listed_members& file, std::shared_ptr<restart_checker> checker)
    : isolated_actor(cfg, host, "status"),
      settings_(std::move(settings)),
      env_(env),
      stats_(stats),
      events_(stats.events),
      deployed_(std::move(deployed)),
      listed_(file.members),
      edits_(settings_.self, tracked_list(file, deployed_), stored_fingerprint(env, deployed_)),
      checker_(std::move(checker)),
      tracker_(settings_.ensemble) {}

caf::behavior status_actor::make_behavior() {
  return inbox::receive([this](boxed<msg::replication_state>& now) { on_replication_state(*now); },
                        [this](boxed<msg::peer_frames>& frames) {
                          for (const auto& frame : frames->list) on_report(frame);
                        },
                        [this](boxed<msg::listed_members>& file) { on_reload(*file); },
                        [this](boxed<msg::own_demands>& now) { demands_ = std::move(*now); });
}

void status_actor::on_replication_state(msg::replication_state& now) {
  status::local_state local{std::move(now.report), std::move(now.members), {}};
  add_identity(local.own);
  add_statistics(local.own);
  if (checker_) add_restart_check(local.own);
  if (const auto& health = local.own.health; health.disk_space != health::state::ok)
    local.own.low_disk = env_.disk_usage(health.shortage.place, settings_.repository_directory);
  if (local.own.low_disk) local.own.low_disk->checkpoint_zxid = stats_.checkpoint_zxid;
  compare_file(local);
  add_links(local, now.connected);
  const auto lag_ms = standby_lag_.measure_ms(local.own.last_logged, env_.monotonic_ms());
  if (!local.members.votes(settings_.self)) local.own.standby_lag_ms = lag_ms;
  if (now.connected.any()) {
    msg::peer_send out;
    out.frames.push_back({msg::peer_send::everyone, msg::channel::status, status::encode(local.own)});
    to_.links.send(std::move(out));
  }
  local_ = std::move(local);
  publish();
}

void status_actor::on_reload(const msg::listed_members& file) {
  listed_ = file.members;
  edits_.on_reload(tracked_list(file, deployed_));
  // `troupe member sync` marks an unchanged file as edited.
  if (const auto stored = env_.listed_fingerprint(); stored == "")
    edits_ = {settings_.self, tracked_list(file, deployed_), stored};
  // An edit that only catches up with the membership must be over before the operator's next `troupe member`.
  if (local_) compare_file(*local_);
}

void status_actor::compare_file(status::local_state& local) {
  const bool is_recorded = local.members.identity.id != 0 || local.members.version != 0;
  local.own.members_file_differs = is_recorded && status::differs_from(listed_, local.members);
  if (local.own.has_leader()) edits_.on_membership(local.members);
  local.own.listed_members = edits_.file().listed.members;
  // The file of a clone has a say on the addresses, even if it has none on the votes.
  if (!listed_.from_file && local.members.moved && local.members.version != 0)
    local.own.listed_members = members::with_listed_ports(local.members, listed_.members).members;
  local.own.members_edited = edits_.file().edited;
  if (auto fingerprint = edits_.take_fingerprint())
    to_.log_writer.send(msg::listed_fingerprint{std::move(*fingerprint)});
}

void status_actor::pass_on_files(const status::ensemble_view& view) const {
  auto files = status::followed_files(view);
  if (!files.empty()) to_.commit.send(msg::members_files{view.members.version, std::move(files)});
}

/// Every node keeps its list current, so that it has the list as soon as it leads. The list names this node too if the leader would
/// refuse it. That does not depend on the members, because a newcomer learns them only just before it would serve.
void status_actor::pass_on_newcomers(const status::ensemble_view& view) {
  const auto self = settings_.self;
  auto refused = status::refused_newcomers(view, self);
  auto own_shortfall = status::shortfall_text(view, self, view.leader());
  // The loss of the leader must not open the node.
  if (view.report_of(view.leader()) == nullptr && refused_newcomers_.contains(self))
    own_shortfall = refused_newcomers_.at(self);
  if (!own_shortfall.empty()) refused[self] = std::move(own_shortfall);
  if (refused == refused_newcomers_) return;
  refused_newcomers_ = refused;
  to_.commit.send(msg::refused_newcomers{std::move(refused)});
}

void status_actor::add_restart_check(status::node_report& report) {
  if (auto result = checker_->take_result()) restart_checks_.on_result(std::move(*result), report.uptime_ms);
  restart_checks_.on_counts(checker_->changes(), stats_.status.restart_check_requests() + checker_->local_requests());
  if (restart_checks_.begins_check(report.uptime_ms)) checker_->start();
  report.restart = restart_checks_.report();
}

void status_actor::add_links(status::local_state& local, const std::bitset<256>& connected) {
  auto contacts = stats_.contacts.get();
  for (const auto& [id, contact] : contacts) {
    local.contacts.push_back({.id = id,
                              .connected = connected.test(id),
                              .connection_problem = contact.problem,
                              .cause = contact.cause,
                              .known_level = contact.known_level,
                              .client_address = contact.clients});
  }
  local.own.sent_us = env_.monotonic_us();
  for (const auto& member : local.members.members) {
    if (member.id == settings_.self) continue;
    const auto& contact = contacts[member.id];
    auto link = links_[member.id].measure(member.id, connected.test(member.id), contact.segments, local.own.sent_us);
    if (link.connected)
      link.calls_from = contact.calls_from;
    else
      link.problem = contact.problem;
    link.is_refused = !link.connected && contact.cause == status::connection_cause::credentials;
    if (contact.expects_us_at.port != 0 && !local.own.has_leader()) local.own.expected_at = contact.expects_us_at;
    local.own.links.push_back(std::move(link));
  }
}

void status_actor::on_report(const msg::peer_frame& frame) {
  const auto now_ms = env_.monotonic_ms();
  status::node_report report;
  try {
    report = status::decode_report(frame.body);
  } catch (const std::exception& e) {
    if (!malformed_report_warnings_.is_due(now_ms)) return;
    spdlog::warn(fmt::format("ignoring a malformed status report from node {}: {}", frame.from, e.what()));
    return;
  }
  const auto shown = stats_.status.get();
  const auto* before = shown ? shown->view.report_of(frame.from) : nullptr;
  constexpr auto connected = &status::link_report::connected;
  const bool is_news = before == nullptr || before->role != report.role ||
                       before->members_edited != report.members_edited ||
                       !std::ranges::equal(before->links, report.links, {}, connected, connected);
  if (report.restart) restart_checks_.on_peer_report(frame.from, *report.restart);
  links_[frame.from].on_report(settings_.self, report, env_.monotonic_us());
  // The report may have waited in a send queue, for at most a round trip.
  if (const auto* link = shown ? shown->view.link_of(settings_.self, frame.from) : nullptr;
      link != nullptr && report.leads())
    standby_lag_.on_leader_report(report.zxid, now_ms - link->round_trip_us / 1000);
  tracker_.on_report(frame.from, std::move(report), now_ms);
  if (is_news) publish();
}

void status_actor::add_identity(status::node_report& report) const {
  const auto& stats = stats_;
  report.release = TROUPE_VERSION_TEXT;
  report.known_level = settings_.known_level;
  report.max_level = settings_.max_level;
  report.ensemble_level = static_cast<level_t>(stats.ensemble_level.load());
  report.deployed = deployed_;
  report.fenced_by = settings_.fenced_by;
  report.client_address = stats.members.own_addresses().clients;
  report.http_address = settings_.http_address;
  if (const auto* own = listed_.find(settings_.self)) report.listed_at = own->address;
  report.http_tls = settings_.http_tls;
  report.peer_secret = settings_.peer_secret;
  report.access = status::access_report{demands_.running, demands_.of_file, *stats.withdrawal.get()};
  report.uptime_ms = env_.monotonic_ms() - stats.started_ms;
  if (!report.has_leader() && stats.read_only) report.role = status::node_role::read_only;
  if (stats.mirror.zookeeper_is_back) report.mirror = status::mirror_problem::zookeeper_is_back;
  if (stats.is_held) report.mirror = status::mirror_problem::held;
  if (stats.has_returned) report.mirror = status::mirror_problem::returned;
  if (!stats.mirror.active) return;
  if (stats.mirror.digest_differs) report.mirror = status::mirror_problem::digest_differs;
  // This problem is the graver one: without ZooKeeper's leader the node can neither serve nor take a new copy.
  if (!stats.mirror.in_sync) report.mirror = status::mirror_problem::not_in_sync;
  // The ZAB machine, from which the report was made, rests until the cut-over.
  report.role = status::node_role::mirror;
  report.zxid = stats.zxid;
  report.last_logged = report.zxid;
}

void status_actor::add_statistics(status::node_report& report) {
  const auto& stats = stats_;
  report.connections = stats.connections;
  report.sessions = stats.sessions;
  report.znodes = stats.node_count;
  report.watches = stats.watch_count;
  report.data_bytes = stats.data_size;
  report.throttled_connections = stats.tenants.get()->throttled_connections;
  for (const auto& thread : stats.of_clients) {
    report.outstanding += thread.outstanding;
    report.totals.reads += thread.reads.count();
    report.totals.read_us += thread.reads.sum_us();
    report.totals.writes += thread.updates.count();
    report.totals.write_us += thread.updates.sum_us();
  }
  report.totals.fsyncs = stats.log_writes.count();
  report.totals.fsync_us = stats.log_writes.sum_us();
  report.rates = rates_.update(report.totals, env_.monotonic_ms());
  if (const auto shown = stats.status.get())
    report.refused = refusals_.update(stats.requests_refused(), *shown, env_.monotonic_ms());
  report.stalled_connections = stalls_.update(stats.connections_stalled, env_.monotonic_ms());
  report.ahead.count = clients_ahead_.update(stats.clients_ahead, env_.monotonic_ms());
  if (report.ahead.count != 0) report.ahead.last = *stats.last_client_ahead.get();
  report.memory = {stats.watch_bytes, stats.event_bytes, stats.buffer_bytes, stats.overhead_bytes,
                   *stats.top_watcher.get()};
  report.checkpoint_percent = static_cast<std::uint8_t>(stats.checkpoint_percent.load());
  report.certificate_expires_s = stats.certificate_ends_s;
  report.certificate_warning_from_s = stats.certificate_warning_from_s;
  report.warned_certificate_expires_s = stats.warned_certificate_expires_s;
  report.tls = stats.tls.report();
  report.extensions = stats.extensions.get();
  if (!stats.backups.wanted) return;
  auto backups = stats.backups.get();
  // An earlier release may quote the operator's commands, and the status needs no login.
  if (backups.archive.cause == backup::problem_kind::unknown) backups.archive.problem.clear();
  backups.archive.catalog = {};
  report.backups = std::move(backups);
}

void status_actor::publish() {
  if (!local_) return;
  const auto wall_ms = env_.wall_ms();
  auto effects = tracker_.update(*local_, env_.monotonic_ms(), wall_ms);
  for (const auto& notice : effects.log) log_notice(notice, wall_ms);
  if (local_->own.leads()) pass_on_files(effects.status.view);
  pass_on_newcomers(effects.status.view);
  env_.offer_status(effects.status);
  send_to_all(to_.listeners, effects.status);
  stats_.status.set(std::make_shared<const status::ensemble_status>(std::move(effects.status)));
}

void status_actor::log_notice(const status::tracker::notice& notice, std::int64_t wall_ms) {
  using kind = status::tracker::notice::kind;
  const auto& found = notice.about;
  const bool is_info = found.level == status::severity::info;
  if (notice.what == kind::resolved) {
    spdlog::info(fmt::format("resolved [{}]: {}", found.id, found.summary));
    if (!is_info) events_.add("no longer reports: " + found.summary);
    return;
  }
  const auto level = found.level == status::severity::critical ? spdlog::level::err
                     : is_info                                 ? spdlog::level::info
                                                               : spdlog::level::warn;
  spdlog::log(level, fmt::format("finding [{}] for {}: {}", found.id, status::duration_text(wall_ms - found.since_ms),
                                 status::log_line(found)));
  if (!is_info && notice.what == kind::raised) events_.add("reports: " + found.summary);
}

}  // namespace troupe::actors
