#include "server/node/supervisor.hpp"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "actors/extension/quarantine.hpp"
#include "actors/gateway/stop_messages.hpp"
#include "cluster/status/ensemble_status.hpp"
#include "server/node/node.hpp"

namespace troupe::actors {

namespace {

/// The lead is handed over in some milliseconds, if at all.
constexpr std::chrono::seconds most_handing_over{2};
/// A request may wait for a quorum, and a client may be paused.
constexpr std::chrono::seconds max_wait_for_clients{2};
/// The factory of a custom actor may block the actor that would answer.
constexpr std::chrono::seconds most_stopping_actors{2};
/// A membership change takes two commits, but an edit may wait for the other files for ever.
constexpr std::chrono::milliseconds most_finishing_change{2'000};

std::string text_of(const zab::role_change& now) {
  if (now.role == commit::role::leading) return fmt::format("leads epoch {}", now.epoch);
  if (now.mirrors()) return fmt::format("mirrors ZooKeeper in epoch {}", now.epoch);
  if (now.role == commit::role::following) return fmt::format("follows node {} in epoch {}", now.leader, now.epoch);
  return "is looking for a leader";
}

void log_reason_for_stop(const msg::fatal& reason, bool repairs) {
  if (!repairs)
    spdlog::critical(fmt::format("stopping: {}", reason.why));
  else if (reason.corruption.empty())
    spdlog::error(fmt::format("{}. The node restarts, and copies the data from its peers", reason.why));
  else
    spdlog::warn(fmt::format("{}. The node restarts, and repairs this from its peers", reason.corruption));
}

/// The disk may be full or failing. An exception would end the supervisor, and the process would then never exit.
bool prepare_repair(supervisor_files& files, persistence::damage what) {
  try {
    files.store_damage(what);
    return true;
  } catch (const std::exception& e) {
    spdlog::critical(
        fmt::format("stopping instead of restarting, because the repair cannot be recorded: {}", e.what()));
    return false;
  }
}

bool make_room_for_snapshot(supervisor_files& files) {
  try {
    spdlog::warn(files.discard_stores());
    return true;
  } catch (const std::exception& e) {
    spdlog::critical(
        fmt::format("stopping instead of restarting, because the outdated data cannot be deleted: {}", e.what()));
    return false;
  }
}

}  // namespace

supervisor::supervisor(caf::actor_config& cfg, caf::execution_unit* host, node_id self, bool decides_alone,
                       const environment& env, supervisor_files& files, event_log events,
                       std::function<void(int)> ended)
    : isolated_actor(cfg, host, "supervisor"),
      self_(self),
      env_(env),
      files_(files),
      events_(events),
      decides_alone_(decides_alone),
      ended_(std::move(ended)) {}

caf::behavior supervisor::make_behavior() {
  for (const auto& actor : to_.supervised) monitor(actor);
  if (to_.node_actors) monitor(to_.node_actors);
  alive_ = to_.supervised.size();
  set_down_handler([this](caf::down_msg& down) {
    if (to_.node_actors != down.source) --alive_;
    if (!stopping_) {
      spdlog::critical(
          fmt::format("an actor of this node failed: {}; stopping the node, so that the ensemble continues without it",
                      home_system().render(down.reason)));
      stop(1);
    }
    if (alive_ == 0) {
      // The data is dispensable only while the leader serves without this node, so no later start may act on this decision.
      if (discards_stores_ && !was_told_to_stop_ && make_room_for_snapshot(files_)) code_ = starts_again;
      ended_(code_);
      quit();
    }
  });
  return inbox::receive(
      [this](boxed<msg::fatal>& m) {
        if (m->restarts) {
          spdlog::warn(m->why);
          return stop(was_told_to_stop_ ? 0 : starts_again);
        }
        const bool repairs = m->damage != persistence::damage::none && !decides_alone_;
        if (!stopping_) log_reason_for_stop(*m, repairs);
        stop(1);
        if (!repairs) return;
        if (m->damage == persistence::damage::superseded) {
          discards_stores_ = true;
          return;
        }
        // The end of the actor that threw may have been heard of before.
        if (prepare_repair(files_, m->damage) && code_ == 1) code_ = starts_again;
      },
      [this](boxed<msg::members>& m) { decides_alone_ = m->now.quorum({self_}); },
      [this](boxed<msg::shut_down>& m) {
        spdlog::info(fmt::format("{}: stopping", m->why));
        disable_quarantine();
        if (std::exchange(was_told_to_stop_, true)) return stop(0);  // told twice: somebody is in a hurry
        send_clients_away();
      },
      [this](boxed<gateway::clients_left>&) {
        if (gateways_with_clients_ == 0) return;
        if (--gateways_with_clients_ == 0) stop_custom_actors();
      },
      [this](boxed<msg::actors_stopped>&) { leave_after_change(); },
      [this](boxed<status::ensemble_status>& now) { on_status(*now); }, [this](boxed<msg::handed_over>&) { stop(0); },
      [this](boxed<msg::role>& m) {
        const auto text = text_of(m->what);
        spdlog::info(fmt::format("node {} {}", self_, text));
        events_.add(text);
        leads_ = m->what.role == commit::role::leading;
        if (leaving_ && !leads_) stop(0);
      });
}

/// This comes first, because the open requests need the custom actors and the leader.
void supervisor::send_clients_away() {
  gateways_with_clients_ = to_.actor_gateways.size();
  if (gateways_with_clients_ == 0) return stop_custom_actors();
  const supervisor_inbox self(caf::actor_cast<caf::actor>(this));
  for (const auto& one : to_.actor_gateways) {
    one.send(gateway::send_clients_away{self});
    delayed_send(this, max_wait_for_clients, box(gateway::clients_left{}));
  }
}

/// Custom actors can close their sessions only while the node serves.
void supervisor::stop_custom_actors() {
  if (!to_.node_actors) return leave_after_change();
  node_actors_inbox(to_.node_actors).send(msg::shut_down{"the node is stopping"});
  delayed_send(this, most_stopping_actors, box(msg::actors_stopped{}));
}

void supervisor::on_status(const status::ensemble_status& now) {
  const auto* own = now.view.report_of(self_);
  if (own == nullptr) return;
  change_.update(own->members_edited || !now.view.members.former.empty(), own->last_logged, own->zxid);
  if (!own->has_leader()) change_ = {};
  if (leave_by_ms_ && (!change_.is_open() || env_.monotonic_ms() >= *leave_by_ms_)) leave();
}

/// An operator who has restarted all nodes with fewer voters may stop the others as soon as they serve. Until the change is
/// committed, the remaining voters need them.
void supervisor::leave_after_change() {
  if (leave_by_ms_ || leaving_) return;
  if (!change_.is_open()) return leave();
  spdlog::info("waiting briefly for the membership change to complete");
  leave_by_ms_ = env_.monotonic_ms() + most_finishing_change.count();
  // The node stops even if no further status arrives.
  delayed_send(this, most_finishing_change + most_handing_over, box(msg::handed_over{}));
}

void supervisor::leave() {
  if (std::exchange(leaving_, true)) return;
  if (!leads_) return stop(0);
  to_.broadcast.send(msg::hand_over{});
  delayed_send(this, most_handing_over, box(msg::handed_over{}));
}

void supervisor::stop(int code) {
  if (stopping_) return;
  stopping_ = true;
  code_ = code;
  // The custom actors end with the feed. Their keeper is told first, so that it does not take that for a failure.
  if (to_.node_actors) send_exit(to_.node_actors, caf::exit_reason::user_shutdown);
  for (const auto& actor : to_.supervised) send_exit(actor, caf::exit_reason::user_shutdown);
}

}  // namespace troupe::actors
