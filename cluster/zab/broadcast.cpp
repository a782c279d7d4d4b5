/// Phase 3 of ZAB, broadcast, with the paper's names: the leader sends its records as Proposals (PROPOSE), learners
/// acknowledge what is on their disks (ACK), cumulatively, and what a quorum has on disk is committed (COMMIT) and
/// delivered, in the order of zxids. Learners forward what their clients write to the leader, and get its Replies.

#include <algorithm>

#include "base/assertion.hpp"
#include "cluster/zab/leader.hpp"
#include "cluster/zab/learner.hpp"
#include "cluster/zab/quorum_position.hpp"

namespace troupe::zab {

namespace {

// What goes into one frame of replies: together far from what peers take, whatever the first one is.
constexpr std::size_t max_replies = 256;
constexpr std::size_t small_reply_bytes = std::size_t{64} << 10;

/// Of one frame of requests, or one request alone: peers cut a link on which a frame is too large.
constexpr std::size_t max_requests_bytes = std::size_t{1} << 20;

/// In a frame, about.
std::size_t bytes_of(const commit::forwarded_request& request) {
  auto bytes = request.body.size() + 72;
  if (!request.creds) return bytes;
  for (auto& credential : *request.creds) bytes += credential.scheme.size() + credential.name.size() + 32;
  return bytes;
}

}  // namespace

// ---- leader: PROPOSE

std::size_t leader::pending() const {
  if (phase_ != phase::serving) return 0;
  return static_cast<std::size_t>(assigned_ - std::max(self_.log.committed(), make_zxid(epoch_, 0)));
}

bool leader::has_batch_in_flight() const {
  const auto unsynced = assigned_ - std::max(self_.log.durable(), make_zxid(epoch_, 0));
  return pending() != 0 && (pacing_.waits_for_commit() || pacing_.waits_for_sync(unsynced));
}

/// Gives each transaction the next zxid, and puts what leaves none into its place between them.
void leader::submit(std::vector<commit::prepared> list, std::int64_t now_ms, effects& fx) {
  if (phase_ != phase::serving || heir_ != 0) return;  // its preparer will hear that we look
  log_records records;
  records.reserve(list.size());
  std::size_t bytes = 0;
  std::vector<node_id> ping_origins;
  for (auto& next : list) {
    auto* origin = find(next.origin);
    if (next.hand_over_to != 0) {
      propose(std::move(records), now_ms, fx);
      records.clear();
      if (hand_over(next.hand_over_to, fx)) return;
      next.reply.error = zk::err::new_config_no_quorum;
    }
    if (next.txn.empty()) {
      next.reply.after = counter_of(assigned_) == 0 ? initial_history_last_ : assigned_;
      if (origin) origin->awaited = next.reply.after;
      if (!next.confirm || is_quorum_with(next.origin)) {
        answer_origin(next.origin, std::move(next.reply), fx);
        continue;
      }
      if (ping_origins.empty()) ++ping_serial_;
      if (std::ranges::count(ping_origins, next.origin) == 0) ping_origins.push_back(next.origin);
      unconfirmed_.push_back({ping_serial_, next.origin, std::move(next.reply)});
      send_unconfirmed(unconfirmed_.back(), fx);
      continue;
    }
    if (counter_of(assigned_) >= self_.settings.max_counter) {  // a new epoch starts the counter anew (ZOOKEEPER-1277)
      propose(std::move(records), now_ms, fx);
      return self_.end("the zxid counter of epoch " + std::to_string(epoch_) + " is used up");
    }
    // What follows was prepared on top of the change, so only the end of this leadership can drop the change.
    if (begins_change_without_quorum(next)) {
      propose(std::move(records), now_ms, fx);
      return self_.end("a membership change is dropped, because no quorum of its voters is in sync any more");
    }
    if (bytes + next.txn.size() > self_.settings.chunk_bytes && !records.empty()) {
      propose(std::move(records), now_ms, fx);
      records.clear();
      bytes = 0;
    }
    bytes += next.txn.size();
    records.push_back({++assigned_, std::move(next.txn)});
    if (origin) origin->awaited = assigned_;
  }
  propose(std::move(records), now_ms, fx);
  report_progress(ping_origins, fx);
  if (ping_origins.empty()) return;
  std::erase_if(ping_origins, [this](node_id id) { return find(id) == nullptr; });
  send_pings(now_ms, fx, std::move(ping_origins));
}

void leader::propose(log_records records, std::int64_t now_ms, effects& fx) {
  if (records.empty()) return;
  assert_that(follows(self_.log.last(), records.front().zxid) && epoch_of(records.front().zxid) == epoch_,
              "a leader proposes in its own epoch, without a hole",
              {{"epoch", epoch_}, {"proposed", records.front().zxid}, {"end of the log", self_.log.last()}});
  if (self_.append(records, now_ms, fx)) on_members();
  auto commit = self_.log.committed();
  const auto origins = origins_from(records.front().zxid);
  bool same = false;
  for (auto& [id, learner] : learners_) {
    if (learner.copied_ms) learner.gained_bytes -= static_cast<std::int64_t>(diff_bytes(records));
    if (learner.at < stage::new_leader_sent) continue;  // stream() takes it from our log, in its place
    if (learner.acked >= learner.sent) learner.progress_ms = now_ms;
    learner.sent = records.back().zxid;
    self_.send(id, epoch_, proposals{records, commit, origins}, fx, same);
    same = true;
  }
}

// ---- leader: ACK and COMMIT

void leader::on_ack(learner_progress& learner, zxid_t zxid, std::int64_t now_ms, effects& fx) {
  if (learner.at < stage::streaming)
    return drop(learner.id, "it sent an acknowledgement before synchronization began", fx);
  if (zxid > learner.sent) return accuse(learner.id, "it acks " + std::to_string(zxid) + ", which it was not sent", fx);
  if (zxid < learner.acked) return;
  learner.progress_ms = now_ms;  // also by one that comes again: a long proposal is arriving
  if (zxid == learner.acked) return;
  learner.acked = zxid;
  if (learner.at == stage::synced) return maybe_commit(fx);
  if (learner.at != stage::streaming) return;
  while (!learner.in_flight.empty() && learner.in_flight.front().last <= zxid) {
    learner.in_flight_bytes -= learner.in_flight.front().bytes;
    learner.in_flight.pop_front();
  }
  stream(learner, now_ms, fx);
}

/// The highest zxid that voters with more than half of all weight have on disk, as a prefix of our history; 0: there is
/// none. Learners count only once they are synchronised: until then their acks may be of records that they truncate.
zxid_t leader::durable_on_quorum() const {
  std::vector<voter_position<zxid_t>> logs;
  for (auto& member : self_.ensemble().members) {
    if (!self_.ensemble().votes(member.id)) continue;
    if (member.id == self_.id())
      logs.push_back({self_.log.durable(), member.id});  // our own disk votes like any other
    else if (auto* learner = find(member.id); learner && learner->at == stage::synced)
      logs.push_back({learner->acked, member.id});
  }
  return quorum_position(std::move(logs), [this](const auto& ids) { return has_bound_quorum(ids); });
}

void leader::maybe_commit(effects& fx) {
  if (!established_ || self_.ended) return;
  auto decided = durable_on_quorum();
  if (decided <= self_.log.committed()) return;
  assert_that(decided >= initial_history_last_ && decided <= self_.log.last(),
              "only the initial history and records of our own epoch are committed",
              {{"decided", decided},
               {"end of the initial history", initial_history_last_},
               {"end of the log", self_.log.last()}});
  const bool members_were_settled = self_.members.settled();
  self_.commit(decided, fx);
  release_overtaken(fx);
  self_.log.deliver(fx);
  for (auto& [id, learner] : learners_) {
    if (learner.at < stage::new_leader_sent) continue;
    if (auto* open = last_message<commit_up_to>(id, fx))
      open->commit = decided;
    else
      self_.send(id, epoch_, commit_up_to{decided}, fx);
  }
  send_up_to_date(fx);
  conclude_member_change(fx);
  if (!members_were_settled) maybe_commit(fx);  // The acknowledgements of a replacement may count now.
}

// ---- leader: requests of other nodes' clients, and answers

void leader::on_requests(learner_progress& learner, requests body, effects& fx) {
  if (!learner.up_to_date) return accuse(learner.id, "it forwards requests before it is up to date", fx);
  fx.local.push_back(forwarded{learner.id, std::move(body.list)});
}

void leader::answer_origin(node_id origin, commit::reply_only reply, effects& fx, std::uint64_t awaited_ping) {
  if (origin == self_.id()) {
    auto* open = fx.local.empty() ? nullptr : std::get_if<answer>(&fx.local.back());
    if (!open) open = &std::get<answer>(fx.local.emplace_back(answer{}));
    open->replies.push_back(std::move(reply));
    return;
  }
  auto* learner = find(origin);
  if (!learner || !learner->up_to_date) return;  // gone, and with it the client's connection
  auto* open = last_message<replies>(origin, fx);
  if (open && open->awaited_ping == awaited_ping && open->list.size() < max_replies &&
      reply.body.size() <= small_reply_bytes)
    open->list.push_back(std::move(reply));
  else
    self_.send(origin, epoch_, replies{{std::move(reply)}, awaited_ping}, fx);
}

void leader::release_first(effects& fx) {
  auto first = std::move(unconfirmed_.front());
  unconfirmed_.pop_front();
  if (first.origin == self_.id()) return answer_origin(first.origin, std::move(first.reply), fx);
  const auto* learner = find(first.origin);
  if (!learner || !learner->up_to_date) return;
  if (auto* open = last_message<confirmed>(first.origin, fx))
    open->ping = first.ping_serial;
  else
    self_.send(first.origin, epoch_, confirmed{first.ping_serial}, fx);
}

/// A sync is answered once a quorum has answered a ping that was sent after it: only then do we know that no later
/// leader could have committed anything before.
void leader::release_confirmed(effects& fx) {
  while (!unconfirmed_.empty()) {
    auto& first = unconfirmed_.front();
    const bool is_confirmed = quorum_of(
        [&](auto& learner) { return learner.at == stage::synced && learner.confirmed_ping >= first.ping_serial; });
    if (!is_confirmed) return;
    release_first(fx);
  }
}

/// A quorum has just acked what was proposed after these: that confirms our leadership as well as a ping does. They go
/// before the commit, so that an outcome is told as of its own place in the order, and shows nothing that came later.
void leader::release_overtaken(effects& fx) {
  while (!unconfirmed_.empty() && unconfirmed_.front().reply.after < self_.log.committed()) release_first(fx);
}

// ---- learner

/// PROPOSE, and the DIFF of phase 2, which comes in the same form.
void learner::on_proposals(proposals body, std::int64_t now_ms, effects& fx) {
  if (at_ == stage::truncating || at_ == stage::installing)
    return refuse("it sent proposals during a truncation or a checkpoint transfer", fx);
  auto last = self_.log.last();
  for (auto& record : body.records) {
    if (!follows(last, record.zxid) || epoch_of(record.zxid) > epoch_ || record.payload.empty())
      return refuse("its proposal " + std::to_string(record.zxid) + " does not follow " + std::to_string(last), fx);
    last = record.zxid;
  }
  if (at_ == stage::synchronizing) join_progress_.on_records(body, now_ms, fx);
  in_order_ = true;
  self_.append(body.records, now_ms, fx);
  on_commit(body.commit, fx);
  if (at_ != stage::following) return;
  // The disk catches up in one write, which must fit on its volume. The lag can outgrow that room before the next tick, so it is
  // checked here. A node that has left gets the remaining transactions in small parts when it rejoins.
  if (const auto lag_bytes = self_.log.lag_bytes(); lag_bytes > self_.own_health.log_lag_bytes)
    return self_.end("the disk of this node lags " + std::to_string(lag_bytes >> 20) +
                     " MiB behind the ensemble, and has little room for the transaction log; free space on that disk");
  for (const auto origin : body.origins) awaited_by_[origin] = last;
  if (self_.commit_wait.is_long()) return fx.proposed.push_back({last, {}});
  fx.proposed.insert(fx.proposed.end(), std::make_move_iterator(body.records.begin()),
                     std::make_move_iterator(body.records.end()));
}

void learner::on_commit(zxid_t up_to, effects& fx) {
  // During the DIFF the leader's commits run ahead of what it has sent us; from NewLeader on they cannot.
  if (at_ >= stage::persisting_history && up_to > self_.log.last())
    return refuse("it commits " + std::to_string(up_to) + ", which it never proposed to this node", fx);
  release_replies(up_to, fx);
  self_.commit(up_to, fx);
  self_.log.deliver(fx);
  maybe_serve(fx);
}

/// ACK: everything up to here is on our disk.
void learner::send_ack(effects& fx) {
  auto durable = self_.log.durable();
  if (!in_order_ || durable <= acked_) return;
  acked_ = durable;
  if (auto* open = last_message<ack>(leader_, fx))
    open->last = durable;
  else
    self_.send(leader_, epoch_, ack{durable}, fx);
}

/// COMMIT-LD has come, and everything that was committed when it was sent is delivered: we serve.
void learner::maybe_serve(effects& fx) {
  if (at_ != stage::synced || !up_to_date_ || self_.ended || self_.log.delivered() < *up_to_date_) return;
  at_ = stage::following;
  fx.log.push_back("following " + std::to_string(leader_) + " in epoch " + std::to_string(epoch_));
  self_.set_role(commit::role::following, epoch_, leader_, fx);
}

void learner::forward(std::vector<commit::forwarded_request> list, effects& fx) {
  if (at_ != stage::following || list.empty()) return;
  auto* open = last_message<requests>(leader_, fx);
  std::size_t bytes = 0;
  if (open)
    for (auto& request : open->list) bytes += bytes_of(request);
  for (auto& request : list) {
    auto size = bytes_of(request);
    if (!open || bytes + size > max_requests_bytes) {
      self_.send(leader_, epoch_, requests{}, fx);
      open = &std::get<requests>(fx.send.back().what.body);
      bytes = 0;
    }
    open->list.push_back(std::move(request));
    bytes += size;
  }
}

}  // namespace troupe::zab
