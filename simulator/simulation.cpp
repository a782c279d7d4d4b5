#include "simulator/simulation.hpp"

#include <algorithm>
#include <iterator>
#include <optional>

#include "simulator/backups.hpp"
#include "simulator/checks/bad_disk_check.hpp"
#include "simulator/checks/clone_check.hpp"
#include "simulator/checks/full_disk_check.hpp"
#include "simulator/checks/gray_failure_check.hpp"
#include "simulator/checks/history_verdict.hpp"
#include "simulator/checks/remedy_check.hpp"
#include "simulator/checks/status_check.hpp"
#include "simulator/checks/way_back_check.hpp"
#include "simulator/clients/subscriber.hpp"
#include "simulator/clients/watcher.hpp"
#include "simulator/clients/writer.hpp"
#include "simulator/ensemble.hpp"
#include "simulator/faults/faults.hpp"
#include "simulator/operator/ensemble_operator.hpp"
#include "simulator/recovery/careless_operator.hpp"
#include "simulator/recovery/online_recovery_check.hpp"
#include "simulator/recovery/recovery_operator.hpp"
#include "simulator/server_log.hpp"

namespace troupe::sim {

namespace {

class run_of_one_seed {
 public:
  run_of_one_seed(stage& s, const options& o, keep k) : world_(o), nodes_(s, world_) {
    world_.keep_trace(k == keep::trace || o.trace);
    server_log_.emplace(world_);
    if (o.backups) backups_ = std::make_unique<backups>(world_, nodes_);
    add_clients();
    for (int i = 1; i <= o.subscribers; ++i)
      subscribers_.push_back(
          std::make_unique<subscriber>(world_, nodes_, seen_, static_cast<history::client_id>(o.clients + i)));
    for (int i = 1; i <= o.watchers; ++i)
      watchers_.push_back(std::make_unique<watcher>(world_, nodes_, seen_,
                                                    static_cast<history::client_id>(o.clients + o.subscribers + i)));
    for (int i = 1; i <= o.writers; ++i)
      writers_.push_back(std::make_unique<writer>(
          world_, nodes_, seen_, static_cast<history::client_id>(o.clients + o.subscribers + o.watchers + i)));
  }

  outcome play(bool keep_history) {
    outcome out;
    try {
      phases();
    } catch (const violation& v) {
      auto& first = world_.broken() ? *world_.broken() : v;  // an actor that threw it stopped its node, too
      out.good = false, out.check = first.check, out.what = first.what();
    } catch (const std::exception& e) {  // the simulator's own, or of what it asked outside of any actor
      out.good = false, out.check = "exception", out.what = std::string("exception: ") + e.what();
    }
    out.trace_hash = world_.hash(), out.steps = steps_, out.virtual_ms = world_.now_ms();
    out.counts = world_.counts();
    for (auto id : nodes_.ids())
      for (auto& [what, n] : nodes_.at(id).on_disk.fired()) out.counts["disk: " + what] += n;
    out.trace = world_.lines();
    if (keep_history) out.seen = std::move(seen_);
    return out;
  }

 private:
  void add_clients() {
    for (int i = 1; i <= world_.set.clients; ++i) {
      const auto id = static_cast<history::client_id>(former_clients_.size() + i);
      clients_.push_back(std::make_unique<client>(world_, nodes_.doors(), seen_, id, nodes_.ids()));
    }
  }

  /// The operator is about to accept a loss. Until now the ensemble had to keep every promise; other clients go on.
  void begin_new_history() {
    for (auto& c : clients_) c->leave();
    judge();
    seen_ = {};
    std::ranges::move(clients_, std::back_inserter(former_clients_));
    clients_.clear();
    add_clients();
    for (auto& c : clients_) c->start();
  }

  void step() {
    nodes_.step();
    ++steps_;
    status_.poll();
    if (world_.broken()) throw *world_.broken();  // NOLINT(bugprone-exception-copy-constructor-throws)
  }

