#include "client/core/machine.hpp"

#include <algorithm>
#include <string>

#include "client/core/interruptions.hpp"

namespace troupe::client {

namespace {

/// Between two lines that say that no node takes us.
constexpr std::int64_t refusals_again_ms = 10'000;

}  // namespace

machine::machine(machine_options o, outside& out)
    : options_(std::move(o)),
      out_(out),
      choice_(options_.nodes, options_.min_backoff_ms, options_.max_backoff_ms, options_.seed),
      timeout_ms_(options_.timeout_ms),
      auth_(options_.auth) {}

session_event machine::session() const {
  auto s = phase_ == phase::up && !without_quorum_ ? session_state::connected
           : phase_ == phase::closed               ? session_state::closed
                                                   : session_state::disconnected;
  return {s, session_, std::chrono::milliseconds(session_ ? timeout_ms_ : 0), only_reads(), password_};
}

void machine::start(std::int64_t now_ms) {
  if (std::exchange(started_, true)) return;
  dial(now_ms);
}

void machine::dial(std::int64_t now_ms) {
  phase_ = phase::dialling, since_ms_ = now_ms;
  out_.dial(choice_.current());
}

void machine::on_dialled(std::int64_t now_ms) {
  if (phase_ != phase::dialling) return;
  phase_ = phase::greeting, heard_ms_ = now_ms, greeted_ = proven_ = keep_alive_ = has_lost_write_ = false;
  out_.output_waits();
}

void machine::on_lost(std::int64_t now_ms, std::string_view why) {
  if (phase_ != phase::closed && phase_ != phase::waiting) lose(now_ms, why);
}

void machine::on_quorum_found(std::int64_t now_ms) {
  if (only_reads()) lose(now_ms, "the node has no quorum; moving to a node that has a quorum");
}

/// The connection is gone already, for whoever carries us, or goes now.
void machine::lose(std::int64_t now_ms, std::string_view why) {
  out_.hang_up();
  bool was_up = phase_ == phase::up;
  if (!was_up && !proven_) remember_refusal(now_ms, why);
  phase_ = phase::waiting;
  if (was_up) {
    out_.note("the connection is lost: " + std::string(why));
    subscriptions_.on_lost();
    recall_requests();
    out_.session_is(session());
  }
  openings_.clear(), openings_sent_ = 0;
  if (proven_) {
    choice_.begin_round();
    dial_at_ms_ = now_ms;
  } else {
    dial_at_ms_ = now_ms + choice_.failed();
  }
  proven_ = false;
  if (started_ && dial_at_ms_ <= now_ms) dial(now_ms);
}

/// People are told once each node has had its chance, and again from time to time.
void machine::remember_refusal(std::int64_t now_ms, std::string_view why) {
  refusals_[choice_.current()] = why;
  if (refusals_.size() < options_.nodes || now_ms < told_refusals_ms_ + refusals_again_ms) return;
  told_refusals_ms_ = now_ms;
  out_.note("no node accepts the connection: " + refusals());
}

/// "a:3181: Connection refused; b:3181: no answer in time"
std::string machine::refusals() const {
  std::string out;
  for (const auto& [node, why] : refusals_) {
    if (!out.empty()) out += "; ";
    out += (node < options_.names.size() ? options_.names[node] : "node " + std::to_string(node)) + ": " + why;
  }
  return out;
}

/// What becomes of the requests of a connection that broke.
void machine::recall_requests() {
  constexpr std::string_view why = "the connection was lost while the request was in flight";
  bool settles = true;
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    auto& r = queue_[i];
    r.waited = true;
    const auto call = std::exchange(r.call, 0);
    if (call != 0 && r.changes_tree()) {
      r.lost_call = call;
      settles = settles && can_settle(r);
    }
    if (r.answered) continue;
    if (r.what == kind::unsubscribe)
      answer(r, 0, {});  // the next node has not heard of the subscription
    else if (call != 0 && r.op == zk::op::ask)
      answer(r, code::connection_loss, why);
  }
  if (!settles) give_up_lost_writes(why);
  queue_.recall([](auto& r) { return !r.is_over(); });
  release_answered();
}

