#include "cluster/zab/introductions.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "base/hex.hpp"
#include "cluster/members/history_relation.hpp"

namespace troupe::zab {

namespace {

/// A node of another ensemble calls again about once a second.
constexpr std::int64_t foreign_warning_interval_ms = 30'000;
/// A fork that has not called for so long has been stopped.
constexpr std::int64_t fork_memory_ms = 5'000;

zxid_t last_committed_zxid(const member_history& history) {
  const auto* record = history.last_committed();
  return record ? record->zxid : 0;
}

bool lists_single_node(const membership& ensemble, const membership& single) {
  return lone_member(single) != 0 && !ensemble.is_single() && ensemble.find(lone_member(single)) != nullptr;
}

/// A stray is a wiped member of `ensemble` that nobody reached in time, and that has bootstrapped an ensemble by itself. A real
/// single node can look the same, so this only tells a node without data whom to follow.
bool is_stray_of(const membership& single, const membership& ensemble) {
  return single.is_provisional() && lists_single_node(ensemble, single);
}

}  // namespace

introductions::introductions(peer_state& self) : self_(self), announced_(last_committed_zxid(self.members)) {}

void introductions::on_link_up(node_id peer, effects& fx) const {
  const bool has_identity = self_.members.committed_identity().id != 0;
  auto tree = tree_for(peer);
  if (tree || (!has_identity && self_.log.last() != 0))
    self_.send(peer, 0, pong{.touched = {}, .digest_zxid = self_.log.last(), .tree = std::move(tree)}, fx);
  if (has_identity)
    self_.send(peer, 0,
               introduction{*self_.members.last_committed(), self_.role != commit::role::looking, self_.epochs,
                            self_.members.is_moving()},
               fx);
}

void introductions::on_link_down(node_id peer, effects& fx) {
  // The peer may have yielded its tree, and then the ensemble that it announced does not exist any more.
  // The announcement of any other ensemble still holds, and its members would not repeat it.
  const auto own = own_ensembles_.extract(peer);
  const bool is_announced = !own.empty() && own.mapped() == self_.ensemble().identity.id;
  if (is_announced && self_.log.last() == 0 && self_.members.forget_announcement()) fx.members = self_.members.now();
  rivals_.reset(peer);
}

/// Only this node's own configuration file can put its data in question.
bool introductions::is_to_form_ensemble_with(node_id peer) const {
  const membership file{self_.settings.file};
  return file.votes(peer) && !file.quorum({self_.id()});
}

std::optional<own_tree> introductions::tree_for(node_id peer) const {
  if (!self_.last_write || self_.log.last() == 0 || !is_to_form_ensemble_with(peer)) return std::nullopt;
  const auto& logged = self_.members.logged();
  // An unused node may have grown by the empty machines before the one with the data has started.
  const auto has_no_vote_yet = [&](const member& one) { return !one.observer && !logged.votes(one.id); };
  const bool has_grown =
      logged.version != 0 && self_.last_write == 0 && std::ranges::any_of(self_.settings.file, has_no_vote_yet);
  if (has_grown || lone_member(logged) != 0 || self_.has_unshared_history())
    return own_tree{logged.identity.id, has_grown,         self_.current_epoch,
                    self_.log.last(),   *self_.last_write, self_.logged_epochs()};
  if (!self_.at_origin() || self_.last_write == 0) return std::nullopt;
  // Imported data is a checkpoint only. It has not run here, so it is described without an epoch.
  return own_tree{.last = self_.log.last(), .last_write = *self_.last_write};
}

introductions::outcome introductions::on_notice_of_data(node_id from, const pong& notice, std::int64_t now_ms,
                                                        effects& fx) {
  own_ensembles_.erase(from);
  if (notice.tree && notice.tree->ensemble_id != 0) own_ensembles_[from] = notice.tree->ensemble_id;
  if (self_.current_epoch == 0 && self_.log.last() == 0 &&
      !std::exchange(self_.saw_other_data_in, self_.current_epoch).has_value())
    fx.log.push_back("node " + std::to_string(from) + " has data, so this node does not bootstrap an ensemble");
  const auto ours = tree_for(from);
  // A node that has only run standalone sends no introduction, so only this tells the operator why it stays out.
  const bool ran_standalone = notice.tree && notice.tree->ensemble_id == 0 && notice.tree->current_epoch != 0;
  if (!ours && ran_standalone && serves_written_tree() &&
      notice.tree->last_write > last_common_zxid(self_.epochs, notice.tree->epochs))
    note_refusal(from, outcome::forked, now_ms);
  if (!ours || !notice.tree) return outcome::nothing_new;
  const auto verdict = compare_trees(self_.id(), *ours, from, *notice.tree);
  if (verdict == tree_verdict::theirs_yields) return outcome::peer_yields;
  if (verdict == tree_verdict::ours_yields) {
    yield_tree(from, fx);
    return outcome::data_is_obsolete;
  }
  if (verdict == tree_verdict::rivals && !rivals_.test(from)) {
    rivals_.set(from);
    fx.warnings.push_back("this node and node " + std::to_string(from) +
                          " have each run alone, and each has writes of clients that the other lacks. They form no "
                          "ensemble until you choose one tree: `troupe status` has the commands");
  }
  return outcome::nothing_new;
}

/// An unused ensemble must not advise a resync of the node that may have the real data.
bool introductions::serves_written_tree() const { return self_.role != commit::role::looking && self_.last_write != 0; }

void introductions::yield_tree(node_id from, effects& fx) const {
  fx.fatal = "this node has run alone up to zxid " + to_hex(self_.log.last()) +
             ", but no client wrote anything that node " + std::to_string(from) +
             " lacks. The node moves its data to the folder `damaged` of its data directory, and restarts without data";
  fx.resyncs = true;
}

void introductions::announce_commit(std::int64_t now_ms, effects& fx) {
  const auto committed = last_committed_zxid(self_.members);
  if (std::exchange(announced_, committed) == committed || self_.members.committed_identity().id == 0) return;
  self_.keep_members_of_log(now_ms, fx);
  introduce_to_all(fx);
}

void introductions::on_role_ended(effects& fx) {
  std::erase_if(refused_, [](const auto& one) { return !one.second.is_fork; });
  if (!self_.epochs.empty()) introduce_to_all(fx);
}

std::vector<node_id> introductions::forks(std::int64_t now_ms) const {
  std::vector<node_id> ids;
  for (const auto& [id, one] : refused_)
    if (one.is_fork && now_ms - one.last_ms <= fork_memory_ms) ids.push_back(id);
  return ids;
}

void introductions::note_refusal(node_id peer, outcome why, std::int64_t now_ms) {
  auto& one = refused_.try_emplace(peer, refusal{now_ms}).first->second;
  one.last_ms = now_ms;
  // A deposed leader does not last that long.
  one.is_fork = why == outcome::forked || now_ms - one.first_ms > self_.settings.sync_timeout_ms;
}

void introductions::introduce_to_all(effects& fx) const {
  for (std::size_t peer = 1; peer < self_.links.size(); ++peer)
    if (self_.links.test(peer)) on_link_up(static_cast<node_id>(peer), fx);
}

introductions::outcome introductions::on_introduction(node_id from, const introduction& said, std::int64_t now_ms,
                                                      effects& fx) {
  const auto theirs = members::read_members(said.members).value().members;  // decode_message has checked the record
  const auto result = must_hear_others(theirs, now_ms) ? outcome::premature : judge(from, said, theirs);
  if (result == outcome::forked && is_unused_copy(from, said)) {
    yield_tree(from, fx);
    return outcome::data_is_obsolete;
  }
  if (!is_refusal(result)) on_accepted(from);
  switch (result) {
    case outcome::nothing_new:
      if (theirs.identity.id == self_.members.committed_identity().id) self_.members.peer_committed(said.members.zxid);
      break;
    case outcome::members_announced:
      if (self_.members.lacks_announced() && is_stray_of(self_.ensemble(), theirs))
        exposed_stray_ = self_.ensemble().members.front().id;
      if (said.moving && self_.current_epoch == 0) self_.members.join_move(theirs);
      self_.members.announced(said.members.zxid, theirs);
      fx.members = self_.members.now();
      fx.log.push_back("node " + std::to_string(from) + " announced the members of ensemble " + theirs.identity.text() +
                       ": " + ids_text(theirs));
      break;
    case outcome::foreign:
      warn_of_foreign(from, theirs.identity, now_ms, fx);
      // The handshake lets such a node pass, so only this tells the operator why it stays out.
      if (serves_written_tree() && lists_single_node(self_.ensemble(), theirs))
        note_refusal(from, outcome::forked, now_ms);
      break;
    case outcome::peer_yields:
      break;
    case outcome::forked:
    case outcome::ahead_of_leader:
      note_refusal(from, result, now_ms);
      break;
    case outcome::premature:
      fx.log.push_back("waiting for the other nodes in `members` before joining the single node " + ids_text(theirs));
      break;
    case outcome::data_is_obsolete:
      give_up_data(from, theirs, fx);
      break;
  }
  return result;
}

introductions::outcome introductions::judge(node_id from, const introduction& said, const membership& theirs) const {
  const auto zxid = said.members.zxid;
  const bool serving = said.serving;
  const auto& history = self_.members;
  const auto& ours = history.logged();
  const bool same_ensemble = ours.identity.id == theirs.identity.id;
  if (!same_ensemble && history.committed_identity().id != 0)
    return serving && gives_way_to(from, theirs) ? outcome::data_is_obsolete : outcome::foreign;
  if (history.lacks_announced() && is_stray_of(theirs, history.now())) return outcome::foreign;
  if (!same_ensemble && cannot_join(theirs)) return outcome::foreign;
  if (const auto conflict = same_ensemble ? find_conflict(said, theirs) : std::nullopt) return *conflict;
  if (zxid <= history.logged_zxid()) return outcome::nothing_new;
  // A follower hears of the members from its leader, and not from a node that has no quorum behind it. Without an identity it
  // may have bootstrapped after the loss of its disk, and must not become the next leader of that node.
  if (self_.role == commit::role::following && !serving && ours.identity.id != 0) return outcome::nothing_new;

  if (history.lacks_announced()) {
    const bool same_as_announced = history.now().identity.id == theirs.identity.id;
    const bool supersedes =
        same_as_announced ? zxid > history.announced_zxid() : serving || is_stray_of(history.now(), theirs);
    return supersedes ? outcome::members_announced : outcome::nothing_new;
  }
  return outcome::members_announced;
}

/// For another ensemble that serves. A node keeps writes that only it has, unless it is a clone that its original calls.
bool introductions::gives_way_to(node_id from, const membership& ensemble) const {
  const auto& ours = self_.members.logged();
  if (!lists_single_node(ensemble, ours)) return false;
  if (self_.last_write == 0 && is_to_form_ensemble_with(from)) return true;
  // A copy that is not a member may be the single node itself, under a new id.
  const bool has_only_followed = ours.find(self_.id()) == nullptr && !self_.copied;
  return ours.is_provisional() &&
         (self_.last_write == 0 || has_only_followed || ours.identity.history().descends_from(ensemble.identity.id));
}

/// For a fork: the node was seeded from a single node, and has run on that copy before it got its own id.
bool introductions::is_unused_copy(node_id from, const introduction& said) const {
  const auto& ours = self_.members.logged();
  return ours.is_single() && ours.find(self_.id()) == nullptr && is_to_form_ensemble_with(from) && self_.last_write &&
         *self_.last_write <= last_common_zxid(self_.epochs, said.epochs);
}

/// For a peer with the id of our own ensemble.
std::optional<introductions::outcome> introductions::find_conflict(const introduction& said,
                                                                   const membership& theirs) const {
  const bool leads = self_.role == commit::role::leading;
  const bool lacks_record = said.members.zxid > self_.members.logged_zxid();
  // Nothing is committed without a node that decides alone, so its data is from before the ensemble grew.
  if (lacks_record && decides_alone() && (said.serving || !leads)) return outcome::data_is_obsolete;
  const auto identity = theirs.identity.history();
  if (conflicts(relate({identity, self_.epochs}, {identity, said.epochs}))) return outcome::forked;
  // This also holds below feature level 7, where no epoch has an id.
  if (lacks_record && self_.committed_here() >= said.members.zxid) return outcome::forked;
  if (!leads) return std::nullopt;
  const auto their_last = said.epochs.last();
  if (lacks_record || their_last > self_.log.last()) return outcome::ahead_of_leader;
  return std::nullopt;
}

/// For a node without a committed identity: it is empty, it lags behind the founding record, or its data is from elsewhere.
bool introductions::cannot_join(const membership& ensemble) const {
  if (self_.log.last() == 0) return false;
  // An ensemble serves without an id until all its members have taken part, so zxids alone would let any later ensemble take it over.
  const bool is_known = self_.ensemble().identity.id == ensemble.identity.id;
  if (self_.current_epoch != 0 && !is_known && ensemble.find(self_.id()) == nullptr) return true;
  const auto& theirs = ensemble.identity;
  // An uncommitted founding record can only be superseded by one of a later epoch.
  const auto& proposed = self_.members.logged().identity;
  if (proposed.id != 0 && epoch_of(proposed.since) >= epoch_of(theirs.since)) return true;
  return self_.committed_here() >= theirs.since || decides_alone();
}

/// A single node that is to be grown looks like a stray, until the other nodes in our file have had the time to say otherwise.
bool introductions::must_hear_others(const membership& theirs, std::int64_t now_ms) const {
  const auto is_absent = [&](const member& one) {
    return one.id != self_.id() && theirs.find(one.id) == nullptr && !self_.links.test(one.id);
  };
  return theirs.is_provisional() && self_.log.last() == 0 && now_ms < self_.settings.callers_expected_until_ms &&
         std::ranges::any_of(self_.members.logged().members, is_absent);
}

bool introductions::decides_alone() const {
  return self_.current_epoch > 0 && self_.members.logged().quorum({self_.id()});
}

void introductions::warn_of_foreign(node_id from, const ensemble_identity& theirs, std::int64_t now_ms, effects& fx) {
  const auto [last, first] = warned_ms_.try_emplace(from, now_ms);
  if (!first && now_ms - last->second < foreign_warning_interval_ms) return;
  last->second = now_ms;
  fx.warnings.push_back(another_ensemble(from, theirs.id, self_.ensemble().identity.id));
}

void introductions::give_up_data(node_id from, const membership& theirs, effects& fx) const {
  const auto& ours = self_.members.logged().identity;
  const auto what =
      ours.id == theirs.identity.id
          ? std::string("this node runs on an older copy of its data")
          : (self_.ensemble().find(self_.id()) ? "this node started without data and bootstrapped ensemble "
                                               : "this node has followed a single node that bootstrapped ensemble ") +
                ours.text();
  fx.fatal = what + ", but node " + std::to_string(from) + " reports that ensemble " + theirs.identity.text() +
             " has the members " + ids_text(theirs) +
             ". The node moves its data to the folder `damaged` of its data directory and rejoins. Writes that it "
             "accepted on its own are only there: `troupe log` shows them";
  fx.set_aside = true;
  fx.members = theirs;
}

}  // namespace troupe::zab
