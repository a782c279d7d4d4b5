/// How the mirror follows ZooKeeper's leader, and when the node serves clients.

#include "migration/mirror/machine.hpp"

#include <algorithm>
#include <utility>

#include "base/hex.hpp"

namespace troupe::mirror {

namespace {

constexpr std::int64_t search_pause_ms = 100;
constexpr std::int64_t watch_pause_ms = 2'000;  ///< between two searches for a ZooKeeper that should stay stopped
constexpr std::int64_t probe_interval_ms = 500;
constexpr std::int64_t first_report_ms = 3'000;
constexpr std::int64_t report_interval_ms = 30'000;
constexpr std::int64_t disk_probe_interval_ms = 2'000;
constexpr std::size_t max_local_sessions = 16'384;
constexpr std::int64_t recopy_window_ms = 3'600'000;
constexpr std::size_t max_recopies_in_window = 3;  ///< Each costs ZooKeeper's leader a snapshot.
constexpr std::int64_t seal_arrival_ms = 5'000;    ///< from the last order `prepare` until the seal is proposed
constexpr std::int64_t suspect_ack_delay_ms =
    1'000;  ///< Nodes whose digests agree get this long to commit the seal alone.

/// The leader answers a revalidation at once, but through its queue for this node. No client has this session.
constexpr session_id probe_session = 0;

std::size_t memory_of(const zookeeper::logged_transaction& transaction) {
  auto bytes = sizeof transaction;
  for (const auto& change : transaction.changes) bytes += sizeof change + change.path.size() + change.data.size();
  return bytes;
}

}  // namespace

machine::machine(settings config, note found, const zab::log_state& log, std::unique_ptr<tree::database> checkpoint)
    : settings_(std::move(config)),
      note_(std::move(found)),
      copy_(log, checkpoint ? checkpoint->zxid() : log.last, settings_.chunk_bytes),
      requests_(settings_) {
  translator_.start_from(std::move(checkpoint));
  if (note_.how == cut_over::sealed) first_epoch_ = epoch_of(note_.seal) + epochs_after_zookeeper;
}

// ---- events

void machine::tick(std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  if (note_.taken_over) translator_.release();  // It takes a while, so not before ZAB has the log.
  requests_.tick(now_ms);
  check_timeouts(fx);
  if (is_in_sync() && copy_.is_settled() && now_ms - synced_ms_ >= disk_probe_interval_ms) copy_.probe_disk(fx);
  report_problem(fx);
  settle(fx);
}

void machine::on_connected(std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  heard_ms_ = now_ms;
  is_connecting_ = false;
  const auto seal_id = wants_to_follow() ? note_.seal_id : 0;
  link_.emplace(settings_, seal_id, translator_.has_tree() ? copy_.last() : 0, ++connections_, fx.send);
}

void machine::on_bytes(std::string_view bytes, std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  heard_ms_ = now_ms;
  if (link_) link_->add(bytes);
  try {
    while (link_) {
      auto happened = link_->next(fx.send);
      if (!happened) break;
      on_event(*happened, fx);
    }
  } catch (const seal_pending& e) {
    if (!has_ended()) on_seal_pending(e.members, fx);
    fail_link(e.what(), fx);
  } catch (const link_error& e) {
    fail_link(e.what(), fx);
  } catch (const zookeeper::damaged& e) {
    fail_link(std::string("its data cannot be used: ") + e.what(), fx);
  } catch (const misfit& e) {
    on_misfit(e, fx);
  }
  settle(fx);
}

void machine::on_converted(converted_snapshot snapshot, std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  const auto backlog = std::exchange(converting_, std::nullopt).value();
  if (has_ended()) return;
  if (!snapshot.problem.empty()) {
    fail_link("its data cannot be used: " + snapshot.problem, fx);
    return settle(fx);
  }
  if (link_) search_.on_synchronized();
  translator_ = std::move(snapshot.loaded);
  copy_.install(std::move(snapshot.chunks), fx);
  try {
    for (const auto& transaction : backlog.transactions) on_committed(transaction, fx);
  } catch (const misfit& e) {
    on_misfit(e, fx);
  }
  settle(fx);
}

void machine::on_misfit(const misfit& why, effects& fx) {
  fx.alarms.push_back(std::string("this node's copy does not fit ZooKeeper's history, so it takes a new snapshot: ") +
                      why.what());
  stop_serving(fx);
  fail_link("its history does not fit this node's copy", fx);
}

void machine::on_disconnected(const std::string& why, std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  const bool may_lack_credentials = link_ && link_->epoch() == 0 && settings_.sasl_user.empty();
  fail_link(may_lack_credentials ? why + " (if this lasts, check whether it requires TLS or SASL)" : why, fx);
  settle(fx);
}

void machine::on_log_read(const zab::zab_peer::log_read_result& found, std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  copy_.on_log_read(found, translator_, fx);
  settle(fx);
}

void machine::on_durable(std::uint64_t token, std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  synced_ms_ = now_ms;
  copy_.on_durable(token, fx);
  settle(fx);
}

void machine::on_installed(bool is_last_chunk, std::int64_t now_ms, effects& fx) {
  now_ms_ = now_ms;
  copy_.on_installed(is_last_chunk, fx);
  settle(fx);
}

void machine::forward(epoch_t epoch, std::vector<commit::forwarded_request> requests, std::int64_t now_ms,
                      effects& fx) {
  now_ms_ = now_ms;
  if (epoch != served_epoch_ || served_epoch_ == 0) return;
  requests_.add(std::move(requests));
  settle(fx);
}

void machine::settle(effects& fx) {
  join_peers_if_due(fx);
  if (!note_.taken_over) copy_.continue_replay(fx);
  if (has_ended()) {
    advance_take_over(fx);
    if (note_.taken_over) connect_if_due(fx);
    return;
  }
  if (link_ && copy_.backlog_bytes() + (converting_ ? converting_->bytes : 0) > settings_.max_backlog_bytes)
    fail_link("this node's disk or CPU cannot keep up with it", fx);
  if (suspect_) resolve_suspect_history(fx);
  if (is_in_sync()) serve(fx);
  if (!is_in_sync() && !is_switching_ && !is_holding()) stop_serving(fx);
  if (!copy_.is_replaying() && !is_storing_snapshot() && copy_.backlog_bytes() <= settings_.max_backlog_bytes / 2)
    connect_if_due(fx);
}

// ---- the connection

void machine::connect_if_due(effects& fx) {
  if (link_ || is_connecting_ || !search_.is_due(now_ms_)) return;
  is_connecting_ = true;
  heard_ms_ = now_ms_;
  fx.connect = search_.current();
}

void machine::check_timeouts(effects& fx) {
  // Nobody keeps the sessions alive during a switch.
  if (now_ms_ - probed_ms_ > settings_.sync_timeout_ms) is_switching_ = false;
  const auto silent_ms = now_ms_ - heard_ms_;
  if (is_connecting_ && silent_ms > settings_.connect_timeout_ms) return fail_link("connecting timed out", fx);
  if (!link_) return;
  const bool is_copying = link_->epoch() != 0 && !link_->is_synchronized();
  if (silent_ms > (is_copying ? settings_.init_timeout_ms : settings_.sync_timeout_ms))
    return fail_link("it was silent for " + std::to_string(silent_ms) + " ms", fx);
  if (!link_->is_synchronized()) return;
  const auto waited_ms = now_ms_ - probed_ms_;
  if (awaits_probe_) {
    lag_ms_ = std::max(lag_ms_, waited_ms);
    // The leader's queue has no limit, so a node that reads too slowly would fill the leader's heap.
    if (waited_ms > settings_.sync_timeout_ms) fail_link("this node lags behind it by more than sync-timeout", fx);
  } else if (waited_ms >= probe_interval_ms) {
    awaits_probe_ = true;
    probed_ms_ = now_ms_;
    write_revalidate(fx.send, probe_session, 0);
  }
}

void machine::close_link(effects& fx) {
  if (link_ || is_connecting_) fx.disconnect = true;
  fx.connect.reset();
  link_.reset();
  if (withholds_transactions()) translator_.start_from(nullptr);  // Its tree is ahead of the log.
  suspect_.reset();
  is_connecting_ = false;
  awaits_probe_ = false;
  has_lost_requests_ = has_lost_requests_ || requests_.has_in_flight();
  requests_.on_link_lost();
}

void machine::fail_link(const std::string& why, effects& fx) {
  if (link_ && link_->is_synchronized())
    fx.warnings.push_back("lost ZooKeeper's leader " + search_.address() + ": " + why);
  search_.on_failure(why, link_ && link_->epoch() != 0, now_ms_, note_.taken_over ? watch_pause_ms : search_pause_ms);
  // A busy leader may refuse the first attempt of a switch, and the clients should not notice. check_timeouts limits the switch.
  if (search_.has_found_nobody()) is_switching_ = false;
  close_link(fx);
}

void machine::on_event(leader_link::event& happened, effects& fx) {
  if (const auto* committed = std::get_if<leader_link::committed>(&happened))
    return on_committed(committed->transaction, fx);
  if (auto* history = std::get_if<leader_link::synchronized>(&happened)) return on_synchronized(*history, fx);
  if (std::holds_alternative<leader_link::found_leader>(happened)) return on_found_leader(fx);
  if (std::holds_alternative<leader_link::sync_reply>(happened)) {
    if (!suspect_) requests_.on_sync_reply(copy_.last(), fx);
    return;
  }
  if (std::holds_alternative<leader_link::ping>(happened))
    return requests_.answer_ping(translator_.has_tree() ? &translator_.tree() : nullptr, fx);
  if (const auto* seal = std::get_if<leader_link::seal_proposed>(&happened)) return note_seal(seal->zxid, fx);
  const auto& reply = std::get<leader_link::revalidated>(happened);
  if (reply.session != probe_session) return requests_.on_revalidated(reply.session, reply.is_valid, fx);
  awaits_probe_ = false;
  lag_ms_ = now_ms_ - probed_ms_;
}

void machine::on_found_leader(effects& fx) {
  search_.on_leader();
  if (note_.taken_over) {
    on_leader_after_take_over(fx);
    fx.send.clear();  // An answer would make it send a snapshot.
    throw link_error("it leads");
  }
  if (has_rival_peer_) {
    fx.send.clear();
    throw link_error("it leads although a peer has taken over");
  }
  if (link_->epoch() < copy_.epoch())
    throw link_error("it leads epoch " + std::to_string(link_->epoch()) + ", but this node has mirrored epoch " +
                     std::to_string(copy_.epoch()) +
                     ". If it is another ensemble or a restored one, empty this node's data directory");
}

// ---- the history

void machine::on_synchronized(leader_link::synchronized& history, effects& fx) {
  require_no_rival_peer(history, fx);
  const auto epoch = link_->epoch();
  is_release_3_4_ = link_->is_release_3_4();
  members_ = link_->members();
  // An established leader of a later epoch is not bound by the seal, or that leader would have needed Troupe's votes.
  if (note_.seal != 0 && epoch > epoch_of(note_.seal)) {
    fx.warnings.push_back("ZooKeeper has dropped the seal " + to_hex(note_.seal) + "; run the cut-over again");
    note_.seal = 0;
    fx.note = note_;
  }
  if (epoch > epoch_of(foreign_seal_)) foreign_seal_ = 0;
  if (epoch != served_epoch_ || has_lost_requests_) stop_serving(fx);
  if (auto& image = history.snapshot) {
    // The seal ends the history, and is not a part of it.
    const auto seal =
        std::ranges::find_if(history.transactions, [&](const auto& one) { return ends_history(one, epoch); });
    if (seal != history.transactions.end()) return on_seal_committed(*seal, fx);
    for (const auto& transaction : std::exchange(history.transactions, {})) image->apply(transaction);
    if (image->zxid < copy_.last() || (image->zxid == copy_.last() && !translator_.has_tree()))
      throw link_error("its snapshot ends at " + to_hex(image->zxid) + ", not after this node's copy at " +
                       to_hex(copy_.last()) + ". If this lasts, empty this node's data directory");
    if (image->zxid > copy_.last()) {
      fx.log.push_back("storing ZooKeeper's snapshot at " + to_hex(image->zxid) + " with " +
                       std::to_string(image->nodes.size()) + " znodes");
      if (auto warning = image->describe_missing_acls(); !warning.empty()) fx.warnings.push_back(std::move(warning));
      stop_serving(fx);
      requests_.forget_requests();
      translator_.start_from(nullptr);
      fx.note = note_;
      fx.convert = snapshot_job{std::move(*image), settings_.chunk_bytes};
      converting_ = conversion_backlog{{}, 0};
    }
  }
  if (note_.source != settings_.servers) {
    note_.source = settings_.servers;
    fx.note = note_;
  }
  copy_.accept_epoch(epoch, fx);
  for (const auto& transaction : history.transactions)
    if (!has_ended()) on_committed(transaction, fx);
  if (!converting_) search_.on_synchronized();  // A snapshot that cannot be used must not end the back-off.
  lag_ms_ = 0;
}

void machine::on_committed(const zookeeper::logged_transaction& transaction, effects& fx) {
  if (ends_history(transaction, copy_.epoch())) return on_seal_committed(transaction, fx);
  if (converting_) {
    converting_->bytes += memory_of(transaction);
    converting_->transactions.push_back(transaction);
    return;
  }
  if (transaction.zxid <= copy_.last()) return;
  if (transaction.op == zk::op::reconfig && !is_seal(members_set_by(transaction), settings_))
    members_ = transaction.changes.front().data;
  const bool differed = translator_.digest() == digest_check::differs;
  auto [records, failure, is_ours] = translate(transaction);
  if (transaction.error != zk::err::ok && translator_.tree().find_session(transaction.session) == nullptr)
    local_sessions_.push_back(transaction.session);
  if (local_sessions_.size() > max_local_sessions) local_sessions_.pop_front();
  if (translator_.digest() == digest_check::agrees) is_recopy_unconfirmed_ = false;
  if (!suspect_ && !differed && translator_.digest() == digest_check::differs) on_digest_mismatch(fx);
  if (suspect_) {
    suspect_->withheld.push_back(std::move(records));
    return;
  }
  copy_.append(std::move(records), fx);
  if (failure) fx.local.emplace_back(zab::answer{{std::move(*failure)}});
  if (!differed && translator_.digest() == digest_check::differs) fx.alarms.push_back(problem());
}

/// Gives up the copy, and throws `misfit`, unless a seal may come.
/// ZooKeeper's own digests can be wrong, so the node goes on if copying does not help.
void machine::on_digest_mismatch(effects& fx) {
  std::erase_if(recopies_ms_, [&](std::int64_t then_ms) { return now_ms_ - then_ms > recopy_window_ms; });
  if (is_recopy_unconfirmed_ || recopies_ms_.size() >= max_recopies_in_window) return;
  recopies_ms_.push_back(now_ms_);
  is_recopy_unconfirmed_ = true;
  const auto why = "its tree does not match ZooKeeper's digest at " + to_hex(translator_.digest_zxid());
  if (is_in_sync() && link_->is_follower() && (wants_to_follow() || link_->has_seal())) {
    fx.alarms.push_back("this node stops serving during the cut-over: " + why);
    suspect_ = suspect_history{now_ms_, {}};
    is_switching_ = false;
    return stop_serving(fx);
  }
  translator_.start_from(nullptr);
  throw misfit(why);
}

void machine::resolve_suspect_history(effects& fx) {
  const auto waited_ms = now_ms_ - suspect_->since_ms;
  if (!link_->has_seal() && waited_ms > seal_arrival_ms)
    return on_misfit(misfit("its tree does not match ZooKeeper's digest, and no seal was proposed"), fx);
  if (!link_->awaits_seal_ack() || waited_ms < suspect_ack_delay_ms) return;
  if (withholds_transactions())
    fx.alarms.emplace_back(
        "this node acknowledges the seal although its tree does not match ZooKeeper's digest, because neither side "
        "would accept writes otherwise. Keep ZooKeeper's files");
  for (auto& records : std::exchange(suspect_->withheld, {})) copy_.append(std::move(records), fx);
  if (copy_.is_settled()) link_->acknowledge_seal(fx.send);
}

machine::outcome machine::translate(const zookeeper::logged_transaction& transaction) {
  const auto waiting = requests_.take_requester(transaction);
  if (!waiting) return {translator_.translate(transaction, nullptr), {}, false};
  if (transaction.error == zk::err::ok) return {translator_.translate(transaction, &*waiting), {}, true};
  return {translator_.translate(transaction, nullptr), forwarder::failure_of(*waiting, transaction), true};
}

// ---- clients

void machine::serve(effects& fx) {
  is_switching_ = false;
  if (!client_obstacle_.empty()) {
    stop_serving(fx);
  } else if (served_epoch_ == 0) {
    // In a new epoch the commit processor resends the writes that the history lacks. In the same one it closes their connections.
    requests_.forget_requests();
    has_lost_requests_ = false;
    served_epoch_ = link_->epoch();
    fx.local.emplace_back(zab::role_change{commit::role::following, served_epoch_, 0});
    fx.log.push_back("in sync with ZooKeeper's leader " + search_.address() + " at " + to_hex(copy_.last()));
  }
  if (link_->has_seal()) {
    if (link_->awaits_seal_ack() && copy_.is_settled()) link_->acknowledge_seal(fx.send);
  } else if (!wants_to_follow() || link_->follows_as(note_.seal_id)) {
    requests_.send_waiting(translator_.tree(), is_release_3_4_, fx);
  } else if (!requests_.has_in_flight()) {
    is_switching_ = true;
    probed_ms_ = now_ms_;
    close_link(fx);
  }
}

void machine::stop_serving(effects& fx) {
  if (std::exchange(served_epoch_, 0) != 0) fx.local.emplace_back(zab::role_change{});
}

// ---- for the operator

phase machine::phase() const {
  if (note_.taken_over) return phase::taken_over;
  if (has_ended()) return phase::taking_over;
  if (copy_.is_replaying()) return phase::starting;
  if (note_.seal != 0) return link_ && link_->has_seal() ? phase::sealing : phase::in_doubt;
  if (is_in_sync() && !client_obstacle_.empty()) return phase::starting;
  if (is_in_sync()) return link_->follows_as(note_.seal_id) ? phase::prepared : phase::mirroring;
  return is_storing_snapshot() || (link_ && link_->epoch() != 0) ? phase::copying : phase::searching;
}

std::string machine::problem() const {
  if (zookeeper_is_back_)
    return "ZooKeeper has had a leader since the cut-over. If you have returned to ZooKeeper with an export, leave it "
           "running, and stop all nodes. If Troupe is to serve, stop ZooKeeper's servers for good: the writes that "
           "they accept do not reach Troupe. Then restart this node to clear the alert. But if the cut-over was a "
           "rehearsal with another ZooKeeper, leave this one running: stop all nodes, and empty their data directories";
  if (has_ended()) return {};
  if (has_rival_peer_)
    return "a peer has taken over, but ZooKeeper has had a leader since, so this node serves neither. If that peer is "
           "left over from a rehearsal, stop it and empty its data directory. Otherwise stop ZooKeeper's servers for "
           "good. Then restart this node";
  if (phase() == phase::in_doubt)
    return "the seal " + to_hex(note_.seal) +
           " was proposed, but this node does not know whether it was committed, so it does not take over. Start all "
           "nodes: one may know. Otherwise stop ZooKeeper and finish with the guided `troupe migrate cutover`";
  if (foreign_seal_ != 0)
    return "ZooKeeper's seal " + to_hex(foreign_seal_) +
           " does not name this node, so it takes over only if its peers do. If the cut-over was to another Troupe "
           "ensemble, move the clients there and stop this node";
  if (suspect_)
    return "its tree does not match ZooKeeper's digest, so it copies the data again unless the seal comes first";
  if (const auto errors = search_.errors(); !errors.empty() && !is_in_sync())
    return "not in sync with a leader of ZooKeeper (" + errors + ")";
  if (is_in_sync() && !client_obstacle_.empty()) return client_obstacle_;
  if (translator_.digest() != digest_check::differs) return {};
  return "this node's tree does not match ZooKeeper's digest since " + to_hex(translator_.digest_zxid()) +
         ", although it has copied the data again. Compare the trees with `troupe migrate verify`, and look for "
         "digest mismatches in ZooKeeper's own log";
}

void machine::report_problem(effects& fx) {
  const auto text = has_ended() ? std::string() : problem();
  if (text.empty() && !zookeeper_is_back_) report_due_ms_ = now_ms_ + first_report_ms;
  if (report_due_ms_ == 0) report_due_ms_ = now_ms_ + first_report_ms;
  if (text.empty() || now_ms_ < report_due_ms_) return;
  report_due_ms_ = now_ms_ + report_interval_ms;
  fx.warnings.push_back(text);
}

status machine::status() const {
  mirror::status now;
  now.node = settings_.self;
  now.phase = phase();
  now.how = note_.how;
  now.voters.reserve(settings_.voters.size());
  for (const auto id : settings_.voters) now.voters.push_back({id, settings_.server_id_of(id)});
  if (link_ && link_->epoch() != 0) now.leader = search_.address();
  now.epoch = copy_.epoch();
  now.last_zxid = copy_.last();
  now.durable_zxid = copy_.durable();
  now.seal_zxid = note_.seal;
  now.lag_ms = is_in_sync() && client_obstacle_.empty() ? lag_ms_ : -1;
  now.digest = digest();
  now.digest_zxid = translator_.digest_zxid();
  if (translator_.has_tree()) {
    now.znodes = translator_.tree().node_count();
    now.sessions = translator_.tree().session_count();
  }
  now.holding = is_holding() && !has_ended();
  now.zookeeper_is_back = zookeeper_is_back_;
  now.problem = problem();
  now.zookeeper_servers = settings_.servers;
  now.member_list = members_;
  now.seal_id = note_.seal_id;
  now.has_found_no_leader = search_.has_found_nobody();
  now.disk_silent_ms = now_ms_ - synced_ms_;
  return now;
}

}  // namespace troupe::mirror