bool machine::has_waiting_write() {
  for (std::size_t i = 0; i < queue_.size(); ++i)
    if (const auto& r = queue_[i]; !r.answered && (r.is_write() || r.op == zk::op::call)) return true;
  return false;
}

/// The session is over: another one begins with the next connection.
void machine::expire() {
  auto old = std::exchange(session_, 0);
  password_.clear();
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    auto& r = queue_[i];
    if (r.answered) continue;
    if (r.lost_call != 0)
      answer(r, code::connection_loss, lost_with_session);
    else if (r.is_write())
      answer(r, static_cast<std::int32_t>(zk::err::session_expired), "the session expired before the request was sent");
    else if (r.what == kind::close)
      answer(r, 0, {});  // that is what was wanted
  }
  queue_.recall([](auto& r) { return !r.answered; });
  if (closing_) return end("the session has expired");
  out_.session_is({session_state::expired, old});
}

void machine::refuse_all(std::int32_t code, std::string_view why) {
  for (std::size_t i = 0; i < queue_.size(); ++i)
    if (auto& r = queue_[i]; !r.answered) {
      if (r.what == kind::close)
        answer(r, 0, {});
      else if (r.has_gone_out() && r.is_write())
        answer(r, code::connection_loss, why);
      else
        answer(r, code, why);
    }
  queue_.recall([](auto&) { return false; });
}

void machine::end(std::string_view why) {
  if (phase_ == phase::closed) return;
  out_.hang_up();
  phase_ = phase::closed, why_closed_ = why;
  refuse_all(code::closed, why);
  if (!closing_) out_.note("closed: " + std::string(why));
  out_.session_is({session_state::closed, session_});
}

void machine::on_tick(std::int64_t now_ms) {
  if (phase_ == phase::closed || !started_) return;
  pass_deadlines(now_ms);
  release_answered();
  if (closing_ && !session_ && phase_ != phase::up && !has_waiting_write()) end("the application closed the client");
  switch (phase_) {
    case phase::waiting:
      if (now_ms >= dial_at_ms_) dial(now_ms);
      break;
    case phase::dialling:
    case phase::greeting:
    case phase::logging_in:
      if (now_ms - since_ms_ > options_.connect_timeout_ms)
        lose(now_ms, greeting()
                         ? "the connection attempt timed out without a reply; check that this is the node's actor-port"
                         : "the connection attempt timed out");
      break;
    case phase::up:
      // A third of the timeout is left to find another node. The session runs from what the node has heard last, so a
      // keepAlive without an answer counts, however lately it has told us something. A busy client says keepAlive too if it
      // hears nothing: the answer overtakes those to requests, which may wait behind a slow one.
      if (now_ms - heard_ms_ > timeout_ms_ / 3 * 2 ||
          (kept_alive_ms_ > heard_ms_ && now_ms - kept_alive_ms_ >= timeout_ms_ / 3))
        lose(now_ms, "the node has stopped responding");
      else if (now_ms - sent_ms_ >= timeout_ms_ / 3 || now_ms - std::max(heard_ms_, kept_alive_ms_) >= timeout_ms_ / 3)
        keep_alive_ = true, out_.output_waits();
      break;
    case phase::closed:
      break;
  }
}

void machine::prepare_openings() {
  openings_.clear(), openings_sent_ = 0;
  for (auto& a : auth_) {
    opening o;
    jute::writer w(o.body);
    w.i32(0), w.ustring(a.scheme), w.buffer(a.auth);
    openings_.push_back(std::move(o));
  }
  for (auto id : subscriptions_.confirmed())
    openings_.push_back({0, id, zk::op::subscribe, subscriptions_.request_for(id)});
  // It comes last, so that the subscriptions deliver the changes of a write before the write is answered.
  const auto since = lost_since();
  is_settling_ = since != 0;
  if (!is_settling_) return;
  opening settle{0, 0, zk::op::settle, {}};
  jute::writer(settle.body).i64(since);
  openings_.push_back(std::move(settle));
}

}  // namespace troupe::client