  void phases() {
    auto& o = world_.set;
    faults faults(world_, nodes_, clients_);
    if (o.operate) operator_.emplace(world_, nodes_, faults, [this] { begin_new_history(); });
    std::optional<recovery_operator> commands;
    if (o.recovery != 0 && backups_)
      commands.emplace(world_, nodes_, *backups_, [this] { step(); }, [this] { begin_new_history(); });
    for (auto id : nodes_.ids()) nodes_.start(id);
    for (auto& c : clients_) c->start();
    for (auto& s : subscribers_) s->start();
    for (auto& w : watchers_) w->start();
    for (auto& w : writers_) w->start(true);
    faults.start();
    if (backups_) backups_->start();
    for (auto end = world_.now_ms() + o.faults_ms; world_.now_ms() < end;) {
      step();
      if (commands) commands->poll();
    }

    world_.trace([] { return std::string("---- no more faults"); });
    if (operator_) operator_->finish();
    faults.stop();
    for (auto& c : clients_) c->stop_working();
    for (auto& s : subscribers_) s->stop_working();
    for (auto& w : watchers_) w->stop_working();
    for (auto& w : writers_) w->stop_working();
    until([&](std::string* why) { return nodes_.led(why); }, nodes_.leads_within_ms(), "leads_in_time");
    // A while of work without faults, so that sessions find their way back.
    until(
        [&](std::string* why) {
          for (auto& c : clients_) {
            c->stop_working();  // those that came after a recovery
            c->finish();
          }
          for (auto& c : clients_)
            if (!c->finished()) return *why = c->state_text(), false;
          return settled(why);
        },
        nodes_.converges_within_ms());
    faults.relent();
    until([&](std::string* why) { return settled(why); }, nodes_.converges_within_ms());
    for (auto id : nodes_.ids())
      if (nodes_.at(id).up) nodes_.watch().compare_tree(nodes_.at(id));  // all are, but with `converges` switched off
    until([&](std::string* why) { return status_.names_the_leader(why) && settled(why); }, nodes_.converges_within_ms(),
          "status_is_true");
    if (world_.chance_of("calm").one_in(4)) calm();
    if (backups_) {
      backups_->end_faults();
      until([&](std::string* why) { return backups_->settled(why) && settled(why); },
            nodes_.converges_within_ms() + backups::settles_within_ms, "backups_current");
      backups_->judge();
    }
    judge();
    leave();
    run_last_phase();
    if (world_.times(last_phase::missed_event) == 0) world_.count("scenario " + o.scenario.name());
  }

  void run_last_phase() {
    const auto take_step = [this] { step(); };
    const auto phase = world_.set.scenario.last;
    if (world_.set.scenario.needs_redundancy() && !last_phase(world_, nodes_, take_step).require_redundancy()) return;
    const bool uses_backups = phase == ending::remedies || phase == ending::lost_quorum || phase == ending::careless;
    if (backups_ && !uses_backups) backups_->stop();
    switch (phase) {
      case ending::none:
        return;
      case ending::gray_failure:
        return gray_failure_check(world_, nodes_, take_step).run();
      case ending::remedies:
        return remedy_check(world_, nodes_, take_step, backups_.get()).run();
      case ending::bad_disk:
        return bad_disk_check(world_, nodes_, take_step).run();
      case ending::full_disks:
        return full_disk_check(world_, nodes_, take_step).run();
      case ending::clones:
        return clone_check(world_, nodes_, take_step).run();
      case ending::lost_quorum:
        return online_recovery_check(world_, nodes_, take_step, backups_.get()).run();
      case ending::careless:
        return careless_operator(world_, nodes_, take_step, running_backups()).run();
      case ending::way_back:
        return way_back_check(world_, nodes_, take_step).run();
    }
  }

  backups& running_backups() {
    if (!backups_) {
      backups_ = std::make_unique<backups>(world_, nodes_);
      backups_->start();
    }
    return *backups_;
  }

  /// Nothing fails any more, and all is settled: clients change their nodes, work a little, and then only ping.
  void calm() {
    auto pass = [&](std::int64_t ms) {
      for (auto end = world_.now_ms() + ms; world_.now_ms() < end;) step();
    };
    pass(std::max(
        {world_.set.pause_ms, world_.set.stall_ms, world_.set.freeze_ms}));  // those that are still paused or stalled
    for (auto& c : clients_) c->expect_calm();
    pass(2 * world_.set.max_session_timeout_ms);
    for (auto& c : clients_) c->end_of_calm();
    until([&](std::string* why) { return settled(why); }, nodes_.converges_within_ms());
  }

