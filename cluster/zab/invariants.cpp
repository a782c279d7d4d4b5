#include "cluster/zab/invariants.hpp"

#include "base/assertion.hpp"
#include "cluster/zab/leader.hpp"
#include "cluster/zab/learner.hpp"

namespace troupe::zab {

void invariants::check(const peer_state& self, const leader* leading, const learner* learning) {
  check_epochs(self);
  check_log(self.log);
  check_role(self, leading, learning);
  if (leading) check_leader(self, *leading);
  if (learning) check_learner(self, *learning);
}

void invariants::check_epochs(const peer_state& self) {
  assert_that(self.current_epoch <= self.accepted_epoch, "nobody is in an epoch that it has not accepted",
              {{"current", self.current_epoch}, {"accepted", self.accepted_epoch}});
  assert_that(epoch_of(self.log.last()) <= self.accepted_epoch, "no record is of an epoch that was not accepted",
              {{"end of the log", self.log.last()}, {"accepted", self.accepted_epoch}});
  assert_that(self.accepted_epoch >= accepted_epoch_ && self.current_epoch >= current_epoch_, "epochs only grow",
              {{"accepted", self.accepted_epoch},
               {"accepted before", accepted_epoch_},
               {"current", self.current_epoch},
               {"current before", current_epoch_}});
  accepted_epoch_ = self.accepted_epoch;
  current_epoch_ = self.current_epoch;
}

void invariants::check_log(const log_window& log) {
  assert_that(log.durable_ <= log.last_, "no more is on disk than was appended",
              {{"on disk", log.durable_}, {"appended", log.last_}});
  assert_that(!log.pending_.empty() || log.durable_ == log.last_, "a log with nothing under way is on disk as a whole",
              {{"on disk", log.durable_}, {"appended", log.last_}});
  assert_that((log.window_.empty() ? log.window_after_ : log.window_.back().zxid) == log.last_,
              "the window reaches to the end of the log", {{"end of the log", log.last_}});
  assert_that(log.delivered_ <= log.committed_, "only what is committed is delivered",
              {{"delivered", log.delivered_}, {"committed", log.committed_}});
  assert_that(log.committed_ >= committed_ && log.delivered_ >= delivered_, "nothing that was decided is taken back",
              {{"committed", log.committed_},
               {"committed before", committed_},
               {"delivered", log.delivered_},
               {"delivered before", delivered_}});
  committed_ = log.committed_;
  delivered_ = log.delivered_;
}

void invariants::check_role(const peer_state& self, const leader* leading, const learner* learning) {
  assert_that(!leading || !learning, "a node is on one side at a time", {});
  auto role = leading && leading->phase_ == leader::phase::serving     ? commit::role::leading
              : learning && learning->at_ == learner::stage::following ? commit::role::following
                                                                       : commit::role::looking;
  assert_that(self.role == role, "the commit processor is told what role the node has",
              {{"told", static_cast<int>(self.role)}, {"role", static_cast<int>(role)}});
}

void invariants::check_leader(const peer_state& self, const leader& leading) {
  using phase = leader::phase;
  if (leading.phase_ == phase::gathering) return;
  assert_that(self.accepted_epoch == leading.epoch_, "a leader has promised no epoch after its own",
              {{"accepted", self.accepted_epoch}, {"epoch", leading.epoch_}});
  assert_that(
      (self.current_epoch == leading.epoch_) == (leading.phase_ >= phase::synchronizing),
      "a leader enters its epoch when a quorum has promised it",
      {{"current", self.current_epoch}, {"epoch", leading.epoch_}, {"phase", static_cast<int>(leading.phase_)}});
  if (leading.established_)
    assert_that(self.log.committed() >= leading.initial_history_last_ && self.log.committed() <= self.log.last(),
                "an established leader has committed the initial history, and nothing that it lacks",
                {{"committed", self.log.committed()},
                 {"end of the initial history", leading.initial_history_last_},
                 {"end of the log", self.log.last()}});
  if (leading.phase_ == phase::serving) {
    auto last = counter_of(leading.assigned_) == 0 ? leading.initial_history_last_ : leading.assigned_;
    assert_that(leading.established_ && self.log.last() == last, "each zxid that a leader gives out is in its log",
                {{"given out", last}, {"end of the log", self.log.last()}});
  }
  check_learners_of(self, leading);
}

void invariants::check_learners_of(const peer_state& self, const leader& leading) {
  using stage = learner_progress::stage;
  for (auto& [id, learner] : leading.learners_) {
    assert_that(learner.at < stage::finding_place || leading.phase_ >= leader::phase::synchronizing,
                "nobody is synchronised before the initial history is known", {{"learner", id}});
    assert_that(learner.confirmed_ping <= learner.answered_ping && learner.answered_ping <= leading.ping_serial_,
                "only pings that were sent are answered",
                {{"learner", id}, {"answered", learner.answered_ping}, {"sent", leading.ping_serial_}});
    assert_that(!learner.up_to_date || (learner.at == stage::synced && leading.phase_ == leader::phase::serving),
                "only synchronised learners of a serving leader serve", {{"learner", id}});
    if (learner.at < stage::streaming) continue;
    assert_that(
        learner.acked <= learner.sent && learner.sent <= self.log.last(),
        "a learner acks what it was sent, and is sent what we have",
        {{"learner", id}, {"acked", learner.acked}, {"sent", learner.sent}, {"end of the log", self.log.last()}});
    assert_that(learner.at == stage::streaming || learner.sent == self.log.last(),
                "from NewLeader on a learner is sent every proposal",
                {{"learner", id}, {"sent", learner.sent}, {"end of the log", self.log.last()}});
  }
}

void invariants::check_learner(const peer_state& self, const learner& learning) {
  using stage = learner::stage;
  if (learning.at_ >= stage::promising)
    assert_that(learning.epoch_ > 0 && self.accepted_epoch >= learning.epoch_,
                "a learner has accepted its leader's epoch",
                {{"accepted", self.accepted_epoch}, {"epoch", learning.epoch_}});
  assert_that(learning.acked_ == 0 || (learning.in_order_ && learning.acked_ <= self.log.durable()),
              "a learner acks what is on its disk", {{"acked", learning.acked_}, {"on disk", self.log.durable()}});
  if (learning.at_ < stage::persisting_history) return;
  assert_that(self.current_epoch == learning.epoch_, "a learner enters the epoch with NewLeader",
              {{"current", self.current_epoch}, {"epoch", learning.epoch_}});
  assert_that(self.log.committed() <= self.log.last(), "a learner with the whole history has all that is committed",
              {{"committed", self.log.committed()}, {"end of the log", self.log.last()}});
  if (learning.at_ == stage::following)
    assert_that(self.log.delivered() >= *learning.up_to_date_,
                "a learner serves when it has delivered what UpToDate told of",
                {{"delivered", self.log.delivered()}, {"told of", *learning.up_to_date_}});
}

void invariants::check(const election_view& voting) {
  using state = notification::state_t;
  assert_that(voting.round >= election_round_, "the rounds of elections only grow",
              {{"round", voting.round}, {"before", election_round_}});
  election_round_ = voting.round;
  assert_that(
      voting.vote.leader != voting.self || voting.vote.state != state::looking || voting.ensemble.may_lead(voting.self),
      "nobody is a candidate who has no vote", {{"vote", voting.vote.leader}});
  assert_that(voting.vote.state != state::leading || voting.vote.leader == voting.self,
              "whoever leads was elected itself", {{"vote", voting.vote.leader}, {"self", voting.self}});
  assert_that(voting.vote.state != state::looking || voting.vote.round == voting.round,
              "a vote is of the round that goes on", {{"vote", voting.vote.round}, {"round", voting.round}});
}

}  // namespace troupe::zab
