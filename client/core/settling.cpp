/// What becomes of the writes that were in flight when a connection broke (schema/settlement.hpp). They are called lost, and stay in
/// the queue. The next connection sends no request of the queue until the node has listed the writes that were applied.

#include <algorithm>
#include <unordered_map>
#include <utility>

#include "client/core/codec.hpp"
#include "client/core/interruptions.hpp"
#include "client/core/machine.hpp"
#include "schema/settlement.hpp"

namespace troupe::client {

namespace {

constexpr std::string_view overtaken_write =
    "the write has failed or changed nothing, and its reply was lost with the connection";
constexpr std::string_view write_not_sent_again =
    "the connection was lost before the write was applied, and the client does not send it again by itself";

/// Returns false if the reply is malformed.
bool read_applied(std::string_view body, std::unordered_map<std::int32_t, wire::applied_write>& by_call) {
  jute::reader in(body);
  while (in.ok() && !in.at_end()) {
    const auto one = wire::read_applied_write(in);
    if (one.call != 0) by_call.emplace(one.call, one);
  }
  return in.ok();
}

}  // namespace

/// A create below /zookeeper may be a call or a question, whose reply no node keeps.
bool machine::can_settle(const request& write) const {
  const bool is_reserved = write.op == zk::op::create2 && path_of(write).starts_with("/zookeeper/");
  return write.since != 0 && !is_reserved && !has_lost_write_;
}

/// A write whose deadline has passed stays lost as long as another one is open, because its outcome may decide that of the other one.
zxid_t machine::lost_since() {
  zxid_t since = 0;
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    const auto& one = queue_[i];
    if (one.lost_call == 0) continue;
    if (since == 0) since = one.since;
    if (!one.answered) return since;
  }
  for (std::size_t i = 0; since != 0 && i < queue_.size(); ++i) queue_[i].lost_call = 0;
  return 0;
}

void machine::give_up_lost_writes(std::string_view why) {
  bool has_failed = false;
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    auto& one = queue_[i];
    const bool is_lost = std::exchange(one.lost_call, 0) != 0;
    if (one.answered) continue;
    if (is_lost)
      answer(one, code::connection_loss, why);
    else if (has_failed)
      stop_write(one);
    has_failed = has_failed || is_lost;
  }
}

/// The request is behind a write that has ended as unknown or as not applied.
void machine::stop_write(request& later) {
  if (!later.is_write() || later.answered || later.is_held()) return;
  if (later.has_gone_out())
    later.what = kind::write_once;
  else
    answer(later, code::not_applied, behind_failed_write);
}

/// Replies keep the order of the requests, so they wait for the reads that are asked again. Errors do not wait, because the caller
/// must learn of them before it adds a write that will be sent.
void machine::take_settlement(std::int32_t error, std::string_view body) {
  is_settling_ = false;
  out_.output_waits();
  std::unordered_map<std::int32_t, wire::applied_write> applied;
  if (error != 0 || !read_applied(body, applied)) {
    give_up_lost_writes("the connection was lost while the write was in flight, and no node knows its outcome");
    return release_answered();
  }
  std::size_t end_of_applied = 0;
  for (std::size_t i = 0; i < queue_.size(); ++i)
    if (applied.contains(queue_[i].lost_call)) end_of_applied = i + 1;
  bool has_failed = false;
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    auto& one = queue_[i];
    const auto call = std::exchange(one.lost_call, 0);
    if (!one.is_write() || one.answered || one.is_held()) continue;
    if (const auto found = applied.find(call); found != applied.end()) {
      one.reference = ++last_held_;
      held_.emplace(one.reference, held_reply{found->second.zxid, std::string(found->second.reply)});
    } else if (i < end_of_applied) {
      answer(one, code::not_applied, overtaken_write);
      has_failed = true;
    } else if (has_failed || (call != 0 && one.what == kind::write_once)) {
      answer(one, code::not_applied, has_failed ? behind_failed_write : write_not_sent_again);
      has_failed = true;
    } else {
      check_size(one);
    }
  }
  release_answered();
}

/// The node has neither applied the first request of the queue nor a write behind it, and closes the connection.
void machine::take_interrupted_call(std::int64_t now_ms) {
  for (std::size_t i = 0; i < queue_.size(); ++i) {
    auto& one = queue_[i];
    if (!one.changes_tree()) continue;
    one.call = 0;
    if (!one.answered) answer(one, code::not_applied, i == 0 ? wire::interrupted_call : behind_failed_write);
  }
  lose(now_ms, "the leader has failed during a call");
}

void machine::answer_held(request& write) {
  const auto entry = held_.extract(std::exchange(write.reference, 0));
  const auto& known = entry.mapped();
  write.answered = true;
  if (const auto who = std::exchange(write.who, nobody); who != nobody) out_.answer(who, {0, known.zxid, known.body});
}

void machine::release_answered() {
  while (queue_.size() != 0) {
    auto& first = queue_.front();
    if (first.is_held()) answer_held(first);
    if (!first.is_over()) return;
    queue_.pop_front();
  }
}

}  // namespace troupe::client