  bool settled(std::string* why) const {
    return (!operator_ || operator_->finished(why)) && nodes_.converged(why) &&
           std::all_of(subscribers_.begin(), subscribers_.end(), [&](auto& s) { return s->knows_everything(why); }) &&
           std::all_of(watchers_.begin(), watchers_.end(), [&](auto& w) { return w->knows_everything(why); }) &&
           std::ranges::all_of(writers_, [&](auto& w) { return w->has_finished(why); });
  }

  /// What was judged is over: the clients go without a word, and their sessions must end by themselves.
  void leave() {
    for (auto& c : clients_) c->leave();
    for (auto& s : subscribers_) s->leave();
    for (auto& w : watchers_) w->leave();
    for (auto& w : writers_) w->leave();
    until([&](std::string* why) { return nodes_.without_sessions(why); }, nodes_.converges_within_ms(), "sessions_end");
  }

  /// A node with data that was removed before it learned the ensemble id cannot tell its ensemble from a stranger, and must refuse it.
  /// The operator stops that node, like any removed node. Returns whether there was one.
  bool stop_nodes_removed_before_joining() {
    bool has_stopped = false;
    for (const auto id : nodes_.ids()) {
      auto& one = nodes_.at(id);
      if (!one.up || !one.in_service || nodes_.membership().find(id) != nullptr) continue;
      if (one.zab->members().identity.id != 0 || one.zab->last_logged() == 0) continue;
      world_.count("node removed before it joined");
      one.in_service = false;
      nodes_.stop(id);
      has_stopped = true;
    }
    return has_stopped;
  }

  template <class F>
  void until(F done, std::int64_t limit_ms, const char* check = "converges") {
    std::string why;
    auto end = world_.now_ms() + limit_ms;
    for (std::uint64_t n = 0;; ++n) {
      if (n % 64 == 0 && done(&why)) return;
      if (world_.now_ms() > end && stop_nodes_removed_before_joining()) end += limit_ms;
      if (world_.now_ms() > end) {
        world_.breach(check, "after " + std::to_string(limit_ms) + " ms without faults " + why);
        return;
      }
      step();
    }
  }

  void judge() {
    complete_history(world_, nodes_.watch(), seen_);
    world_.count("committed transaction", seen_.log.size());
    count_rare_transactions();
    judge_subscriptions();
    judge_watches();
    for (const auto& one : writers_) one->judge();
    // The log of a recovered ensemble begins with what the clients of another history asked for. Nor is `undelete` recorded.
    judge_history(world_, seen_, !former_clients_.empty() || world_.times("session of a command") != 0);
  }

  void count_rare_transactions() {
    for (const auto& t : seen_.log) {
      if (!t.changes.empty() && t.changes.back().leaves_orphans) world_.count("session leaves orphans");
      if (t.session == 0 && t.origin != 0 && seen_.set.local_sessions) world_.count("transaction without a session");
    }
  }

  void judge_subscriptions() {
    std::vector<const told_subscription*> all;
    for (auto& s : subscribers_) s->add_told(all);
    if (all.empty()) return;
    world_.count("subscription judged", all.size());
    if (auto fault = fault_of(all, seen_.log); !fault.empty()) world_.breach("subscriptions_complete", fault);
  }

  void judge_watches() {
    std::vector<const told_watch*> all;
    for (auto& w : watchers_) w->add_told(all);
    if (auto fault = fault_of(all, seen_.log); !fault.empty()) world_.breach("persistent_watches", fault);
  }

  world world_;
  std::optional<server_log> server_log_;
  history::history seen_;
  ensemble nodes_;
  status_check status_{world_, nodes_};
  std::optional<ensemble_operator> operator_;
  std::vector<std::unique_ptr<client>> clients_;
  std::vector<std::unique_ptr<client>> former_clients_;  ///< of before a recovery: their timers still run
  std::vector<std::unique_ptr<subscriber>> subscribers_;
  std::vector<std::unique_ptr<watcher>> watchers_;
  std::vector<std::unique_ptr<writer>> writers_;
  std::unique_ptr<backups> backups_;
  std::uint64_t steps_ = 0;
};

}  // namespace

outcome run(stage& s, const options& o, keep k) {
  run_of_one_seed one(s, o, k);
  return one.play(k == keep::trace);
}

}  // namespace troupe::sim
