/// The broadcast actor of a node that mirrors ZooKeeper. The mirror actor orders the history meanwhile. The other actors do not know
/// that, so they pay nothing for it on a node that does not mirror.

#include <spdlog/spdlog.h>

#include "actors/node/broadcast_actor.hpp"
#include "actors/node/decode.hpp"

namespace troupe::actors {

caf::behavior broadcast_actor::stand_by() {
  return {
      [this](boxed<msg::forwards>& m) { send(ctx_->mirror, std::move(m)); },
      [this](boxed<msg::durable>& m) { send(ctx_->mirror, std::move(m)); },
      [this](boxed<msg::log_read_done>& m) { send(ctx_->mirror, std::move(m)); },
      [this](boxed<msg::installed>& m) { send(ctx_->mirror, std::move(m)); },
      [this](boxed<msg::tree_sums>& m) { send(ctx_->mirror, std::move(m)); },
      [this](boxed<msg::touched>& m) { send(ctx_->mirror, std::move(m)); },
      [this](boxed<msg::link_state>& m) {
        ctx_->stats.others.set_linked(m->peer, m->up);
        standby_links_.erase(m->peer);
        if (m->up) standby_links_.try_emplace(m->peer);
        report_status();
      },
      [this](boxed<msg::peer_frames>& m) {
        for (const auto& frame : m->list) on_frame_in_standby(frame);
      },
      [](boxed<msg::receiving>&) {},
      [](boxed<msg::retired>&) {},  // The next connection after the cut-over repeats it.
      [](boxed<msg::joined_history>&) {},
      [this](boxed<msg::hand_over>&) { send(ctx_->supervisor, box(msg::handed_over{})); },
      [this](boxed<msg::tick>&) {
        measure_resources();
        resources_.publish(peer_.health());
        if (ctx_->monotonic_ms() >= report_due_ms_) report_status();
      },
      [this](boxed<mirror::tail_answers>& m) { tail_answers_ = std::move(*m); },
      [this](boxed<msg::take_over>& m) { take_over(*m); },
  };
}

/// A peer that has taken over sends nothing but introductions to a node that does not vote.
void broadcast_actor::on_frame_in_standby(const msg::peer_frame& frame) {
  zab::message said;
  if (std::string why; !decoded(frame.body, said, why)) {
    spdlog::warn(fmt::format("node {} sent a malformed message, closing the peer connection: {}", frame.from, why));
    return send(ctx_->links, box(msg::drop_link{frame.from}));
  }
  const auto* introduced = std::get_if<zab::introduction>(&said.body);
  if (introduced == nullptr) return;
  send(ctx_->mirror, box(msg::ensemble_exists{introduced->members.zxid}));
  standby_links_[frame.from] = std::move(said);
}

void broadcast_actor::take_over(const msg::take_over& from) {
  peer_ = zab::zab_peer(settings(), from.log, from.applied);
  commit_point_ = from.log.committed;
  measure_resources();
  for (auto& [peer, introduction] : std::exchange(standby_links_, {})) {
    peer_.on_link(peer, true, ctx_->monotonic_ms(), effects_);
    if (introduction) peer_.on_message(peer, std::move(*introduction), ctx_->monotonic_ms(), effects_);
  }
  dispatch();
  become(begin_zab());
}

}  // namespace troupe::actors
