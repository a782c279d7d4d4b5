/// Phase 1 of ZAB, discovery: a quorum promises a new epoch to the leader, which proves that its own history is the
/// newest of that quorum. In this order, with the paper's names:
///
///   learner: FollowerInfo (CEPOCH)   the last epoch that it promised, and where its log ends
///   leader:  LeaderInfo (NEWEPOCH)   an epoch later than all that a quorum promised
///   learner: AckEpoch (ACK-E)        "I follow no older epoch", with the epoch and the end of its own history
///
/// In the paper the leader then takes over the newest history of the quorum. Here the election has already chosen the
/// node that has it, so the leader only checks that this is true, and gives up if it is not.

#include <algorithm>
#include <utility>

#include "base/assertion.hpp"
#include "cluster/zab/leader.hpp"
#include "cluster/zab/learner.hpp"

namespace troupe::zab {

namespace {

/// The order in which ZAB compares histories: by the epoch of the last leader that synchronised them, then by length.
bool newer(epoch_t epoch, zxid_t last, epoch_t than_epoch, zxid_t than_last) {
  return epoch != than_epoch ? epoch > than_epoch : last > than_last;
}

}  // namespace

// ---- leader

void leader::on_follower_info(node_id from, const follower_info& info, std::int64_t now_ms, effects& fx) {
  if (info.accepted_epoch > max_epoch) return accuse(from, "its accepted epoch is out of range", fx);
  learner_progress learner;
  learner.id = from;
  learner.voter = self_.ensemble().votes(from);
  learner.accepted_epoch = info.accepted_epoch;
  learner.last = info.last;
  learner.heard_ms = now_ms;
  learner.progress_ms = now_ms;
  learners_[from] = learner;
  if (learner.voter) self_.epoch_floor = std::max(self_.epoch_floor, info.accepted_epoch);

  if (phase_ == phase::gathering) {
    self_.send(from, 0, ping{ping_serial_}, fx);  // a sign of life while it waits for the others
    return try_new_epoch(now_ms, fx);
  }
  // It promised a later leader, who failed, not to follow us. It could never come back if nobody led a later epoch.
  if (learner.voter && learner.accepted_epoch > epoch_)
    return self_.end("voter " + std::to_string(from) + " has accepted epoch " + std::to_string(learner.accepted_epoch) +
                     ", after ours");
  if (epoch_announced_)
    announce_epoch(fx);
  else
    self_.send(from, 0, ping{ping_serial_}, fx);
}

/// With CEPOCH of a quorum we know of every epoch that may have been established: any quorum shares a voter with ours.
/// The next epoch after all of them is new to everybody.
void leader::try_new_epoch(std::int64_t now_ms, effects& fx) {
  if (phase_ != phase::gathering || !quorum_of([](auto&) { return true; })) return;
  // The floor has what every voter told. Observers promise nothing to anybody, so theirs does not count.
  auto newest = std::max(self_.accepted_epoch, self_.epoch_floor);
  if (newest >= max_epoch) {
    fx.fatal = "epochs are used up: the ensemble has accepted epoch " + std::to_string(newest);
    return self_.end("epochs are used up");
  }
  epoch_ = newest + 1;
  // We are the first to promise it, on disk like everybody: after a restart we must not propose it a second time.
  self_.accepted_epoch = epoch_;
  self_.accepted_from = self_.id();
  accepted_token_ = self_.log.persist(set_accepted_epoch{epoch_}, now_ms, fx);
  phase_ = phase::persisting_epoch;
}

/// NEWEPOCH to all who have not had it.
void leader::announce_epoch(effects& fx) {
  assert_that(self_.durable(accepted_token_), "an epoch is proposed only once we would remember it ourselves",
              {{"epoch", epoch_}});
  epoch_announced_ = true;
  for (auto& [id, learner] : learners_) {
    if (learner.at != stage::informed) continue;
    learner.at = stage::epoch_sent;
    self_.send(id, epoch_, leader_info{!learner.voter}, fx);
  }
}

void leader::on_ack_epoch(learner_progress& learner, const ack_epoch& answer, std::int64_t now_ms, effects& fx) {
  if (learner.at != stage::epoch_sent) return accuse(learner.id, "its AckEpoch fits no LeaderInfo", fx);
  learner.at = stage::epoch_acked;
  learner.last = answer.last;
  learner.current_epoch = answer.current_epoch;
  learner.promised_before = answer.repeated;
  learner.lost = answer.lost;
  learner.copied = answer.copied;
  learner.outdated = answer.last < self_.reached.of(learner.id);
  learner.is_new = answer.is_new && !learner.outdated;
  learner.progress_ms = now_ms;
  if (learner.outdated && learner.current_epoch != 0)
    fx.log.push_back("node " + std::to_string(learner.id) + " runs on older data: its log ends at " +
                     hexadecimal(learner.last) + ", but it had acknowledged " +
                     hexadecimal(self_.reached.of(learner.id)));
  if (phase_ != phase::collecting_ack_epochs) return start_sync(learner, now_ms, fx);
  // Whoever has a newer history must lead (ZOOKEEPER-1154). Observers' epochs do not count (ZOOKEEPER-2959).
  if (learner.voter && !learner.promised_before &&
      newer(answer.current_epoch, answer.last, self_.current_epoch, self_.log.last()))
    return self_.end("voter " + std::to_string(learner.id) + " has a newer history");
  check_ack_epochs(now_ms, fx);
}

/// `to_us`: only a promise that was made to us counts. A voter that had accepted the epoch before may have promised it
/// to another prospective leader, and must not help two of them.
bool leader::acked_epoch(node_id id, promise made) const {
  if (id == self_.id()) return !self_.lost();
  auto* learner = find(id);
  if (!learner || learner->at != stage::epoch_acked || learner->lost) return false;
  return made == promise::to_anyone || !learner->promised_before;
}

bool leader::all_acked_epoch(promise made) const {
  auto& members = self_.ensemble().members;
  return std::all_of(members.begin(), members.end(),
                     [&](const member& m) { return !self_.ensemble().votes(m.id) || acked_epoch(m.id, made); });
}

bool leader::quorum_acked_epoch(promise made, forgetful_voters forgetful) const {
  const bool all_count = forgetful == forgetful_voters::counted;
  // Once we lead, our own acks count, and we may have forgotten a promise to the one who is not here.
  if (self_.copied && !all_count) return false;
  std::vector<node_id> ids;
  if (!self_.lost() && (all_count || self_.current_epoch > 0)) ids.push_back(self_.id());
  for (auto& [id, learner] : learners_)
    if (learner.voter && acked_epoch(id, made) && (all_count || !learner.forgetful())) ids.push_back(id);
  return self_.ensemble().quorum(ids);
}

/// Those who know that nobody ever asked them have forgotten nothing: a majority of them begins an ensemble, whoever else is
/// late. Had there been one before, somebody of it would have a newer history than we have, or all of its data would be gone.
bool leader::new_ones_acked_epoch(promise made) const {
  if (!self_.is_new()) return false;
  std::vector<node_id> ids{self_.id()};
  for (auto& [id, learner] : learners_)
    if (learner.voter && learner.is_new && learner.current_epoch == 0 && acked_epoch(id, made)) ids.push_back(id);
  return self_.ensemble().quorum(ids);
}

/// Every voter is here, and those who forgot what they had acknowledged are no quorum: whatever one had, somebody else of it
/// did not forget.
bool leader::enough_remember() const {
  std::vector<node_id> forgetful;
  if (self_.lost()) return false;
  if (self_.current_epoch == 0 || self_.copied) forgetful.push_back(self_.id());
  for (auto& member : self_.ensemble().members) {
    if (member.id == self_.id() || !self_.ensemble().votes(member.id)) continue;
    auto* learner = find(member.id);
    if (!learner || learner->at != stage::epoch_acked) return false;
    if (learner->promised_before && !learner->lost) return false;
    if (learner->forgetful()) forgetful.push_back(member.id);
  }
  return !self_.ensemble().quorum(forgetful);
}

/// The end of discovery: ACK-E of a quorum.
///
/// A blank voter was never synchronised: it is new, or its data were wiped. Nobody knows which: what it had acknowledged
/// and promised may be forgotten. So it counts only beside every other voter, one of whom then has what it forgot: an
/// acknowledged record was on another disk of the quorum too, and a promised epoch is on that leader's. Hence the first
/// start of an ensemble needs all its voters once, unless they know that they are new, and a wiped node never makes up a quorum in
/// the absence of another. The same holds for a voter that runs on older data, or may: its files are a copy, or its log had
/// reached further (voters_reach.hpp).
///
/// A voter that knows that it has lost what it had acknowledged (persistence/repair/healing.hpp) counts beside all others, too, but only
/// if those who lost or never had anything are no quorum: two of three could have lost the same record. Else whole voters
/// decide alone where an epoch begins, and any quorum of them has all that was committed. A leader of a release that does not
/// know AckEpoch.lost sees a promise that was made before, of a blank voter: that counts for nothing.
void leader::check_ack_epochs(std::int64_t now_ms, effects& fx) {
  if (phase_ != phase::collecting_ack_epochs || self_.ended) return;
  auto forgetful_beside_all = [&](promise made) {
    return all_acked_epoch(made) ? forgetful_voters::counted : forgetful_voters::left_out;
  };
  const bool all_are_here = all_acked_epoch(promise::to_us) || enough_remember();
  const bool begins = new_ones_acked_epoch(promise::to_us);
  if (!begins && !enough_remember() && !quorum_acked_epoch(promise::to_us, forgetful_beside_all(promise::to_us))) {
    // Some accepted this epoch before, perhaps from another prospective leader: the next attempt takes a later one.
    if (quorum_acked_epoch(promise::to_anyone, forgetful_beside_all(promise::to_anyone)) ||
        new_ones_acked_epoch(promise::to_anyone))
      return self_.end("epoch " + std::to_string(epoch_) + " had been accepted before");
    tell_of_forgetful(fx);
    tell_of_lost(fx);
    return;
  }
  // All of them have accepted this epoch: nobody can have promised a later one and lost that with its data.
  for (auto& [id, learner] : learners_)
    if (all_are_here || (begins && learner.is_new)) learner.witnessed = true;

  if (self_.lacks_what_is_committed(fx)) return;

  // Our history is the initial history of this epoch from now on. The disk takes the epoch after it, in the log's order.
  initial_history_last_ = self_.log.last();
  self_.current_epoch = epoch_;
  self_.copied = false;
  current_token_ = self_.log.persist(set_current_epoch{epoch_}, now_ms, fx);
  phase_ = phase::synchronizing;
  for (auto& [id, learner] : learners_)
    if (learner.at == stage::epoch_acked) start_sync(learner, now_ms, fx);
}

/// Those that are here would be a quorum, if all of them counted.
void leader::tell_of_forgetful(effects& fx) {
  if (!quorum_acked_epoch(promise::to_us, forgetful_voters::counted) || std::exchange(told_of_forgetful_, true)) return;
  std::string who = self_.copied ? std::to_string(self_.id()) : "";
  for (auto& [id, learner] : learners_)
    if (learner.voter && learner.current_epoch != 0 && learner.forgetful())
      who += (who.empty() ? "" : ", ") + std::to_string(id);
  if (who.empty())
    fx.log.push_back(
        "waiting for every voter: of those that came, some were never synchronised (a new or wiped data directory)");
  else
    fx.log.push_back("waiting for every voter: those with copied or older data (" + who +
                     ") may have forgotten what they acknowledged; bring back the others, or see `troupe recover`");
}

/// Those that are here would be a quorum, had they not lost their data: nobody but the operator can help.
void leader::tell_of_lost(effects& fx) {
  std::string who = self_.lost() ? std::to_string(self_.id()) : "";
  for (auto& [id, learner] : learners_)
    if (learner.voter && learner.lost) who += (who.empty() ? "" : ", ") + std::to_string(id);
  if (who.empty() || !quorum_of([](auto& learner) { return learner.at == stage::epoch_acked; })) return;
  if (std::exchange(told_of_lost_, true)) return;
  fx.log.push_back("no majority is whole: voters with lost data (" + who +
                   ") can't decide what was committed; bring back the others with their data, or see `troupe recover`");
}

// ---- learner

/// NEWEPOCH. We promise the epoch on disk before we say so.
void learner::on_leader_info(epoch_t epoch, bool votes, std::int64_t now_ms, effects& fx) {
  if (at_ != stage::informed || epoch == 0 || epoch > max_epoch)
    return leave("its LeaderInfo fits no FollowerInfo", fx);
  // An observer's promise is part of no quorum, so it may go back to an older leader than one it once met; but not to
  // one that lacks what is committed here, which may be of an epoch whose synchronisation never came to its end.
  auto oldest = votes ? self_.accepted_epoch : std::max(self_.current_epoch, epoch_of(self_.log.committed()));
  if (epoch < oldest)
    return leave("its epoch " + std::to_string(epoch) + " is older than " + std::to_string(oldest), fx);
  epoch_ = epoch;
  at_ = stage::promising;
  promised_ms_ = now_ms;
  if (epoch > self_.accepted_epoch) {
    self_.accepted_epoch = epoch;
    self_.accepted_from = leader_;
    accepted_token_ = self_.log.persist(set_accepted_epoch{epoch}, now_ms, fx);
  } else {
    // A leader takes an epoch once only; to accept it again from the same one is the same promise.
    promised_before_ = epoch < self_.accepted_epoch || self_.accepted_from != leader_;
    accepted_token_ = self_.log.issued();
  }
  on_durable(now_ms, fx);
}

/// One that has lost its data is of no use in discovery, and speaks when that should be over. To a leader of the first release
/// its promise looks like one that was made before: if it were the last of all voters to answer, that leader would at once
/// begin another epoch, again and again.
void learner::maybe_ack_epoch(std::int64_t now_ms, effects& fx) {
  if (at_ != stage::promising || !self_.durable(accepted_token_)) return;
  if (self_.lost() && now_ms - promised_ms_ < 2 * self_.settings.ping_ms) return;
  send_ack_epoch(fx);
}

/// ACK-E, with what the leader compares to its own history and then synchronises us from.
void learner::send_ack_epoch(effects& fx) {
  assert_that(self_.accepted_epoch >= epoch_, "a learner promises an epoch before it acknowledges it",
              {{"accepted", self_.accepted_epoch}, {"acknowledged", epoch_}});
  at_ = stage::synchronizing;
  const bool lost = self_.lost();
  self_.send(leader_, epoch_,
             ack_epoch{self_.current_epoch, self_.log.last(), promised_before_ || lost, lost && !promised_before_,
                       self_.is_new(), self_.copied},
             fx);
}

}  // namespace troupe::zab
